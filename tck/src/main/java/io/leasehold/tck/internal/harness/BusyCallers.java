package io.leasehold.tck.internal.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.DaemonThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/** Runs threads that lock and unlock keys until they are closed. An outage is no error for them. */
public final class BusyCallers implements AutoCloseable {

    private static final long PAUSE_MILLIS = 100;

    private final List<Thread> threads = new ArrayList<>();
    private final AtomicInteger grants = new AtomicInteger();
    private final AtomicInteger failures = new AtomicInteger();
    private final Queue<Throwable> unexpected = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosed;

    public BusyCallers(LeaseClient client, int count, IntFunction<LeaseSpec> specOfThread) {
        for (int i = 0; i < count; i++) {
            LeaseSpec spec = specOfThread.apply(i);
            threads.add(DaemonThreads.start("tck-caller", () -> run(client, spec)));
        }
    }

    private void run(LeaseClient client, LeaseSpec spec) {
        try {
            while (!isClosed) {
                try {
                    Optional<Lease> lease = client.tryAcquire(spec);
                    if (lease.isPresent()) {
                        lease.get().release();
                        grants.incrementAndGet();
                    }
                } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                    failures.incrementAndGet();
                }
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException | RuntimeException e) {
            if (!isClosed) {
                unexpected.add(e);
            }
        }
    }

    /** How many locks were granted and released. */
    public int grants() {
        return grants.get();
    }

    public int failures() {
        return failures.get();
    }

    /** Lets the calls end that are under way. */
    @Override
    public void close() {
        isClosed = true;
        for (Thread thread : threads) {
            Unchecked.call(() -> {
                thread.join();
                return thread;
            });
        }
        assertThat(unexpected).as("errors of busy callers other than an outage").isEmpty();
    }
}
