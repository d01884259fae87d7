package io.leasehold.jdbc;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * Opens a provider on the {@link DataSource} that the application has already.
 *
 * <pre>{@code
 * LeaseClient leases = LeaseClient.builder().provider(JdbcLeases.using(dataSource)).open();
 * }</pre>
 *
 * <p>The provider takes a connection for each request, on a thread of its own. So a lease is never part of the application's transaction. While
 * leases are held or awaited, it keeps one connection for heartbeats, unless the pool has no other. It also keeps one for some seconds if a slow server
 * makes borrowing expensive.
 *
 * <p>PostgreSQL notifies clients that wait. On other databases such a client reads the record, at most 100 times a second. The longer a lease is
 * held, the rarer these reads are.
 *
 * <p>Not thread-safe.
 */
public final class JdbcLeases implements ProviderBuilder {

    /** That allows 15 requests of calls at a time. */
    static final int DEFAULT_MAX_CONNECTIONS = 20;

    private static final int MIN_CONNECTIONS = 4;
    private static final String THREAD_NAME = "leasehold-jdbc";
    private static final Duration OPENING = Duration.ofSeconds(10);

    /** The opening can do without the origin. It waits for it as long as the read before took, and this much longer. */
    private static final Duration EXTRA_TIME_FOR_ORIGIN = Duration.ofSeconds(2);

    private final ConnectionSource database;
    private final boolean isPool;
    private String table = Table.NAME;
    private boolean believesClock = true;
    private boolean hasGracePeriod = true;
    private int maxConnections = DEFAULT_MAX_CONNECTIONS;
    private Duration opening = OPENING;
    private boolean groupsAll;

    private JdbcLeases(ConnectionSource database, boolean isPool) {
        this.database = database;
        this.isPool = isPool;
    }

    /** Starts with a source of connections, such as a pool. The provider never closes the source. */
    public static JdbcLeases using(DataSource database) {
        return new JdbcLeases(database::getConnection, true);
    }

    /** Opens connections itself, and keeps them. The driver may wait for each of so many servers before it finds the primary. */
    static JdbcLeases at(ConnectionSource url, long servers) {
        JdbcLeases leases = new JdbcLeases(url, false);
        leases.opening = OPENING.multipliedBy(servers);
        return leases;
    }

    /**
     * Names the table; {@code leasehold} unless set.
     *
     * @param table letters, digits, underscores and hyphens, perhaps behind the name of a schema and a dot; at most 63 characters
     * @throws IllegalArgumentException if it has another form
     */
    public JdbcLeases table(String table) {
        if (!table.matches("(?=.{1,63}$)(\\w+(-\\w+)*\\.)?\\w+(-\\w+)*")) {
            throw new IllegalArgumentException(
                    "the table is '" + table
                            + "'; needed: letters, digits, underscores and hyphens, perhaps behind a schema and a dot; at most 63 characters");
        }
        this.table = table;
        return this;
    }

    /**
     * Limits the connections that the provider has at any time; 20 unless set. Calls get about three quarters of them. The others are for heartbeats, and
     * one is for PostgreSQL's notifications. Only the cancellation of a statement opens a further one, for a moment.
     *
     * @throws IllegalArgumentException if the number is below 4
     */
    public JdbcLeases maxConnections(int maxConnections) {
        if (maxConnections < MIN_CONNECTIONS) {
            throw new IllegalArgumentException("max-connections is " + maxConnections + "; the minimum is "
                    + MIN_CONNECTIONS + ": one each for a call, a heartbeat, its second try and notifications");
        }
        this.maxConnections = maxConnections;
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
     * Grants keys at once after a failover or a crash that may have lost grants, where new locks would otherwise wait for one ttl. A key can then have two
     * holders, so use this only for locks that merely save work.
     */
    public JdbcLeases withoutGracePeriod() {
        hasGracePeriod = false;
        return this;
    }

    /** Sends each request that can be grouped as a group, also if connections are free. So the TCK checks the statements of groups. */
    JdbcLeases groupAll() {
        groupsAll = true;
        return this;
    }

    /**
     * Opens the provider, and creates the table if it is missing. Blocks for at most ten seconds in each of its few steps.
     *
     * @return a provider that the caller closes, after the clients that use it
     * @throws UnsafeBackendException if the table is missing and cannot be created, if {@code binlog_format} is {@code STATEMENT}, or if the
     *     database only speaks the protocol of a supported one, as CockroachDB and TiDB do
     * @throws LeaseUnavailableException if the database does not answer
     */
    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new JdbcProviderFactory().open(this::connectAndReport, context));
    }

    /** Connects, and keeps the capabilities in step with the settings of the server. */
    RecordStore connectAndReport(ProviderContext context) {
        JdbcRecordStore store = connect(context);

        store.onLoss(loss -> {
            report(context, Capability.SURVIVES_RESTART, loss.inCrash());
            report(context, Capability.SURVIVES_POWER_LOSS, loss.inPowerCut());
        });
        try {
            Deadline step = new Deadline(opening, LeaseClock.system());
            store.readSettings(opening);
            store.askForOriginEarly(Durations.min(step.left(), step.elapsed().plus(EXTRA_TIME_FOR_ORIGIN)));
            return store;
        } catch (Exception e) {
            store.close();
            throw unusable(e);
        }
    }

    private static void report(ProviderContext context, Capability capability, String whyNot) {
        if (whyNot.isEmpty()) {
            context.restored(capability);
        } else {
            context.withdrawn(capability, whyNot);
        }
    }

    /** Each step has its own time, so that a slow server can be opened. */
    JdbcRecordStore connect(ProviderContext context) {
        Connector connector = new Connector(database, isPool, maxConnections);
        KeptConnection kept = new KeptConnection(connector, context.clock());
        int ofRequests = maxConnections - 1; // the other one is the connector's spare
        RequestRunner<SqlConnection> requests = isPool
                ? RequestRunner.overApplicationPool(THREAD_NAME, ofRequests, connector, kept::isKept)
                : RequestRunner.overConnections(THREAD_NAME, ofRequests, connector);
        try {
            Steps steps = new Steps(requests, connector);
            Database kind = steps.run(opening, connection -> examine(connection, connector));
            Table required = steps.run(opening, connection -> Table.require(connection, table));
            boolean notifies = kind == Database.POSTGRESQL;
            String scope = notifies ? steps.run(opening, required::scope) : "";
            boolean sharesSessions = notifies
                    && steps.run(opening.multipliedBy(2), connection -> Pooler.sharesSessions(connection, connector));
            boolean canCreate = !notifies || steps.run(opening, Pooler::isOfUsualDriver);
            boolean holdsUnicode = steps.run(opening, required::holdsUnicode);
            boolean readsUncommitted = steps.run(opening, kind::readsUncommitted);
            return new JdbcRecordStore(
                    requests,
                    connector,
                    kept,
                    required,
                    new StoreOptions(
                            believesClock,
                            hasGracePeriod,
                            scope,
                            sharesSessions,
                            canCreate,
                            holdsUnicode,
                            readsUncommitted,
                            groupsAll ? 0 : requests.maxCalls()),
                    context);
        } catch (Exception e) {
            requests.close();
            connector.shutDown();
            throw unusable(e);
        }
    }

    /** A step of the opening. It may be repeated. */
    private interface Step<T> {
        T on(Connection connection) throws SQLException;
    }

    private record Steps(RequestRunner<SqlConnection> requests, Connector connector) {
        <T> T run(Duration timeout, Step<T> step) throws Exception {
            return requests.send(
                    timeout,
                    connector.mayRepeatRead(),
                    (connection, left) -> connection.run(left, () -> step.on(connection.jdbc())));
        }
    }

    private Database examine(Connection connection, Connector connector) throws SQLException {
        Database kind = Database.named(connection.getMetaData().getDatabaseProductName());
        kind.requireSafeReplication(connection);
        if (isPool) {
            connector.poolHasAnother(); // now, because the application may soon use the whole pool
        } else if (kind == Database.H2 && connection.getMetaData().getURL().contains("mem:")) {
            connector.keepDatabaseOpen();
        }
        return kind;
    }

    private static RuntimeException unusable(Exception e) {
        if (e instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        return e instanceof LeaseException || e instanceof IllegalArgumentException
                ? (RuntimeException) e
                : new LeaseUnavailableException("the database cannot be used: " + e.getMessage(), e);
    }
}
