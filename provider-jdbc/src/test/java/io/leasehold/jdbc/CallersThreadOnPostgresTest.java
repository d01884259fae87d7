package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.FaultProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A call that is blocked in PostgreSQL's driver on its caller's thread still ends in time, and so does its statement. */
@Tag("servers")
class CallersThreadOnPostgresTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    /** Below the second for which a write waits for a locked row. */
    private static final Duration SHORT = Duration.ofMillis(800);

    private static final String BLOCKED = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";

    @TempDir
    private static Path directory;

    private static SqlServer server;

    private enum End {
        TIMEOUT(SHORT, TimeoutException.class),
        INTERRUPT(LONG, InterruptedException.class);

        final Duration timeout;
        final Class<? extends Exception> error;

        End(Duration timeout, Class<? extends Exception> error) {
            this.timeout = timeout;
            this.error = error;
        }
    }

    @BeforeAll
    static void start() throws IOException {
        Path identity = Certificates.in(directory.resolve("tls")).issue("server");
        Files.setPosixFilePermissions(identity, PosixFilePermissions.fromString("rw-------"));
        server = SqlServer.postgres(directory, "--ssl=on", "--ssl_cert_file=" + identity, "--ssl_key_file=" + identity);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static JdbcRecordStore open(String url) {
        return new JdbcProviderFactory().leases(ProviderSettings.parse(url)).connect(ProviderContext.system());
    }

    /** Reads until an answer was quick, also on a busy machine. */
    private static void warmUp(JdbcRecordStore store) {
        await().atMost(LONG)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    long start = System.nanoTime();
                    var unused = store.read("other", LONG);
                    return System.nanoTime() - start < Duration.ofMillis(20).toNanos();
                });
    }

    private static boolean readsOnCaller(JdbcRecordStore store, Callable<?> read) throws Exception {
        warmUp(store);
        List<Thread> readers = new CopyOnWriteArrayList<>();
        store.onLoss(loss -> readers.add(Thread.currentThread()));
        read.call();
        assertThat(readers).hasSize(1);
        return readers.contains(Thread.currentThread());
    }

    @Test
    void onlyCallsOverTheProvidersOwnConnectionsRunOnTheirCaller() throws Exception {
        try (JdbcRecordStore store = open(server.url())) {
            assertThat(readsOnCaller(store, () -> store.read("key", LONG))).isTrue();
            assertThat(readsOnCaller(store, () -> store.readForHeartbeat("key", LONG)))
                    .isFalse();
        }
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(server.url());
        try (JdbcRecordStore store = JdbcLeases.using(source).connect(ProviderContext.system())) {
            LeaseRecord session = LeaseRecord.neverUsed(LeaseAdmin.SESSIONS + "kept").toBuilder()
                    .ttl(LONG)
                    .build();
            var unused = store.compareAndSet(session.key(), Version.ABSENT, session, LONG); // so a connection is kept
            assertThat(readsOnCaller(store, () -> store.read("key", LONG))).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aWriteToALockedRowEnds(End end) throws Exception {
        String key = UUID.randomUUID().toString();
        Version version;
        try (JdbcRecordStore other = open(server.url())) {
            version = NewKeysTest.insert(other, key);
        }
        try (JdbcRecordStore store = open(server.url());
                Connection console = locking("update leasehold set written = 1")) {
            warmUp(store);
            assertBlockedCallEnds(
                    end, () -> store.compareAndSet(key, version, LeaseRecord.neverUsed(key), end.timeout));
            await().until(() -> server.run(BLOCKED).equals("0"));
            console.rollback();
            assertThat(store.read(key, LONG).orElseThrow().version()).isEqualTo(version);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aReadOfALockedTableEndsInTheServerToo(End end) throws Exception {
        assertReadOfLockedTableEnds(end, server);
    }

    @Test
    @Tag("slow") // only ./verify provider has PgBouncer
    void aReadOfALockedTableEndsAlsoBehindAPooler(@TempDir Path directory) throws Exception {
        try (SqlServer pooler = SqlServer.pgBouncer(directory, server, "transaction")) {
            assertReadOfLockedTableEnds(End.INTERRUPT, pooler);
        }
    }

    /** Only a cancellation ends this statement. */
    private void assertReadOfLockedTableEnds(End end, SqlServer entrance) throws Exception {
        try (JdbcRecordStore store = open(entrance.url())) {
            warmUp(store);
            try (Connection console = locking("lock table leasehold")) {
                assertBlockedCallEnds(end, () -> store.read("key", end.timeout));
                await().until(() -> server.run(BLOCKED).equals("0"));
                console.rollback();
            }
        }
    }

    /** The driver waits 10 s for a cancellation that gets no answer. */
    @ParameterizedTest
    @CsvSource({"TIMEOUT, disable", "INTERRUPT, disable", "TIMEOUT, require", "INTERRUPT, require"})
    void aCallEndsAlthoughTheServerTakesNoCancellation(End end, String sslMode) throws Exception {
        try (FaultProxy proxy = ServerFixture.proxyTo(server.port());
                JdbcRecordStore store = open(server.url(proxy.address().getPort()) + "&sslmode=" + sslMode)) {
            warmUp(store);
            proxy.cut();
            assertBlockedCallEnds(end, () -> store.read("key", end.timeout));
            proxy.heal();
            assertThat(store.read("key", LONG)).isEmpty();
        }
    }

    @Test
    void theStatementOfAnInterruptedVirtualThreadEnds() throws Exception {
        try (JdbcRecordStore store = open(server.url())) {
            warmUp(store);
            try (Connection console = locking("lock table leasehold")) {
                FutureTask<?> call = new FutureTask<>(() -> store.read("key", Duration.ofSeconds(3)));
                Thread caller = Thread.startVirtualThread(call);
                await().until(() -> server.run(BLOCKED).equals("1"));
                caller.interrupt();
                assertThatThrownBy(call::get).hasCauseInstanceOf(InterruptedException.class);
                await().until(() -> server.run(BLOCKED).equals("0"));
                console.rollback();
            }
        }
    }

    private static Connection locking(String statement) throws Exception {
        Connection console = DriverManager.getConnection(server.url());
        console.setAutoCommit(false);
        console.createStatement().execute(statement);
        return console;
    }

    private static void assertBlockedCallEnds(End end, Callable<?> call) throws Exception {
        FutureTask<Boolean> keepsInterrupt = new FutureTask<>(() -> {
            assertThatThrownBy(call::call).isInstanceOf(end.error);
            return Thread.interrupted();
        });
        Thread caller = new Thread(keepsInterrupt);
        caller.start();
        await("the caller is in the driver")
                .pollInterval(Duration.ofMillis(5))
                .until(() -> Stream.of(caller.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().startsWith("org.postgresql.")));
        if (end == End.INTERRUPT) {
            caller.interrupt();
        }
        // the driver's own timeout comes two seconds after that of the call
        assertThat(keepsInterrupt.get(SHORT.toMillis() + 1_500, TimeUnit.MILLISECONDS))
                .isFalse();
    }
}
