package io.leasehold.simulation;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseProvider;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordStore;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** The production code that a process runs: today's, a mutant of it, or that of a release. {@link Builds} loads the last two. */
public interface ClientCode {

    /** A builder of a client that draws its lease ids and its jitter from {@code random}. */
    LeaseClient.Builder client(RandomGenerator random);

    LeaseProvider provider(RecordStore store, ProviderContext context, ProviderTraits traits, boolean createsFirst);

    /** Closes a client without blocking. {@code lastStep} gets the last step as soon as that may run. */
    void close(LeaseClient client, Consumer<Runnable> lastStep);
}
