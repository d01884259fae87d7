package io.leasehold.spi;

import io.leasehold.Lease;
import io.leasehold.internal.Internal;
import java.util.Optional;

/**
 * What a framework knows about the leases of the calling thread. An adapter of another framework finds it with {@link java.util.ServiceLoader}, so that
 * the two never contend for their own key. {@code leasehold-spring} has one.
 *
 * @hidden
 */
@Internal
public interface ThreadLeases {

    /** {@return a held lease of that key, under which the calling thread may do further exclusive work} */
    Optional<Lease> held(String key);

    /** Closes a lease whose work has returned: now, or when the calling thread's transactions have ended. */
    void closeAfterTransactions(Lease lease);
}
