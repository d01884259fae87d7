package io.leasehold.spi;

import io.leasehold.Lease;
import io.leasehold.internal.Internal;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;

/**
 * What a framework knows about the leases of the calling thread. An adapter of another framework asks it, so that the two never
 * contend for their own key, and the client asks it for transactions. {@code leasehold-spring} has one.
 *
 * @hidden
 */
@Internal
public interface ThreadLeases {

    /** The one that {@link ServiceLoader} finds. */
    Optional<ThreadLeases> OF_FRAMEWORK = ServiceLoader.load(ThreadLeases.class, ThreadLeases.class.getClassLoader())
            .findFirst();

    /** {@return a held lease of that key, under which the calling thread may do further exclusive work} */
    Optional<Lease> held(String key);

    /** {@return what the calling thread completes when its present transactions have ended; empty if it has none} Calls within one transaction share it. */
    Optional<CompletableFuture<Void>> endOfTransactions();

    /** Closes a lease whose work has returned: now, or when the calling thread's transactions have ended. */
    void closeAfterTransactions(Lease lease);
}
