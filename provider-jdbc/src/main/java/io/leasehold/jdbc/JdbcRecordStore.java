package io.leasehold.jdbc;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.Watch;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.jdbc.RequestGroups.Alone;
import io.leasehold.jdbc.SqlConnection.Work;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.BatchedReads;
import io.leasehold.recordstore.spi.BlockingStore;
import io.leasehold.recordstore.spi.GraceSetting;
import io.leasehold.recordstore.spi.KeyNames;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.recordstore.spi.ServerLife;
import io.leasehold.spi.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each record in a row of a table. It runs the statements of {@link RowReader} and {@link RowWriter} as requests, alone or in {@link RequestGroups}, and says what the database offers.
 */
final class JdbcRecordStore extends BlockingStore<SqlConnection> {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcLeases.class);

    /** Without notifications, each waiter reads the record at least eight times per ttl. */
    private static final WaitBound POLLING = new WaitBound(Duration.ofSeconds(1), 0.6);

    /** Reading a row by its primary key costs the server little. Only the first waiter polls so often, and only while turns are short. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    /**
     * Further heartbeats of leases are grouped. Each lease needs one before it can share heartbeats, and groups grant keys far faster than single
     * statements could extend them. A client with few leases stays below this, also with its second tries.
     */
    private static final int MAX_HEARTBEATS_ALONE = 16;

    private final Connector connector;
    private final KeptConnection kept;
    private final Table table;
    private final StoreOptions options;
    private final ServerLife server;
    private final Optional<Notifications> notifications;
    private final ServerState state;
    private final RowReader reader;
    private final OriginReader origins;
    private final RowWriter writer;
    private final Notifier notifier;
    private final RequestGroups groups;
    private final RequestGroups heartbeatGroups;
    private final GroupStatements inGroup;

    /** Uses a table that exists. */
    JdbcRecordStore(
            RequestRunner<SqlConnection> requests,
            Connector connector,
            KeptConnection kept,
            Table table,
            StoreOptions options,
            ProviderContext context) {
        super(requests);
        this.connector = connector;
        this.kept = kept;
        LeaseClock clock = context.clock();
        this.table = table;
        this.options = options;
        this.server = new ServerLife(clock);
        Statements statements = new Statements(table, options.sharesSessions());
        this.notifier = new Notifier(requests, kept, statements, table.name(), context.scheduler());
        this.state = new ServerState(table.database(), connector, server);
        this.reader = new RowReader(table, options, statements, server, state);
        this.origins = new OriginReader(table.database(), statements, state, reader);
        this.writer = new RowWriter(table, options, statements, state, reader, notifier, this::keepConnectionFor);
        this.groups = new RequestGroups(requests, canGroup() ? options.mostAlone() : Integer.MAX_VALUE);
        this.heartbeatGroups = new RequestGroups(requests, canGroup() ? MAX_HEARTBEATS_ALONE : Integer.MAX_VALUE);
        this.inGroup = new GroupStatements(statements, state, reader);
        this.notifications = options.scope().isEmpty() || options.sharesSessions()
                ? Optional.empty()
                : Optional.of(new Notifications(connector, table.name(), options.scope(), clock));
    }

    private boolean canGroup() {
        return table.database() == Database.POSTGRESQL && options.canCreate();
    }

    /** Tells with each read which faults of the server can lose the last commits. */
    void onLoss(Consumer<CommitLoss> listener) {
        state.onLoss(listener);
    }

    /** Reads a key that no record has. */
    void readSettings(Duration timeout) throws Exception {
        var unused = requests()
                .send(
                        timeout,
                        connector.mayRepeatRead(),
                        (connection, left) -> read(connection, LeaseAdmin.SESSIONS, left));
    }

    /**
     * Asks for the origin of the epoch now, so that the first acquire keeps its time for the grant. Writes nothing. If there is no answer, that acquire asks
     * again. A server that can lose commits is not asked yet: only another client's note tells a new one of a restart, and that note may still come.
     */
    void askForOriginEarly(Duration timeout) throws InterruptedException {
        if (!state.isDurablePrimary()) {
            return;
        }
        Life life = state.life();
        try {
            origin(LeaseAdmin.CLEANUP, life, timeout).ifPresent(origin -> origins.keep(life, origin));
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            LOG.debug("the first acquire asks for the origin of the epoch again", e);
        }
    }

    @Override
    protected boolean isTurnedAway(Exception failure) {
        return connector.isTurnedAway(failure);
    }

    @Override
    protected Optional<Stored> read(SqlConnection connection, String key, Duration timeout) throws SQLException {
        return connection.run(timeout, () -> reader.read(connection, key));
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws Exception {
        Map<String, Supplier<Stored>> found = groups.send(
                timeout,
                () -> Optional.of(inGroup.reading(List.of(key))),
                time -> super.read(key, time)
                        .map(stored -> Map.<String, Supplier<Stored>>of(key, () -> stored))
                        .orElse(Map.of()));
        return Optional.ofNullable(found.get(key)).map(Supplier::get);
    }

    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers)
            throws InterruptedException {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        BatchedReads.readAll(
                keys,
                BatchedReads.KEYS_PER_REQUEST,
                answers,
                some -> groups.send(
                        deadline.left(),
                        () -> Optional.of(inGroup.reading(some)),
                        time -> sendAlone(time, connection -> reader.readAll(connection, some))));
    }

    private interface SqlRequest<A> {
        A on(SqlConnection connection) throws SQLException;
    }

    private <A> A sendAlone(Duration timeout, SqlRequest<A> request) throws Exception {
        return requests()
                .send(
                        timeout,
                        this::isTurnedAway,
                        (connection, left) -> connection.run(left, () -> request.on(connection)));
    }

    /** A heartbeat has connections of its own, so no number of calls puts it into a group. */
    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        Write write = new Write(key, expected, record);
        Alone<Written> alone = time -> super.compareAndSet(key, expected, record, time);
        if (!write.isHeartbeat()) {
            return write(timeout, () -> writer.changeOf(write), alone);
        }
        return key.startsWith(LeaseAdmin.SESSIONS)
                ? alone.send(timeout)
                : heartbeatGroups.send(
                        timeout, () -> ifReady(() -> writer.changeOf(write)).map(inGroup::extending), alone);
    }

    @Override
    public Written join(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        return write(
                timeout,
                () -> writer.changeOf(new Write(key, expected, record)),
                time -> super.join(key, expected, record, time));
    }

    private Written write(Duration timeout, Work<Optional<RowChange>> change, Alone<Written> alone) throws Exception {
        return groups.send(timeout, () -> ifReady(change).map(inGroup::writing), alone);
    }

    private static Optional<RowChange> ifReady(Work<Optional<RowChange>> change) {
        try {
            return change.run();
        } catch (SQLException tooEarly) {
            return Optional.empty(); // alone, it is repeated until the server's clock has reached its token
        }
    }

    @Override
    protected Written compareAndSet(
            SqlConnection connection, String key, Version expected, LeaseRecord record, Duration timeout)
            throws SQLException {
        return connection.run(timeout, () -> writer.write(connection, new Write(key, expected, record)));
    }

    /** Then a grant that a client has only read counts when its own write on top of it is committed. */
    @Override
    public boolean showsUnconfirmedWrites(String key) {
        return options.readsUncommitted() || state.waitsForStandby();
    }

    @Override
    public boolean canCreate(String key) {
        return options.canCreate();
    }

    @Override
    protected Written create(
            SqlConnection connection, String key, LeaseRecord record, Version cleanup, Duration timeout)
            throws SQLException {
        return connection.run(timeout, () -> writer.create(connection, key, record, cleanup));
    }

    @Override
    public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) throws Exception {
        return write(
                timeout,
                () -> writer.creationOf(key, record, cleanup),
                time -> super.create(key, record, cleanup, time));
    }

    @Override
    public boolean canGrantIfIdle(String key) {
        return options.believesClock() && table.database() != Database.H2;
    }

    @Override
    public Written grantIfIdle(LeaseRecord grant, Version known, Duration timeout) throws Exception {
        RowChange change = writer.idleGrant(grant, known, server);
        return write(
                timeout,
                () -> Optional.of(change),
                time -> sendAlone(time, connection -> writer.grantIfIdle(connection, change)));
    }

    private void keepConnectionFor(Row row) {
        kept.keepFor(row.key(), timeOfHeartbeats(row.record()));
        kept.checkPoolSize(requests());
    }

    /** Within this time, whoever wrote the record may have to send a heartbeat: as its holder, or as a waiter whose turn has come. */
    private static Duration timeOfHeartbeats(LeaseRecord record) {
        if (!record.namesLease() && !record.key().startsWith(LeaseAdmin.SESSIONS)) {
            return Duration.ZERO;
        }
        return record.queue().stream().map(LeaseRecord.Waiter::ttl).reduce(record.ttl(), Durations::max);
    }

    @Override
    protected boolean delete(SqlConnection connection, String key, Version expected, Duration timeout)
            throws SQLException {
        kept.keepFor(key, Duration.ZERO);
        return connection.run(timeout, () -> writer.delete(connection, key, expected));
    }

    @Override
    public void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
        if (expected.isEmpty()) {
            return;
        }
        boolean unused = groups.send(
                timeout,
                () -> Optional.of(inGroup.deleting(expected)),
                time -> requests().send(time, this::isTurnedAway, writer.deletionOf(expected)) > 0);
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        return () -> {
            String[] last = {""};
            return new Pages<>(() -> {
                List<String> names = requests()
                        .send(
                                timeout,
                                connector.mayRepeatRead(),
                                (connection, left) ->
                                        connection.run(left, () -> reader.names(connection, last[0], prefix)));
                names.forEach(name -> last[0] = name);
                return names.isEmpty() ? Optional.empty() : Optional.of(KeyNames.keys(names, prefix));
            });
        };
    }

    @Override
    public Life life(String key) {
        return state.life();
    }

    @Override
    public Optional<Origin> origin(String key, Life life, Duration timeout) throws Exception {
        if (!options.hasGracePeriod()) {
            return Optional.of(GraceSetting.TURNED_OFF);
        } else if (table.database() == Database.H2) {
            return Optional.of(Origin.withoutGracePeriod("H2 does not tell when it has started"));
        }
        Optional<Origin> early = origins.keptFor(life);
        if (early.isPresent()) {
            return early;
        }
        return requests()
                .send(
                        timeout,
                        connector.mayRepeatRead(),
                        (connection, left) -> connection.run(left, () -> origins.read(connection, life)));
    }

    @Override
    public void onNewLife(Runnable listener) {
        state.onNewLife(listener);
    }

    @Override
    public StoreFeatures features(StoreFeatures declared) {
        StoreFeatures.Builder live = super.features(declared).toBuilder();
        if (canGroup()) {
            live.callsPerRequest(RequestGroups.CALLS_PER_CONNECTION);
        }
        if (options.believesClock()) {
            live.without(
                    Capability.CLOCK_FREE_EXPIRY,
                    "the server's clock tells a new contender how old a lease is, " + SharedPhrases.USES_SERVER_CLOCK);
        }
        Database kind = table.database();
        if (kind == Database.H2 || (kind == Database.MYSQL && !table.tellsStart())) {
            live.without(Capability.SURVIVES_FAILOVER, "the server " + SharedPhrases.NO_START_TIME);
        }
        if (notifications.isEmpty()) {
            String why = kind == Database.POSTGRESQL
                    ? SharedPhrases.BEHIND_POOLER
                            + " may share sessions, so LISTEN would reach other clients; pool_mode=session keeps them apart"
                    : SharedPhrases.NO_SQL_NOTIFICATIONS;
            live.without(Capability.PUSH_WATCH, why)
                    .waiting(POLLING, POLLING, 9)
                    .pollInterval(POLL_INTERVAL);
        }
        return live.build();
    }

    @Override
    public Optional<Instant> time(Duration timeout) throws Exception {
        read(LeaseAdmin.CLEANUP, timeout);
        return Optional.of(server.time());
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return notifications.isPresent() ? notifications.get().watch(key, changes) : Watch.NONE;
    }

    /** All clients share one channel. The name only marks a grant whose waiter must be notified at once. */
    @Override
    public String mailbox() {
        return notifications.isPresent() ? "0" : "";
    }

    @Override
    public void close() {
        notifications.ifPresent(Notifications::close);
        notifier.close();
        super.close();
        connector.shutDown();
    }
}
