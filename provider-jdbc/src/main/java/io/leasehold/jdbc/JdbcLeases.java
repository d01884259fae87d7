package io.leasehold.jdbc;

import io.leasehold.Capability;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import javax.sql.DataSource;

/**
 * Opens a provider on the {@link DataSource} that the application has already.
 *
 * <pre>{@code
 * LeaseClient leases = LeaseClient.builder().provider(JdbcLeases.using(dataSource)).open();
 * }</pre>
 *
 * <p>The provider takes a connection for each request, on a thread of its own. So a lease is never part of the application's transaction.
 *
 * <p>PostgreSQL notifies clients that wait. On other databases such a client reads the record, at most 50 times a second. The longer a lease is
 * held, the rarer these reads are.
 *
 * <p>Not thread-safe.
 */
public final class JdbcLeases implements ProviderBuilder {

    static final ProviderTraits TRAITS = ProviderTraits.of(
                    Duration.ofMillis(500),
                    Capability.FAIR_QUEUE,
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.PUSH_WATCH,
                    Capability.FORGETS_KEYS,
                    Capability.CLOCK_FREE_EXPIRY)
            .withWaiting(Duration.ofMillis(500), Duration.ofSeconds(1), 2);

    /** Without notifications, the next waiter reads the record at least eight times per ttl, and the others half as often. */
    private static final WaitBound POLLING = new WaitBound(Duration.ofSeconds(1), 0.6);

    /** Reading a row by its primary key costs the server little. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private static final Duration OPENING = Duration.ofSeconds(10);

    private final Connections.Source database;
    private final boolean isPool;
    private String table = Table.NAME;
    private boolean believesClock = true;

    private JdbcLeases(Connections.Source database, boolean isPool) {
        this.database = database;
        this.isPool = isPool;
    }

    /** Starts with a source of connections, such as a pool. The provider closes each connection after a request, and never the source. */
    public static JdbcLeases using(DataSource database) {
        return new JdbcLeases(database::getConnection, true);
    }

    /**
     * The former name.
     *
     * @deprecated use {@link #using}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // the annotation is no dependency
    public static JdbcLeases in(DataSource database) {
        return using(database);
    }

    /** Opens connections itself, and keeps them. The URL is the driver's, without its properties. */
    static JdbcLeases at(String url, Map<String, String> given) {
        if (url.contains("@")) { // our errors show the URL
            throw new IllegalArgumentException(
                    "the URL has credentials before its host; needed: ?user=...&password=...");
        }
        Properties properties = new Properties();
        if (url.startsWith("jdbc:postgresql:")) {
            properties.putAll(Map.of("connectTimeout", "10", "socketTimeout", "10", "targetServerType", "primary"));
        } else if (url.startsWith("jdbc:mariadb:") || url.startsWith("jdbc:mysql:")) {
            properties.putAll(Map.of("connectTimeout", "10000", "socketTimeout", "10000"));
        }
        properties.putAll(given);
        return new JdbcLeases(() -> DriverManager.getConnection(url, properties), false);
    }

    /**
     * Names the table; {@code leasehold} unless set.
     *
     * @param table letters, digits and underscores, perhaps behind the name of a schema and a dot; at most 63 characters
     * @throws IllegalArgumentException if it has another form
     */
    public JdbcLeases table(String table) {
        if (!table.matches("(?=.{1,63}$)(\\w+\\.)?\\w+")) {
            throw new IllegalArgumentException(
                    "the table is '" + table
                            + "'; needed: letters, digits and underscores, perhaps behind a schema and a dot; at most 63 characters");
        }
        this.table = table;
        return this;
    }

    /**
     * Lets a new contender wait one ttl instead of asking the server how old a lease is. Then no step of the server's clock can end a lease
     * early ({@link Capability#CLOCK_FREE_EXPIRY}).
     */
    public JdbcLeases ignoreServerClock() {
        believesClock = false;
        return this;
    }

    /**
     * Opens the provider, and creates the table if it is missing. Blocks for at most ten seconds.
     *
     * @return a provider that the caller closes, after the clients that use it
     * @throws UnsafeBackendException if the table is missing and cannot be created; the message has the statement that creates it
     * @throws LeaseUnavailableException if the database does not answer
     */
    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        JdbcRecordStore store = connect(context);
        RecordStoreProvider provider = RecordStoreProvider.over(store, context)
                .traits(traits(store.table().database()))
                .build();
        String loss = store.table().loss();
        if (!loss.isEmpty()) {
            provider.withdraw(Capability.SURVIVES_RESTART, loss);
            provider.withdraw(Capability.SURVIVES_POWER_LOSS, loss);
        }
        return provider;
    }

    private ProviderTraits traits(Database kind) {
        ProviderTraits traits = believesClock
                ? TRAITS.withdraw(
                        Capability.CLOCK_FREE_EXPIRY,
                        "the server's clock tells a new contender how old a lease is, unless server-clock=ignored")
                : TRAITS;
        return kind == Database.POSTGRESQL
                ? traits
                : traits.withdraw(Capability.PUSH_WATCH, "only PostgreSQL notifies")
                        .withdraw(
                                Capability.SURVIVES_FAILOVER,
                                "only PostgreSQL tells that it has older data than before")
                        .withWaiting(POLLING, POLLING, 9)
                        .withPollInterval(POLL_INTERVAL);
    }

    JdbcRecordStore connect(ProviderContext context) {
        Connections connections = new Connections(database, isPool, context.clock());
        try {
            Table required = connections.ask(OPENING, connection -> Table.require(connection, table));
            return new JdbcRecordStore(connections, required, believesClock, context.clock());
        } catch (Exception e) {
            connections.close();
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw e instanceof LeaseException || e instanceof IllegalArgumentException
                    ? (RuntimeException) e
                    : new LeaseUnavailableException("the database cannot be used: " + e.getMessage(), e);
        }
    }
}
