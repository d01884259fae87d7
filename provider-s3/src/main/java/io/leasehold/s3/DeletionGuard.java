package io.leasehold.s3;

import io.leasehold.Capability;
import io.leasehold.ProviderContext;
import io.leasehold.internal.text.SharedPhrases;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** Remembers whether a client may delete records. It runs the {@link DeletionProbe} until that has given one result. Thread-safe. */
final class DeletionGuard {

    private final ProviderContext context;
    private final Lock probing = new ReentrantLock();
    private volatile boolean isDecided;
    private volatile Optional<String> obstacle;

    private DeletionGuard(ProviderContext context, Optional<String> obstacle) {
        this.context = context;
        this.obstacle = obstacle;
        this.isDecided = obstacle.isPresent();
    }

    static DeletionGuard untested(ProviderContext context) {
        return new DeletionGuard(context, Optional.empty());
    }

    static DeletionGuard turnedOff(ProviderContext context) {
        return new DeletionGuard(context, Optional.of(SharedPhrases.CLEANUP_IS_OFF));
    }

    /**
     * Runs the probe unless the result is known, and withdraws the capability if it finds an obstacle. Waits for a probe that another thread has begun.
     *
     * @throws Exception if there is no result in time. The next call then probes again
     */
    void test(DeletionProbe probe) throws Exception {
        if (isDecided) {
            return;
        }
        if (!probing.tryLock(probe.deadline().left().toNanos(), TimeUnit.NANOSECONDS)) {
            throw probe.deadline().timedOut("the test of deletions");
        }
        try {
            if (!isDecided) {
                obstacle = probe.obstacle();
                // must precede the decision: whoever is refused a deletion looks for the reason among the capabilities
                obstacle.ifPresent(reason -> context.withdrawn(Capability.FORGETS_KEYS, reason));
                isDecided = true;
            }
        } finally {
            probing.unlock();
        }
    }

    boolean isDecided() {
        return isDecided;
    }

    /** Tells why records must stay. Before {@link #test} has returned, an empty result proves nothing. */
    Optional<String> obstacle() {
        return obstacle;
    }
}
