package io.leasehold.spring.internal.call;

import io.leasehold.Lease.LeaseState;
import io.leasehold.spring.internal.scope.Holding;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Keeps the advice of one call from going on without the lease. A retry or a throttle can outlast it. Thread-safe. */
@NullMarked
final class Attempts {

    private final LeaseScope.Own own;
    private volatile boolean hasBegun;

    Attempts(LeaseScope.Own own) {
        this.own = own;
    }

    /** The method itself is about to run. */
    void begin() {
        hasBegun = true;
        own.holding().ifPresent(Holding::workBegins);
    }

    /** Throws if the lease is lost. After the first attempt, any end counts, such as the close of the client. */
    void requireLease() {
        if (hasBegun ? !own.lease().isHeld() : isKnownToBeLost()) {
            own.holding().ifPresent(Holding::stopWork); // ends the pause of a retry, which may have no limit
            own.lease().requireHeld(Duration.ZERO);
        }
    }

    /** For the method's publisher, to which reactive advice subscribes again. Only a loss counts, because a cache may keep it for a later lease. */
    void beginSubscription() {
        if (hasBegun ? own.lease().state() == LeaseState.LOST : isKnownToBeLost()) {
            own.lease().requireHeld(Duration.ZERO);
        }
        hasBegun = true;
    }

    /** Does not ask the lease, because an application's tests count those questions. */
    private boolean isKnownToBeLost() {
        return own.holding().filter(Holding::isKnownToBeLost).isPresent();
    }
}
