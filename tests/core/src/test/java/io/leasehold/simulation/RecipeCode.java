package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** The recipes of one build, in types that all builds share. */
public interface RecipeCode {

    /** Waits for a lease. */
    interface Acquire {
        Lease acquire(Duration timeout) throws InterruptedException;
    }

    record ReadWrite(Acquire read, Acquire write) {}

    interface Group {
        Lease join(Map<String, String> attributes) throws InterruptedException;

        List<LeaseRecord> members() throws InterruptedException;
    }

    ReadWrite readWrite(LeaseClient client, LeaseSpec spec);

    Acquire permits(LeaseClient client, LeaseSpec spec, int count);

    Acquire changingPermits(LeaseClient client, LeaseSpec spec, int count, int formerCount);

    Group group(LeaseClient client, LeaseSpec spec);

    List<Lease> set(LeaseClient client, List<LeaseSpec> specs, Duration timeout) throws InterruptedException;

    /** Starts a worker, and returns what begins to close it. */
    Runnable partitions(
            LeaseClient client,
            LeaseSpec spec,
            int count,
            BiConsumer<Integer, Lease> onAssigned,
            BiConsumer<Integer, Lease> onRevoked)
            throws InterruptedException;
}
