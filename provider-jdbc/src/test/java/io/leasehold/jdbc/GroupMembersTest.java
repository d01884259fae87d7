package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.recordstore.spi.KeyNames;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What each member of a group is told. The store has one connection for calls, which a test keeps busy while the members gather. */
@Tag("servers")
class GroupMembersTest {

    /** A little less than whole seconds, so that all requests fit the timeout of one group. */
    private static final Duration LONG = Duration.ofMillis(59_999);

    private static SqlServer server;

    private volatile int isolation = Connection.TRANSACTION_SERIALIZABLE;
    private final LeaseScheduler scheduler = LeaseClock.system().newScheduler("test");
    private final WatchedConnections connections = new WatchedConnections(() -> {
        Connection connection = DriverManager.getConnection(server.url());
        connection.setTransactionIsolation(isolation);
        return connection;
    });
    private JdbcRecordStore store;
    private Version cleanup;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = SqlServer.postgres(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void open() throws Exception {
        connect();
        cleanup = NewKeysTest.insert(store, LeaseAdmin.CLEANUP);
    }

    private void connect() throws Exception {
        store = JdbcLeases.at(connections, 1)
                .maxConnections(4)
                .groupAll()
                .connect(ProviderContext.of(LeaseClock.system(), scheduler));
        store.readSettings(LONG);
    }

    @AfterEach
    void close() {
        connections.goOn();
        store.close();
        scheduler.close();
        server.run("drop table leasehold");
    }

    private void occupyConnection() {
        connections.hold();
        Future<?> unused = member(() -> store.read("busy", LONG));
        await().until(() -> connections.held() == 1);
        connections.takeStatements();
    }

    /** Returns when the request waits for its answer. */
    private static <T> Future<T> member(Callable<T> request) {
        FutureTask<T> task = new FutureTask<>(request);
        Thread thread = Thread.ofPlatform().daemon().start(task);
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> task.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
        return task;
    }

    private Version insert(String key) throws Exception {
        return NewKeysTest.insert(store, key);
    }

    private Future<Written> update(String key, Version expected) {
        return update(key, expected, LONG);
    }

    private Future<Written> update(String key, Version expected, Duration timeout) {
        return member(() -> store.compareAndSet(key, expected, LeaseRecord.neverUsed(key), timeout));
    }

    private Future<Written> create(String key, Version ofCleanup) {
        return member(() -> store.create(key, store.life(key).sign(LeaseRecord.neverUsed(key)), ofCleanup, LONG));
    }

    private LeaseRecord grant(String key, long generation) {
        return store.life(key)
                .sign(new LeaseRecord.Builder(key)
                        .generation(generation)
                        .leaseId(LeaseId.random())
                        .holder(HolderId.of("test"))
                        .ttl(Duration.ofMinutes(1))
                        .build());
    }

    private static String versionOf(String key) {
        return server.run("select version from leasehold where name = '" + KeyNames.of(key) + "'");
    }

    private static void assertApplied(Future<Written> write, String key) throws Exception {
        assertThat(write.get().version().map(Version::text)).contains(versionOf(key));
    }

    private static Connection lock(String sql) throws SQLException {
        Connection console = DriverManager.getConnection(server.url());
        console.setAutoCommit(false);
        console.createStatement().execute(sql);
        return console;
    }

    @Test
    void oneStatementGivesEachMemberItsOwnAnswer() throws Exception {
        String odd = "a \"key\", {with} \\ 'ü' 😀 ? NULL";
        Version ofOdd = insert(odd);
        Version present = insert("changed");
        insert("damaged");
        server.run("update leasehold set record = '{' where name = 'damaged'");
        LeaseRecord large = LeaseRecord.neverUsed("large").toBuilder()
                .attributes(Map.of("text", "x".repeat(1_000)))
                .build();
        store.compareAndSet("large", Version.ABSENT, large, LONG);
        Version old = new Version("0/old");

        occupyConnection();
        Future<Written> applied = update(odd, ofOdd);
        Future<Written> changed = update("changed", old);
        Future<Written> missing = update("missing", old);
        Future<Written> damaged = update("damaged", old);
        Future<Written> tooLargeToShow = update("large", old);
        connections.goOn();

        assertApplied(applied, odd);
        assertThat(changed.get().version()).isEmpty();
        assertThat(changed.get().current().map(Stored::version)).contains(present);
        assertThat(missing.get()).isEqualTo(Written.REFUSED);
        assertThatThrownBy(damaged::get).hasCauseInstanceOf(InvalidLeaseRecordException.class);
        assertThat(tooLargeToShow.get()).isEqualTo(Written.REFUSED);
        assertThat(connections.takeStatements()).singleElement().matches(WatchedConnections::isOfGroup);
        assertThat(versionOf("missing")).isEmpty();
    }

    @Test
    void r3_5_eachGrantIsCheckedForItsServerAndItsCleanup() throws Exception {
        Version ofRight = insert("right");
        Version ofWrong = insert("wrong");
        long generation = store.life("").floor();
        LeaseRecord elsewhere =
                grant("wrong", generation).toBuilder().incarnation("another").build();

        occupyConnection();
        Future<Written> right = member(() -> store.compareAndSet("right", ofRight, grant("right", generation), LONG));
        Future<Written> wrong = member(() -> store.compareAndSet("wrong", ofWrong, elsewhere, LONG));
        Future<Written> fresh = create("new", cleanup);
        Future<Written> stale = create("stale", new Version("0/older"));
        Future<Written> ofOtherServer = member(() -> store.create(
                "other",
                LeaseRecord.neverUsed("other").toBuilder()
                        .incarnation("another")
                        .build(),
                cleanup,
                LONG));
        connections.goOn();

        assertApplied(right, "right");
        assertApplied(fresh, "new");
        for (Future<Written> refused : List.of(wrong, stale, ofOtherServer)) {
            assertThat(refused.get().version()).isEmpty();
        }
        assertThat(connections.takeStatements()).hasSize(2);
        assertThat(versionOf("wrong")).isEqualTo(ofWrong.text());
        assertThat(store.keys("", LONG)).containsExactlyInAnyOrder(LeaseAdmin.CLEANUP, "right", "wrong", "new");
    }

    /** The trigger holds the insert up until the cleanup has changed behind its snapshot. */
    @Test
    void r3_7_firstGrantsAreUndoneIfTheCleanupChangesMeanwhile() throws Exception {
        server.run(
                "create or replace function late() returns trigger language plpgsql as $$ begin while not exists"
                        + " (select from leasehold where version = 'changed') loop perform pg_sleep(0.01); end loop;"
                        + " return new; end $$",
                "create trigger late before insert on leasehold for each row execute function late()");
        occupyConnection();
        List<Future<Written>> grants = List.of(create("a", cleanup), create("b", cleanup));
        connections.goOn();
        await().until(() -> server.run("select count(*) from pg_stat_activity where wait_event = 'PgSleep'")
                .equals("1"));
        server.run(NewKeysTest.change(LeaseAdmin.CLEANUP));

        for (Future<Written> grant : grants) {
            assertThat(grant.get().version()).isEmpty();
        }
        assertThat(store.keys("", LONG)).containsExactly(LeaseAdmin.CLEANUP);
    }

    @Test
    void r10_13_aLockedRowKeepsNoConnectionBusyAndIsWrittenOnceItIsFree() throws Exception {
        Version ofLocked = insert("locked");
        Version ofOther = insert("other");
        Future<Written> patient;
        try (Connection console = lock("update leasehold set written = 1 where name = 'locked'")) {
            occupyConnection();
            patient = update("locked", ofLocked);
            Future<Written> other = update("other", ofOther);
            connections.goOn();

            assertApplied(other, "other");
            assertThatThrownBy(update("locked", ofLocked, Duration.ofSeconds(3))::get)
                    .cause()
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("has locked the row of 'locked'");
            assertThat(connections.takeStatements()).allMatch(WatchedConnections::isOfGroup);
            assertThat(patient).isNotDone();
            console.rollback();
        }
        assertApplied(patient, "locked");
    }

    @Test
    void r10_13_anInsertThatIsNotCommittedHoldsUpOnlyItsKey() throws Exception {
        try (Connection console = lock("insert into leasehold values ('unborn', '1/x', 0, '', '')")) {
            occupyConnection();
            Future<Written> unborn = create("unborn", cleanup);
            Future<Written> other = create("other", cleanup);
            connections.goOn();

            assertApplied(other, "other");
            assertThat(unborn).isNotDone();
            console.rollback();
            assertApplied(unborn, "unborn");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"name <> 'bad'", "1 / (case when name = 'bad' then 0 else 1 end) = 1"})
    void aRowThatTheServerRejectsFailsOnlyItsCaller(String check) throws Exception {
        Version ofBad = insert("bad");
        Version ofGood = insert("good");
        server.run("alter table leasehold add check (" + check + ") not valid");
        int logins = connections.opened();

        occupyConnection();
        Future<Written> bad = update("bad", ofBad);
        Future<Written> good = update("good", ofGood);
        connections.goOn();

        assertApplied(good, "good");
        await().until(bad::isDone);
        assertThat(versionOf("bad")).isEqualTo(ofBad.text());
        assertThat(connections.opened()).isEqualTo(logins);
        assertThat(server.run("select count(*) from pg_stat_activity where state like 'idle in%'"))
                .isEqualTo("0");
    }

    @Test
    void r10_16_aGroupWithoutAnAnswerIsInDoubtAndIsNotSentAgain() throws Exception {
        Version ofA = insert("a");
        Version ofB = insert("b");
        server.run(
                "create or replace function cut() returns trigger language plpgsql as $$ begin"
                        + " perform pg_terminate_backend(pg_backend_pid()); return new; end $$",
                "create trigger cut before update on leasehold for each row execute function cut()");

        occupyConnection();
        List<Future<Written>> writes = List.of(update("a", ofA), update("b", ofB));
        connections.goOn();

        for (Future<Written> write : writes) {
            assertThatThrownBy(write::get).hasCauseInstanceOf(SQLException.class);
        }
        assertThat(connections.takeStatements()).hasSize(1);
    }

    /** The timer that aborts a group can be faster than those of its members. */
    @Test
    void anAnswerThatFollowsTheAbortCountsForNobody() throws Exception {
        SqlConnection connection =
                new SqlConnection(DriverManager.getConnection(server.url()), false, new AutoCommit(), () -> {});

        assertThatThrownBy(() -> connection.run(LONG, () -> {
                    connection.abort();
                    return "committed";
                }))
                .isInstanceOf(SQLException.class)
                .hasMessageContaining("may have been committed");
    }

    @Test
    void aMemberThatLeavesBeforeTheGroupIsSentIsNotWritten() throws Exception {
        Version ofLate = insert("late");
        Version ofInterrupted = insert("interrupted");
        Version ofStaying = insert("staying");

        occupyConnection();
        Future<Written> staying = update("staying", ofStaying);
        Future<Object> interrupted = member(() -> {
            Thread caller = Thread.currentThread();
            LeaseScheduler.Timer unused = scheduler.schedule(caller::interrupt, Duration.ofMillis(200));
            return store.compareAndSet("interrupted", ofInterrupted, LeaseRecord.neverUsed("interrupted"), LONG);
        });
        assertThatThrownBy(update("late", ofLate, Duration.ofMillis(200))::get)
                .hasCauseInstanceOf(LeaseUnavailableException.class);
        assertThatThrownBy(interrupted::get).hasCauseInstanceOf(InterruptedException.class);
        connections.goOn();

        assertApplied(staying, "staying");
        assertThat(versionOf("late")).isEqualTo(ofLate.text());
        assertThat(versionOf("interrupted")).isEqualTo(ofInterrupted.text());
    }

    @Test
    void r10_14_aMemberKeepsItsWholeTimeoutBesideAHastyOne() throws Exception {
        Version ofHasty = insert("hasty");
        Version ofPatient = insert("patient");
        server.run(
                "create or replace function slow() returns trigger language plpgsql as $$ begin"
                        + " perform pg_sleep(1.5); return new; end $$",
                "create trigger slow before update on leasehold for each row when (old.name = 'patient') execute function slow()");

        occupyConnection();
        Future<Written> unused = update("hasty", ofHasty, Duration.ofMillis(900));
        Future<Written> patient = update("patient", ofPatient);
        connections.goOn();

        assertApplied(patient, "patient");
    }

    @Test
    void ofTwoWritesOfOneKeyOneIsApplied() throws Exception {
        Version version = insert("key");

        occupyConnection();
        Future<Written> first = update("key", version);
        Future<Written> second = update("key", version);
        connections.goOn();

        assertThat(List.of(first.get().version(), second.get().version()))
                .containsExactlyInAnyOrder(Optional.empty(), Optional.of(new Version(versionOf("key"))));
    }

    @Test
    void r10_11_releasesGoFirst() throws Exception {
        Version version = insert("released");
        LeaseRecord grant = grant("new", store.life("").floor());

        occupyConnection();
        Future<?> read = member(() -> store.read("released", LONG).orElseThrow().version());
        Future<Written> granted = member(() -> store.create("new", grant, cleanup, LONG));
        Future<Written> release = update("released", version);
        connections.goOn();

        assertApplied(granted, "new");
        assertThat(read.get()).isEqualTo(release.get().version().orElseThrow());
    }

    @Test
    void readsShareAStatement() throws Exception {
        Version version = insert("key");

        occupyConnection();
        List<Future<Optional<Stored>>> reads = List.of("key", "missing", "key").stream()
                .map(key -> member(() -> store.read(key, LONG)))
                .toList();
        connections.goOn();

        assertThat(reads)
                .extracting(read -> read.get().map(Stored::version))
                .containsExactly(Optional.of(version), Optional.empty(), Optional.of(version));
        assertThat(connections.takeStatements()).hasSize(1);
    }

    @Test
    void deletionsShareAStatementAndALockedRowIsDeletedLater() throws Exception {
        Map<String, Version> versions =
                Map.of("a", insert("a"), "b", insert("b"), "locked", insert("locked"), "changed", new Version("0/old"));
        insert("changed");
        try (Connection console = lock("select from leasehold where name = 'locked' for update")) {
            occupyConnection();
            Map<String, Future<Boolean>> deletions = new HashMap<>();
            versions.forEach((key, version) -> deletions.put(key, member(() -> {
                store.deleteAll(Map.of(key, version), LONG);
                return true;
            })));
            connections.goOn();

            assertThat(List.of(deletions.get("a").get(), deletions.get("b").get()))
                    .containsOnly(true);
            assertThat(deletions.get("locked")).isNotDone();
            console.rollback();
            assertThat(List.of(
                            deletions.get("locked").get(),
                            deletions.get("changed").get()))
                    .containsOnly(true);
        }
        assertThat(connections.takeStatements()).as("the group, and two alone").hasSize(3);
        assertThat(store.keys("", LONG)).containsExactlyInAnyOrder(LeaseAdmin.CLEANUP, "changed");
    }

    /** Returns the first heartbeat of each of so many new leases, by key. */
    private SequencedMap<String, Callable<Written>> heartbeats(int count) throws Exception {
        SequencedMap<String, Callable<Written>> beats = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            LeaseRecord grant = grant("held" + i, store.life("").floor());
            Version version =
                    store.create(grant.key(), grant, cleanup, LONG).version().orElseThrow();
            beats.put(
                    grant.key(),
                    () -> store.compareAndSet(
                            grant.key(), version, grant.toBuilder().beat(1).build(), LONG));
        }
        return beats;
    }

    @Test
    void r10_12_aGroupedHeartbeatGetsItsSecondTryWhileAllOtherConnectionsHang() throws Exception {
        SequencedMap<String, Callable<Written>> beats = heartbeats(17);
        occupyConnection();
        connections.letGroupsPass();
        List<Future<Written>> firstTries =
                beats.values().stream().map(GroupMembersTest::member).toList();
        await("the first try is late")
                .during(Duration.ofMillis(100))
                .until(() -> !firstTries.getLast().isDone());

        assertApplied(member(beats.lastEntry().getValue()), beats.lastEntry().getKey());
        assertThat(firstTries).noneMatch(Future::isDone);
    }

    @Test
    void r6_4_heartbeatsBeyondSixteenShareAStatement() throws Exception {
        // Single heartbeats run on several connections. If those are serializable, the server may refuse one, which
        // is then repeated.
        store.close();
        isolation = Connection.TRANSACTION_READ_COMMITTED;
        connect();
        Map<String, Callable<Written>> heartbeats = heartbeats(40);

        occupyConnection();
        Map<String, Future<Written>> beats = new HashMap<>();
        heartbeats.forEach((key, heartbeat) -> beats.put(key, member(heartbeat)));
        connections.goOn();

        for (Map.Entry<String, Future<Written>> beat : beats.entrySet()) {
            assertApplied(beat.getValue(), beat.getKey());
        }
        assertThat(connections.takeStatements())
                .hasSize(16 + 1)
                .filteredOn(WatchedConnections::isOfGroup)
                .hasSize(1);
    }

    @Test
    void aLoneHeartbeatStaysSingle() throws Exception {
        LeaseRecord grant = grant("held", store.life("").floor());
        Version version = store.create("held", grant, cleanup, LONG).version().orElseThrow();
        connections.takeStatements();

        Written beat =
                store.compareAndSet("held", version, grant.toBuilder().beat(1).build(), LONG);

        assertThat(beat.version()).isPresent();
        assertThat(store.readForHeartbeat("held", LONG)).isPresent();
        assertThat(connections.takeStatements()).hasSize(2).noneMatch(WatchedConnections::isOfGroup);
    }
}
