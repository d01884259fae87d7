package io.leasehold.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.TestRecords;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deleted znodes, beside clients that were opened before the namespace began to forget keys. */
class ForgettingTest {

    private static final Duration T = Opened.SOON;
    private static final String KEY = "order/1";
    private static final String OFF = "&forget-keys=off";

    private final String namespace = Opened.namespace();
    private final Layout layout = new Layout("/" + namespace);
    private final FaultProxy proxy = FaultProxy.to(Opened.sharedServer().address(), Wire.FRAMING);
    private final String uri = Opened.calmUri(proxy.address(), namespace);
    private final ZooKeeper admin = Opened.admin(Opened.sharedServer());

    /** Creates znodes without an id. */
    private final RecordStore earlier = Opened.store(uri + OFF);

    @AfterEach
    void close() throws InterruptedException {
        earlier.close();
        proxy.close();
        admin.close();
    }

    private static Version write(RecordStore store, String key, Version expected, String text) throws Exception {
        return store.compareAndSet(key, expected, TestRecords.record(key, text), T)
                .version()
                .orElseThrow();
    }

    private String rootData() throws Exception {
        return new String(admin.getData(layout.root(), false, null), UTF_8);
    }

    private static FencingToken use(LeaseClient client) throws InterruptedException {
        try (Lease lease = client.tryAcquire(KEY).orElseThrow()) {
            return lease.token();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"uri", "forget-keys=on", "using", "forgetKeys()"})
    void r3_7_byDefaultAShortLivedKeyIsForgottenAndItsTokensGoOn(String way) throws Exception {
        LeaseClient.Builder builder = LeaseClient.builder();
        ZooKeeperLeases passed = ZooKeeperLeases.using(admin).namespace(namespace);
        FencingToken before;
        try (LeaseClient leases = switch (way) {
            case "uri" -> builder.uri(uri).open();
            case "forget-keys=on" -> builder.uri(uri + "&" + way).open();
            case "using" -> builder.provider(passed).open();
            default -> builder.provider(passed.forgetKeys()).open();
        }) {
            before = useOnce(leases);
        }
        assertThat(earlier.read(KEY, T)).isEmpty();
        assertThat(rootData()).isEqualTo("leasehold-records 2\n");
        try (LeaseClient leases = LeaseClient.open(uri)) {
            assertThat(use(leases)).isGreaterThan(before);
        }
    }

    private static FencingToken useOnce(LeaseClient client) throws InterruptedException {
        try (Lease lease = client.tryAcquire(LeaseSpec.of(KEY).shortLived()).orElseThrow()) {
            return lease.token();
        }
    }

    @Test
    void aClientThatLosesTheRaceToMarkTheRootForgetsKeysToo() throws Exception {
        ChosenMessage marking = proxy.hold(Direction.TO_SERVER, Wire.isRequest(OpCode.multi));
        FutureTask<LeaseClient> opening = new FutureTask<>(() -> LeaseClient.open(uri));
        new Thread(opening).start();
        assertThat(marking.await(T)).isTrue();
        LeaseClient.open(Opened.calmUri(Opened.sharedServer().address(), namespace))
                .close();
        marking.deliver();
        try (LeaseClient second = opening.get()) {
            assertThat(second.traits().capabilities()).contains(Capability.FORGETS_KEYS);
        }
    }

    /** A single command with the default URI marks the namespace. That must not overrule the setting of an application. */
    @Test
    void aClientWithTheSettingOffDeletesNothingInAMarkedNamespace() throws Exception {
        LeaseClient.open(uri).close();
        try (LeaseClient leases = LeaseClient.open(uri + OFF)) {
            useOnce(leases);
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS)).contains("forget-keys=off");
        }
        assertThat(rootData()).isEqualTo("leasehold-records 2\n");
        try (RecordStore store = Opened.store(uri + OFF)) {
            Version kept = store.read(KEY, T).orElseThrow().version();
            assertThatThrownBy(() -> store.delete(KEY, kept, T)).isInstanceOf(UnsupportedOperationException.class);
        }
    }

    @Test
    void withTheSettingOffNothingIsForgottenAndTheZnodesKeepFormat1() throws Exception {
        try (LeaseClient leases = LeaseClient.open(uri + OFF)) {
            use(leases);
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS)).contains("forget-keys=off");
        }
        Stored stored = earlier.read(KEY, T).orElseThrow();
        assertThatThrownBy(() -> earlier.delete(KEY, stored.version(), T))
                .isInstanceOf(UnsupportedOperationException.class);
        assertThat(rootData()).isEqualTo("leasehold-records 1\n");
        assertThat(admin.getData(layout.pathOf(KEY), false, null)).isEqualTo(RecordCodec.encode(stored.record()));
        assertThat(admin.getChildren(layout.pathOf(KEY), false)).isEmpty();
    }

    @Test
    void r3_7_clientsThatOpenedBeforeTheNamespaceWasMarkedFollowTheFloor() throws Exception {
        try (LeaseClient running = LeaseClient.open(uri + OFF);
                LeaseClient newcomer = LeaseClient.open(uri + OFF)) {
            FencingToken before = use(running);
            LeaseClient.open(uri).close();
            assertThat(rootData()).isEqualTo("leasehold-records 2\n");
            try (LeaseClient later =
                    LeaseClient.builder().uri(uri).clock(tomorrow()).open()) {
                assertThat(later.admin().forget(KEY, Duration.ZERO, T).keys()).isEqualTo(1);
            }
            assertThat(admin.exists(layout.pathOf(KEY), false)).isNull();
            FencingToken after = use(newcomer);
            assertThat(after).isGreaterThan(before);
            assertThat(use(running)).isGreaterThan(after);
        }
    }

    private static LeaseClock tomorrow() {
        ManualClock clock = new ManualClock();
        clock.stepWall(Duration.ofMillis(LeaseClock.system().wallMillis() - clock.wallMillis())
                .plusDays(1));
        return clock;
    }

    @ParameterizedTest(name = "with an id: {0}")
    @ValueSource(booleans = {true, false})
    void aNewZnodeTakesNoDelayedRequestForTheDeletedOne(boolean hasId) throws Exception {
        try (RecordStore forgetting =
                        Opened.store(Opened.calmUri(Opened.sharedServer().address(), namespace));
                RecordStore slow = Opened.store(uri + OFF)) {
            RecordStore creator = hasId ? forgetting : earlier;
            Version old = write(creator, KEY, Version.ABSENT, "old");
            ChosenMessage delayed = proxy.hold(Direction.TO_SERVER, Wire.isRequest(OpCode.multi));
            FutureTask<Written> late =
                    new FutureTask<>(() -> slow.compareAndSet(KEY, old, TestRecords.record(KEY, "late"), T));
            new Thread(late).start();
            assertThat(delayed.await(T)).isTrue();

            assertThat(forgetting.delete(KEY, old, T)).isTrue();
            Version fresh = write(creator, KEY, Version.ABSENT, "new");
            assertThat(ZnodeVersion.of(fresh).dataVersion())
                    .isEqualTo(ZnodeVersion.of(old).dataVersion());
            delayed.deliver();

            assertThat(late.get()).isEqualTo(Written.REFUSED);
            assertThat(slow.join(KEY, old, withWaiters(2), T)).isEqualTo(Written.REFUSED);
            assertThat(forgetting.delete(KEY, old, T)).isFalse();
            forgetting.deleteAll(Map.of(KEY, old), T);
            assertThat(slow.read(KEY, T)).contains(new Stored(TestRecords.record(KEY, "new"), fresh));
            assertThat(write(creator, KEY, fresh, "next")).isNotEqualTo(fresh);
        }
    }

    private static LeaseRecord withWaiters(int count) {
        List<Waiter> queue = IntStream.rangeClosed(1, count)
                .mapToObj(i -> new Waiter(new LeaseId(0, i), HolderId.of("w" + i), T, Optional.empty(), "", Map.of()))
                .toList();
        return TestRecords.record(KEY, "held").toBuilder().queue(queue).build();
    }

    @Test
    void theDeletionOfANeighbourRefusesNoWrite() throws Exception {
        String bucket = layout.pathOf(KEY).substring(0, layout.root().length() + "/00/".length());
        String neighbour = Stream.iterate(0, i -> i + 1)
                .map(i -> "neighbour-" + i)
                .filter(key -> layout.pathOf(key).startsWith(bucket))
                .findFirst()
                .orElseThrow();
        Version version = write(earlier, KEY, Version.ABSENT, "1");
        try (RecordStore forgetting = Opened.store(uri)) {
            assertThat(forgetting.delete(neighbour, write(earlier, neighbour, Version.ABSENT, "1"), T))
                    .isTrue();
        }
        version = write(earlier, KEY, version, "2");
        Wire wire = Wire.countingAt(proxy);
        write(earlier, KEY, version, "3");
        assertThat(wire.total()).as("requests after the guard was renewed").isEqualTo(1);
    }

    @Test
    void aWaiterThatWasNotSeenKeepsTheRecord() throws Exception {
        try (RecordStore store = Opened.store(uri)) {
            Version one = store.compareAndSet(KEY, Version.ABSENT, withWaiters(1), T)
                    .version()
                    .orElseThrow();
            assertThat(store.join(KEY, one, withWaiters(2), T).version()).contains(one);
            assertThat(store.delete(KEY, one, T)).isFalse();
            Stored seen = store.read(KEY, T).orElseThrow();
            assertThat(seen.record()).isEqualTo(withWaiters(2));
            store.deleteAll(Map.of(KEY, seen.version()), T);
            assertThat(admin.exists(layout.pathOf(KEY), false)).isNull();
        }
    }

    @Test
    void manyRecordsGoInOneRequestAndOneThatHasChangedKeepsNoOther() throws Exception {
        try (RecordStore store = Opened.store(uri)) {
            Map<String, Version> versions = createMany(store, RecordStore.MAX_DELETES);
            Wire wire = Wire.countingAt(proxy);
            store.deleteAll(versions, T);
            assertThat(wire.total()).isEqualTo(1);
            assertThat(store.keys("", T)).isEmpty();

            versions = createMany(store, 5);
            write(store, "many-2", versions.getOrDefault("many-2", Version.ABSENT), "changed");
            versions.put(KEY, write(earlier, KEY, Version.ABSENT, "without an id"));
            store.deleteAll(versions, T);
            assertThat(store.keys("", T)).containsExactly("many-2");
        }
    }

    private static Map<String, Version> createMany(RecordStore store, int count) throws Exception {
        Map<String, Version> versions = new HashMap<>();
        for (int i = 0; i < count; i++) {
            versions.put("many-" + i, write(store, "many-" + i, Version.ABSENT, "1"));
        }
        return versions;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", OFF})
    void aFirstGrantIsRefusedAfterACleanupAndTellsWhatIsInItsWay(String setting) throws Exception {
        try (RecordStore store = Opened.store(uri + setting)) {
            Version before = write(store, LeaseAdmin.CLEANUP, Version.ABSENT, "1");
            Version now = write(store, LeaseAdmin.CLEANUP, before, "2");
            LeaseRecord grant = TestRecords.record(KEY, "granted");
            assertThat(store.create(KEY, grant, before, T))
                    .isEqualTo(Written.refusedFor(new Stored(TestRecords.record(LeaseAdmin.CLEANUP, "2"), now)));
            assertThat(store.read(KEY, T)).isEmpty();
            Version created = store.create(KEY, grant, now, T).version().orElseThrow();
            assertThat(store.create(KEY, TestRecords.record(KEY, "again"), before, T))
                    .isEqualTo(Written.refusedFor(new Stored(grant, created)));
        }
    }
}
