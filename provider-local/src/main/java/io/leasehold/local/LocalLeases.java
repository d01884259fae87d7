package io.leasehold.local;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;

/** Opens the provider of {@code local:}, for the threads of one JVM. {@link LocalProviderFactory} has its limits. */
public final class LocalLeases implements ProviderBuilder {

    private final ProviderSettings settings;

    private LocalLeases(ProviderSettings settings) {
        this.settings = settings;
    }

    /**
     * Starts with the name of a state. Providers of the same name share it.
     */
    public static LocalLeases using(String name) {
        return new LocalLeases(ProviderSettings.of("local").path(name).build());
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new LocalProviderFactory().create(settings, context));
    }
}
