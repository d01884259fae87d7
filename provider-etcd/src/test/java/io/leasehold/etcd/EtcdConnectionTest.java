package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.options.GetOption;
import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.Redeployment;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.TestRecords;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the driver does while the way to etcd is disturbed. */
@Tag("servers")
class EtcdConnectionTest {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SHORTER_THAN_KEEPALIVE = Duration.ofSeconds(9);
    private static final Duration SHORT = Duration.ofMillis(300);

    @TempDir
    static Path directory;

    private static EtcdNode node;

    private final RequestLog log = new RequestLog();
    private final FaultProxy proxy = FaultProxy.to(node.address());
    private final LeaseScheduler scheduler = LeaseClock.system().newScheduler("test-timer");
    private final Namespace namespace = new Namespace("test");
    private final List<String> targets =
            List.of("ip:///127.0.0.1:" + proxy.address().getPort());
    private final EtcdConnection connection =
            EtcdConnection.to(GrpcClient.Options.PLAIN.with(log), targets, namespace, LeaseClock.system());
    private final EtcdRecordStore store = new EtcdRecordStore(
            connection,
            namespace,
            new EtcdServer(connection, namespace, TIMEOUT).inspect(List.of(), Optional.empty()),
            ProviderContext.of(LeaseClock.system(), scheduler));
    private final String key = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        node = EtcdNode.alone(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void close() {
        store.close();
        scheduler.close();
        proxy.close();
    }

    @Test
    @Tag("slow")
    void r12_1_anApplicationServerCanUnloadTheClasses() throws Exception {
        Redeployment.requireUnloaded(node.uri());
    }

    /** When this fails, Netty removes its listener from the Flight Recorder, and the providers can leave its events on. */
    @Test
    @Tag("slow")
    void ifTheUserKeepsNettysEventsItKeepsEachEndedApplication() {
        assertThatThrownBy(() -> Redeployment.requireUnloaded(node.uri(), Map.of("io.netty.jfr.enabled", "true")))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("still in memory");
    }

    /** As load balancers do, without a word to either side. */
    @Test
    void aConnectionThatWasForgottenWhileItWasIdleIsReplacedBeforeARequestDependsOnIt() throws Exception {
        LaterClock clock = new LaterClock();
        try (EtcdConnection idle = EtcdConnection.to(GrpcClient.Options.PLAIN, targets, namespace, clock)) {
            assertThat(read(idle)).isZero();
            clock.later = Duration.ofMinutes(5);
            proxy.hold(Direction.TO_SERVER, message -> true);
            assertThat(read(idle)).isZero();
        }
    }

    private static long read(EtcdConnection connection) throws Exception {
        return connection
                .write(
                        client -> client.get(ByteSequence.from(new byte[] {1}), GetOption.DEFAULT),
                        SHORTER_THAN_KEEPALIVE)
                .getCount();
    }

    /** The machine's, after a pause. */
    private static final class LaterClock implements LeaseClock {
        private volatile Duration later = Duration.ZERO;

        @Override
        public long nanoTime() {
            return LeaseClock.system().nanoTime() + later.toNanos();
        }

        @Override
        public long wallMillis() {
            return LeaseClock.system().wallMillis();
        }

        @Override
        public OptionalLong bootNanos() {
            return OptionalLong.empty();
        }

        @Override
        public LeaseScheduler newScheduler(String threadName) {
            return LeaseClock.system().newScheduler(threadName);
        }
    }

    /** etcd ends a connection that pings while it has no call. The first ping would come after 10 s. */
    @Test
    @Tag("slow")
    void anIdleConnectionSendsNoPing() throws Exception {
        assertThat(store.read(key, TIMEOUT)).isEmpty();
        KitTime.real().pass(Duration.ofSeconds(1));
        long sent = proxy.bytes(Direction.TO_SERVER);
        KitTime.real().pass(Duration.ofSeconds(12));
        assertThat(proxy.bytes(Direction.TO_SERVER)).isEqualTo(sent);
    }

    @Test
    void openingWaitsForAServerThatComesBack() throws Exception {
        proxy.refuseConnections();
        CompletableFuture<LeaseClient> opening =
                CompletableFuture.supplyAsync(() -> LeaseClient.open(EtcdNode.uri(proxy.address())));
        await().atMost(SOON).until(() -> proxy.refusedConnections() > 1);
        proxy.heal();
        try (LeaseClient client = opening.get()) {
            assertThat(client.tryAcquire(key)).isPresent();
        }
    }

    @Test
    @Tag("slow")
    void aMemberMayHaveAnAddressOfIpv6(@TempDir Path other) throws Exception {
        int port = ServerProcess.freePort();
        try (EtcdNode unused = EtcdNode.alone(other, "--listen-client-urls=http://[::1]:" + port);
                LeaseClient client = LeaseClient.open("etcd://[::1]:" + port)) {
            assertThat(client.tryAcquire(key)).isPresent();
            assertThat(client.admin().advice(TIMEOUT))
                    .singleElement()
                    .asString()
                    .contains("quota of 2 GB");
        }
    }

    @Test
    void r1_2_aWriteWhoseConnectionBreaksIsUnknownAndSentOnce() throws Exception {
        assertThat(store.read(key, TIMEOUT)).isEmpty();
        log.sinceLast();
        proxy.cut(Direction.TO_CLIENT);
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Thread writer = new Thread(() -> {
            try {
                failure.completeExceptionally(new AssertionError(
                        store.compareAndSet(key, Version.ABSENT, TestRecords.record(key, "1"), TIMEOUT)));
            } catch (InterruptedException | RuntimeException e) {
                failure.complete(e);
            }
        });
        writer.start();
        await().atMost(TIMEOUT).until(() -> EtcdData.version(node.address(), namespace.path(key)) == 1);
        proxy.reset();
        assertThat(failure.get()).isInstanceOf(LeaseOutcomeUnknownException.class);
        proxy.heal();
        assertThat(store.read(key, TIMEOUT)).isPresent();
        assertThat(log.sinceLast()).containsOnlyOnce("Txn");
        assertThat(EtcdData.version(node.address(), namespace.path(key))).isEqualTo(1);
    }

    @Test
    void r10_6_aWriteThatWasGivenUpIsNeverSentLater() throws Exception {
        proxy.refuseConnections();
        proxy.reset();
        assertThatThrownBy(() -> store.compareAndSet(key, Version.ABSENT, TestRecords.record(key, "1"), SHORT))
                .isInstanceOf(LeaseException.class);
        proxy.heal();
        assertThat(store.read(key, TIMEOUT)).isEmpty();
        KitTime.real().pass(SHORT);
        assertThat(EtcdData.version(node.address(), namespace.path(key))).isZero();
    }

    @Test
    @Tag("slow")
    void afterALongOutageTheConnectionIsBackWithinSeconds() throws Exception {
        proxy.refuseConnections();
        proxy.reset();
        long end = System.nanoTime() + Duration.ofSeconds(8).toNanos();
        while (System.nanoTime() - end < 0) {
            assertThatThrownBy(() -> store.read(key, SHORT)).isInstanceOf(LeaseUnavailableException.class);
        }
        proxy.heal();
        assertThat(store.read(key, Members.LONGEST_PAUSE.plusSeconds(2))).isEmpty();
    }

    @Test
    @Tag("slow")
    void r12_2_anOutageCostsUnderFivePercentOfACore() throws Exception {
        String uri = EtcdNode.uri(proxy.address());
        try (LeaseClient holder = LeaseClient.open(uri);
                LeaseClient waiter = LeaseClient.open(uri)) {
            List<Lease> leases = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                leases.add(holder.tryAcquire(spec(i)).orElseThrow());
            }
            for (int i = 0; i < 20; i++) {
                CompletableFuture<Lease> unused = waiter.acquireAsync(spec(i), Duration.ofMinutes(5));
            }
            await().atMost(SOON)
                    .until(() ->
                            holder.inspect(key + "-19").orElseThrow().queue().size() == 1);
            await().atMost(SOON)
                    .until(() ->
                            !holder.inspect(key + "-99").orElseThrow().session().isEmpty());
            proxy.refuseConnections();
            proxy.reset();
            KitTime.real().pass(Duration.ofSeconds(10));
            Map<Long, Long> cpu = cpuOfThreads();
            long connections = proxy.connections();
            KitTime.real().pass(Duration.ofSeconds(5));
            long used = cpuSince(cpu);
            assertThat(leases).allMatch(Lease::isHeld);
            assertThat(proxy.connections() - connections)
                    .as("attempts of three clients to connect in 5 s")
                    .isLessThan(30);
            assertThat(Duration.ofNanos(used)).as("CPU time used in 5 s").isLessThan(Duration.ofMillis(250));
            proxy.heal();
        }
    }

    private LeaseSpec spec(int number) {
        return LeaseSpec.of(key + "-" + number).ttl(Duration.ofSeconds(60)).heartbeatPeriod(Duration.ofSeconds(4));
    }

    /** In nanoseconds by thread, without the test's own, which watches the time, and the JVM's, which compile when they come to it. */
    private static Map<Long, Long> cpuOfThreads() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        Map<Long, Long> cpu = new HashMap<>();
        for (long thread : threads.getAllThreadIds()) {
            cpu.put(thread, Math.max(0, threads.getThreadCpuTime(thread)));
        }
        cpu.remove(Thread.currentThread().threadId());
        return cpu;
    }

    private static long cpuSince(Map<Long, Long> before) {
        return cpuOfThreads().entrySet().stream()
                .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
                .sum();
    }

    @Test
    void r14_2_oneMemberCannotLoseOneAndSaysSo() {
        try (LeaseClient client = LeaseClient.open(node.uri())) {
            assertThat(client.traits().withdrawn()).containsOnlyKeys(Capability.SURVIVES_FAILOVER);
            assertThat(client.traits().withdrawn().get(Capability.SURVIVES_FAILOVER))
                    .contains("1 voting member");
        }
    }

    @Test
    void r12_3_aServerThatIsNotThereFailsTheOpeningInTime() {
        assertThatThrownBy(() ->
                        LeaseClient.open("etcd://127.0.0.1:" + ServerProcess.freePort() + "?connect-timeout=500ms"))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("etcd committed nothing within 500 ms")
                .hasMessageContaining("Connection refused");
    }

    @Test
    void aServerWithASmallerLimitOfOperationsIsAskedForFewerRecordsAtATime(@TempDir Path other) throws Exception {
        try (EtcdNode small = EtcdNode.alone(other, "--max-txn-ops=16");
                LeaseClient client = LeaseClient.open(small.uri())) {
            for (int i = 0; i < 40; i++) {
                assertThat(client.tryAcquire(LeaseSpec.of("k" + i))).isPresent();
            }
            assertThat(client.admin().list("", TIMEOUT)).hasSize(40);
        }
    }
}
