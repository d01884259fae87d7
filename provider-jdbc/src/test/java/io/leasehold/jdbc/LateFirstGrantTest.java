package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The write that creates a key, over a connection whose answers are late. */
@Tag("servers")
@Tag("slow")
class LateFirstGrantTest {

    private static final Duration LATE = Duration.ofSeconds(2);
    private static final Duration LONG = Duration.ofSeconds(30);

    @TempDir
    static Path directory;

    private static SqlServer server;

    private final LeaseScheduler scheduler = LeaseClock.system().newScheduler("test");
    private final FaultProxy proxy = ServerFixture.proxyTo(server.port());
    private JdbcRecordStore store;
    private Version cleanup;

    @BeforeAll
    static void start() {
        server = SqlServer.innoDb("mariadb", directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void meetASlowServer() throws Exception {
        store = new JdbcProviderFactory()
                .leases(ProviderSettings.parse(server.url(proxy.address().getPort())))
                .connect(ProviderContext.of(LeaseClock.system(), scheduler));
        store.readSettings(LONG);
        cleanup = NewKeysTest.insert(store, LeaseAdmin.CLEANUP);
        proxy.delay(Direction.TO_CLIENT, LATE, LATE);
        assertThat(store.read("k", LONG)).isEmpty();
        assertThat(store.read("k", LONG)).isEmpty();
    }

    @AfterEach
    void close() {
        proxy.close();
        store.close();
        scheduler.close();
        server.run("drop table leasehold");
    }

    private Written create(long beat, Duration timeout) throws Exception {
        LeaseRecord record = LeaseRecord.neverUsed("k").toBuilder().beat(beat).build();
        return store.create("k", store.life("k").sign(record), cleanup, timeout);
    }

    private static boolean isStored() {
        return server.run("select count(*) from leasehold where name = 'k'").equals("1");
    }

    @Test
    void r10_8_aGrantIsSentOnlyIfItsAnswerCanComeInTime() throws Exception {
        assertThatThrownBy(() -> create(0, LATE.dividedBy(2)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("the grant was not sent");
        assertThat(isStored()).isFalse();

        assertThat(create(0, LONG).version()).isPresent();
    }

    @Test
    void r10_8_theWaitForTheConnectionCounts() throws Exception {
        try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
            long sent = proxy.bytes(Direction.TO_SERVER);
            Future<?> read = threads.submit(() -> store.read("other", LONG));
            await().atMost(LONG).until(() -> proxy.bytes(Direction.TO_SERVER) > sent);

            assertThatThrownBy(() -> create(0, LATE.plusMillis(500)))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("the grant was not sent");
            read.get();
        }
        assertThat(isStored()).isFalse();
    }

    @Test
    void theNextTrySucceedsOnceTheServerHasRecovered() throws Exception {
        proxy.heal();
        assertThatThrownBy(() -> create(0, LATE.dividedBy(2))).isInstanceOf(LeaseUnavailableException.class);
        assertThat(create(0, LATE.dividedBy(2)).version()).isPresent();
    }

    @Test
    void aHoldersWriteBackIsSentAnyway() {
        assertThatThrownBy(() -> create(1, LATE.dividedBy(2))).isInstanceOf(TimeoutException.class);
        assertThat(isStored()).isTrue();
    }
}
