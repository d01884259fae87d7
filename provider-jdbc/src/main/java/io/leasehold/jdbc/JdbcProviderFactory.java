package io.leasehold.jdbc;

import io.leasehold.Capability;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.GraceSetting;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Leases in a SQL database: {@code jdbc:postgresql://host/database?user=app&password=secret}. This is the driver's own URL. The driver gets it as
 * it is, without the provider's settings. {@code postgres://app:secret@host/database} and its like are translated.
 *
 * @hidden
 */
@Internal
public final class JdbcProviderFactory extends RecordStoreFactory {

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.PUSH_WATCH,
                    Capability.FORGETS_KEYS)
            .waiting(WaitBound.of(Duration.ofMillis(500)), WaitBound.of(Duration.ofSeconds(1)), 2)
            .oneServer(true)
            .repeatAfter(error -> !(error instanceof LeaseUnavailableException)) // which is the database's last word
            .build();

    private static final Setting<String> TABLE =
            Setting.text("table", Table.NAME, "The table, perhaps behind a schema and a dot.");
    private static final Setting<ServerClock> SERVER_CLOCK = Setting.choice(
            "server-clock", ServerClock.USED, "Whether the server's clock tells a new contender how old a lease is.");
    private static final Setting<Integer> MAX_CONNECTIONS = maxConnections(JdbcLeases.DEFAULT_MAX_CONNECTIONS);
    private static final Setting<String> OTHERS =
            Setting.others("Any property of the driver, such as user and password.");

    /** Whether the server's clock tells how old a lease is. */
    enum ServerClock {
        USED,
        IGNORED
    }

    /** For {@link java.util.ServiceLoader}. */
    public JdbcProviderFactory() {
        super("jdbc", FEATURES);
    }

    @Override
    public Set<String> aliases() {
        return DatabaseUri.DRIVERS.keySet();
    }

    @Override
    public String description() {
        return "A table in PostgreSQL, MariaDB, MySQL or H2.";
    }

    @Override
    public List<Setting<?>> settings() {
        return List.of(TABLE, SERVER_CLOCK, GraceSetting.SETTING, MAX_CONNECTIONS, OTHERS);
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        return leases(settings).connectAndReport(context);
    }

    JdbcLeases leases(ProviderSettings settings) {
        Set<String> own =
                Set.of(TABLE.name(), SERVER_CLOCK.name(), GraceSetting.SETTING.name(), MAX_CONNECTIONS.name());
        DriverUrl url = DriverUrl.of(settings, own, settings.others(settings()));
        long servers = Math.max(
                settings.hosts().size(),
                1 + settings.path().chars().filter(c -> c == ',').count());
        JdbcLeases leases = JdbcLeases.at(new CurrentLogin(settings, url), servers)
                .table(settings.get(TABLE))
                .maxConnections(settings.get(MAX_CONNECTIONS));
        leases = GraceSetting.isOn(settings) ? leases : leases.withoutGracePeriod();
        return settings.get(SERVER_CLOCK) == ServerClock.IGNORED ? leases.ignoreServerClock() : leases;
    }
}
