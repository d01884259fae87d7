package io.leasehold.raft;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;

/** Opens a provider on a group of Raft members. Opening blocks until the group has a leader, for at most {@code connect-timeout}. */
public final class RaftLeases implements ProviderBuilder {

    private final ProviderSettings settings;

    private RaftLeases(ProviderSettings settings) {
        this.settings = settings;
    }

    /**
     * Starts with the members and the settings, as in {@code raft://host1:9701,host2:9701,host3:9701?tls=on}.
     *
     * @throws IllegalArgumentException if that is no URI
     */
    public static RaftLeases using(String uri) {
        return new RaftLeases(ProviderSettings.parse(uri));
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new RaftProviderFactory().create(settings, context));
    }
}
