package io.leasehold.spi;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderOpener;

/**
 * The entry point of a provider that is set up in code. Each bundled provider that takes objects of the application has one, named as in {@code RedisLeases.using(client, uri)}.
 *
 * <pre>{@code
 * LeaseClient leases = LeaseClient.builder().provider(JdbcLeases.using(dataSource)).open();
 * }</pre>
 *
 * <p>A provider never closes a driver that the application passed. Builders are not thread-safe.
 */
public interface ProviderBuilder extends ProviderOpener {

    @Override
    WriteLeaseProvider open(ProviderContext context);

    /**
     * Opens a provider on the machine's clock, for several clients to share. Blocks and fails as {@link #open(ProviderContext)} does.
     *
     * @return a provider that the caller closes, after the clients that use it
     */
    default WriteLeaseProvider open() {
        return open(ProviderContext.system());
    }
}
