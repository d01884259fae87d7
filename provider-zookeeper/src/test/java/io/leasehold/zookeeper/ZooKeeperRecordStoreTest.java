package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.TestRecords;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass(name = "with an id: {0}")
@ValueSource(booleans = {true, false})
class ZooKeeperRecordStoreTest {

    private static final Duration T = Opened.SOON;
    private static final String KEY = "orders/db";

    private final String namespace = Opened.namespace();
    private final Layout layout = new Layout("/" + namespace);
    private FaultProxy proxy;
    private ZooKeeperRecordStore store;
    private ZooKeeper admin;

    /** Only a client that forgets keys gives its znodes an id. */
    @Parameter
    private boolean hasId;

    @BeforeEach
    void open() {
        proxy = FaultProxy.to(Opened.sharedServer().address(), Wire.FRAMING);
        store = Opened.store(Opened.calmUri(proxy.address(), namespace) + (hasId ? "" : "&forget-keys=off"));
        admin = Opened.admin(Opened.sharedServer());
    }

    @AfterEach
    void close() throws InterruptedException {
        store.close();
        proxy.close();
        admin.close();
    }

    private Version write(Version expected, String text) throws InterruptedException {
        return store.compareAndSet(KEY, expected, record(text), T).version().orElseThrow();
    }

    private static LeaseRecord record(String text) {
        return TestRecords.record(KEY, text);
    }

    private String text() throws InterruptedException {
        return store.read(KEY, T).map(TestRecords::text).orElse("nothing");
    }

    @Test
    void aVersionIsNotRepeatedByAZnodeThatWasDeletedAndCreatedAnew() throws Exception {
        Version first = write(Version.ABSENT, "1");
        ZKUtil.deleteRecursive(admin, layout.pathOf(KEY));
        Version anew = write(Version.ABSENT, "1");
        assertThat(anew).isNotEqualTo(first);
        assertThat(ZnodeVersion.of(anew).dataVersion())
                .isEqualTo(ZnodeVersion.of(first).dataVersion());
    }

    @Test
    void aWriteThatMeetsAnotherZnodeOfThatNameIsRefusedOrANamedError() throws Exception {
        Version first = write(Version.ABSENT, "1");
        ZKUtil.deleteRecursive(admin, layout.pathOf(KEY));
        write(Version.ABSENT, "of another life");
        if (hasId) {
            assertThat(store.compareAndSet(KEY, first, record("2"), T)).isEqualTo(Written.REFUSED);
            assertThat(text()).isEqualTo("of another life");
            return;
        }
        assertThatThrownBy(() -> write(first, "2"))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining(layout.pathOf(KEY))
                .hasMessageContaining("deleted and created anew");
    }

    @Test
    void aWriteToADeletedZnodeIsRefused() throws Exception {
        Version first = write(Version.ABSENT, "1");
        ZKUtil.deleteRecursive(admin, layout.pathOf(KEY));
        assertThat(store.compareAndSet(KEY, first, record("0"), T)).isEqualTo(Written.REFUSED);
        assertThat(store.read(KEY, T)).isEmpty();
    }

    @Test
    void parentsThatSomebodyDeletedAreMadeAgainAndArePersistent() throws Exception {
        for (String bucket : admin.getChildren("/" + namespace, false)) {
            admin.delete("/" + namespace + "/" + bucket, -1);
        }
        admin.delete("/" + namespace, -1);
        write(Version.ABSENT, "1");
        assertThat(text()).isEqualTo("1");
        assertThat(admin.getData("/" + namespace, false, null))
                .isEqualTo(hasId ? Layout.FORGETTING_MARKER : Layout.MARKER);
        assertThat(admin.exists("/" + namespace, false).getEphemeralOwner()).isZero();
        assertThat(admin.exists(layout.pathOf(KEY), false).getEphemeralOwner()).isZero();
    }

    @Test
    void allKeysAreListedAndForeignZnodesPassedOver() throws Exception {
        for (int i = 0; i < 40; i++) {
            String key = (i % 2 == 0 ? "even/" : "odd/") + i;
            store.compareAndSet(key, Version.ABSENT, TestRecords.record(key, "1"), T);
        }
        admin.create("/" + namespace + "/00/not%a%key", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        admin.create("/" + namespace + "/other", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        assertThat(store.keys("even/", T)).hasSize(20).allMatch(key -> key.startsWith("even/"));
        assertThat(store.keys("", T)).hasSize(40);
        assertThat(store.scanKeys("", () -> T, nameless -> {})).containsExactlyInAnyOrderElementsOf(store.keys("", T));
    }

    @Test
    void r13_4_eachDamagedRecordFailsWithItsOwnKey() throws Exception {
        List<String> damaged = List.of("a", "b");
        for (String key : damaged) {
            admin.create(layout.pathOf(key), new byte[1], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        RecordedAnswers<Optional<Stored>> answers = new RecordedAnswers<>();
        store.readAll(List.of("a", "b", "absent"), T, answers);
        assertThat(damaged).allSatisfy(key -> assertThat(answers.failure(key)).hasMessageContaining("'" + key + "'"));
        assertThat(answers.answer("absent")).isEmpty();
    }

    @Test
    void aZnodeWithoutDataIsNoRecordButNotAbsent() throws Exception {
        admin.create(layout.pathOf(KEY), null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        assertThatThrownBy(() -> store.read(KEY, T)).isInstanceOf(InvalidLeaseRecordException.class);
        assertThat(store.compareAndSet(KEY, Version.ABSENT, record("1"), T)).isEqualTo(Written.REFUSED);
    }

    @Test
    void r10_5_aWriteWhoseAnswerIsLostIsUnknownAndTheNextReadIsInSync() throws InterruptedException {
        Version first = write(Version.ABSENT, "1");
        ChosenMessage lost = proxy.hold(Direction.TO_CLIENT, message -> true);
        assertThatThrownBy(() -> store.compareAndSet(KEY, first, record("2"), Duration.ofMillis(300)))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
        Wire wire = Wire.countingAt(proxy);
        lost.deliver();
        assertThat(text()).isEqualTo("2");
        assertThat(wire.requests(OpCode.sync)).isEqualTo(1);
        assertThat(text()).isEqualTo("2");
        assertThat(wire.requests(OpCode.sync)).isEqualTo(1);
    }

    @Test
    void aWriteWhoseConnectionBreaksIsUnknownAndNeverRepeated() throws InterruptedException {
        Version first = write(Version.ABSENT, "1");
        ChosenMessage dropped = proxy.drop(Direction.TO_SERVER, Wire.isRequest(OpCode.multi));
        Wire wire = Wire.countingAt(proxy);
        assertThatThrownBy(() -> store.compareAndSet(KEY, first, record("2"), T))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
        assertThat(dropped.await(Duration.ZERO)).isTrue();
        assertThat(text()).isEqualTo("1");
        assertThat(wire.requests(OpCode.setData)).isZero();
        assertThat(wire.requests(OpCode.multi)).isZero();
    }

    @Test
    void withoutAConnectionNothingIsSentAndThatIsSaid() throws InterruptedException {
        Version first = write(Version.ABSENT, "1");
        proxy.refuseConnections();
        proxy.reset();
        await().atMost(T).until(() -> proxy.refusedConnections() > 0);
        assertThatThrownBy(() -> store.compareAndSet(KEY, first, record("2"), Duration.ofMillis(300)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("nothing was sent");
        proxy.heal();
        assertThat(text()).isEqualTo("1");
    }

    @Test
    void r9_4_changesArePushedAlsoInALaterSession() throws InterruptedException {
        AtomicInteger hints = new AtomicInteger();
        Version created =
                write(Version.ABSENT, "0"); // before the watch, because a znode with an id is made in several steps
        try (Watch watch = store.watch(KEY, hints::incrementAndGet)) {
            await().atMost(T).until(() -> hints.get() == 1);
            Version first = write(created, "1");
            await().atMost(T).until(() -> hints.get() == 2);
            Opened.expire(Opened.sharedServer(), store.connection.current());
            await().atMost(T).until(() -> text().equals("1") && hints.get() > 2);
            int before = hints.get();
            write(first, "2");
            await().atMost(T).until(() -> hints.get() > before);
        }
        await().atMost(T).until(() -> !Opened.sharedServer().ask("wchp").contains(namespace));
    }

    @Test
    void r12_1_theLastWatchOfAZnodeIsRemovedAtTheServer() throws InterruptedException {
        AtomicInteger hints = new AtomicInteger();
        Watch one = store.watch(KEY, hints::incrementAndGet);
        Watch two = store.watch(KEY, hints::incrementAndGet);
        await().atMost(T).until(() -> Opened.sharedServer().ask("wchp").contains(layout.pathOf(KEY)));
        one.close();
        one.close();
        int before = hints.get();
        write(Version.ABSENT, "1");
        await().atMost(T).until(() -> hints.get() > before);
        assertThat(Opened.sharedServer().ask("wchp")).contains(layout.pathOf(KEY));
        two.close();
        await().atMost(T)
                .untilAsserted(
                        () -> assertThat(Opened.sharedServer().ask("wchp")).doesNotContain(namespace));
    }

    private static LeaseRecord record(String text, int... waiters) {
        List<Waiter> queue = Arrays.stream(waiters)
                .mapToObj(i -> new Waiter(
                        new LeaseId(0, i), HolderId.of("host/ü" + i), T, Optional.empty(), "7", Map.of("a", "ü/~")))
                .toList();
        return record(text).toBuilder().queue(queue).build();
    }

    /** Leaves out the id. */
    private int children() throws Exception {
        return admin.exists(layout.pathOf(KEY), false).getNumChildren() - (hasId ? 1 : 0);
    }

    @Test
    void r9_5_allButTheFirstWaiterJoinBesideTheRecordSoThatTheyRefuseNoOtherWrite() throws Exception {
        Version free = write(Version.ABSENT, "1");
        Version one = store.join(KEY, free, record("1", 1), T).version().orElseThrow();
        assertThat(children()).isZero();
        assertThat(store.join(KEY, one, record("1", 1, 2), T).version()).contains(one);
        assertThat(children()).isEqualTo(1);
        assertThat(store.read(KEY, T).orElseThrow().record()).isEqualTo(record("1", 1, 2));

        Version unseen =
                store.compareAndSet(KEY, one, record("2", 1), T).version().orElseThrow();
        assertThat(store.compareAndSet(KEY, unseen, record("3"), T)).isEqualTo(Written.REFUSED);
        Stored seen = store.read(KEY, T).orElseThrow();
        assertThat(seen.record()).isEqualTo(record("2", 1, 2));

        assertThat(store.compareAndSet(KEY, seen.version(), record("3", 2), T).version())
                .isPresent();
        assertThat(children()).isZero();
        assertThat(store.read(KEY, T).orElseThrow().record()).isEqualTo(record("3", 2));
        assertThat(store.join(KEY, one, record("1", 1, 3), T)).isEqualTo(Written.REFUSED);
    }

    @Test
    void aLetterBringsTheRecordWithItsWaitersInOneRequest() throws Exception {
        Version one = store.compareAndSet(KEY, Version.ABSENT, record("1", 1), T)
                .version()
                .orElseThrow();
        assertThat(store.join(KEY, one, record("1", 1, 2), T).version()).contains(one);
        CompletableFuture<Callable<Stored>> pushed = new CompletableFuture<>();
        Changes waiter = new Changes() {
            @Override
            public void mayHaveChanged() {}

            @Override
            public void wrote(Callable<Stored> now) {
                pushed.complete(now);
            }
        };
        try (Watch watch = store.watchMailbox(KEY, waiter)) {
            Stored stored = store.read(KEY, T).orElseThrow(); // is answered after the mailbox was made
            Wire wire = Wire.countingAt(proxy);
            admin.setData(layout.root() + "/mail-" + store.mailbox(), new byte[0], -1);
            assertThat(pushed).succeedsWithin(T);
            Stored told = pushed.get().call();
            assertThat(told).isEqualTo(stored);
            assertThat(wire.total()).isEqualTo(1);
            assertThat(store.compareAndSet(KEY, told.version(), record("2", 2), T)
                            .version())
                    .isPresent();
            assertThat(children()).isZero();
        }
    }

    @Test
    void aClosedStoreSaysSo() {
        store.close();
        assertThatThrownBy(() -> store.read(KEY, T)).isInstanceOf(IllegalStateException.class);
        store.close();
    }
}
