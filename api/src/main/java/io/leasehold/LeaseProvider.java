package io.leasehold;

/**
 * A way to one back end. An application opens it with the builder of a provider's module and passes it to
 * {@link LeaseClient.Builder#provider}. Authors of providers implement {@code io.leasehold.spi.WriteLeaseProvider}.
 */
public interface LeaseProvider extends AutoCloseable {

    /**
     * What this provider keeps on its live back end, and its bounds. Does no I/O. A later call may show a capability
     * withdrawn.
     */
    ProviderTraits traits();

    /** Ends every thread, socket, watch and file handle of this provider. Leases are not released. Repeatable. */
    @Override
    void close();
}
