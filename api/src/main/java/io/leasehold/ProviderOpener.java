package io.leasehold;

/**
 * Opens a provider when a client asks for it. The builders of providers that run over an application's own driver are such:
 * {@code RedisLeases.using(redis, uri)}.
 */
@FunctionalInterface
public interface ProviderOpener {

    /**
     * Connects to a back end. If it throws, nothing is left open, and it may be called again. The client closes the
     * provider.
     *
     * @param context the client's clock and scheduler
     */
    LeaseProvider open(ProviderContext context);
}
