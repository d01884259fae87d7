package io.leasehold.spring;

import io.leasehold.Lease;
import io.leasehold.internal.Internal;
import io.leasehold.spi.ThreadLeases;
import io.leasehold.spring.internal.scope.Holding;
import io.leasehold.spring.internal.scope.LeaseScope;
import io.leasehold.spring.internal.scope.TransactionsEnd;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tells the client and the adapter of ShedLock about {@link Leased} methods and Spring's transactions. Not for applications.
 *
 * @hidden
 */
@Internal
public final class SpringThreadLeases implements ThreadLeases {

    /** For {@link java.util.ServiceLoader}. */
    public SpringThreadLeases() {}

    /** Not the adapter's own lock, while it is locked: ShedLock expects a second try to fail. */
    @Override
    public Optional<Lease> held(String key) {
        return LeaseScope.own(key).filter(own -> own.holding().isPresent()).map(LeaseScope.Own::lease);
    }

    @Override
    public Optional<CompletableFuture<Void>> endOfTransactions() {
        return LeaseScope.HAS_TRANSACTIONS ? TransactionsEnd.ofThisThread() : Optional.empty();
    }

    @Override
    public void closeAfterTransactions(Lease lease) {
        Holding holding = new Holding(lease, () -> {});
        holding.workBegins();
        LeaseScope.enter(lease, Optional.of(holding)).run();
        holding.release();
    }
}
