package io.leasehold.client;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.move.MoveRecord;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lowest term of the store, as far as this client knows it. Specs that name no term use it.
 *
 * <p>The client keeps it, and not the spec: one spec may serve clients of several stores, and must not carry the term of one into another.
 */
final class LowestTerm {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private final ProviderConnection provider;
    private final AtomicLong known = new AtomicLong(1);

    LowestTerm(ProviderConnection provider) {
        this.provider = provider;
    }

    /** The term of the next attempt. Calls the application's supplier, if the spec has one. */
    long termOf(LeaseSpec spec) {
        return spec.followsLowestTerm() ? known.get() : spec.term().getAsLong();
    }

    /**
     * After a refusal: whether the whole store has reached the term that the key demands. If only the key has, the refusal stands.
     *
     * @throws io.leasehold.UnsafeBackendException if a move has raised the term to keep this client out
     */
    boolean hasReached(long demanded, Duration timeout) throws InterruptedException {
        if (known.get() < demanded) {
            long stored = provider.inspect(LeaseAdmin.CLEANUP, timeout)
                    .map(LeaseRecord::term)
                    .orElse(1L);
            if (known.get() < stored) {
                provider.inspect(MoveRecord.KEY, timeout)
                        .flatMap(MoveRecord::in)
                        .ifPresent(move -> move.requireOpen(stored));
            }
            if (known.getAndAccumulate(stored, Math::max) < stored) {
                LOG.info("the lowest term of the store is {}; leases that name no term use it from now on", stored);
            }
        }
        return known.get() >= demanded;
    }
}
