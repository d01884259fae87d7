package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;
import static io.leasehold.tck.LeaseRule.Side.STORE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.HostileNames;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.harness.OpenResources;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.tck.internal.storerules.IdleKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a {@link RecordStore} promises, asked of the store itself. These rules run before the rules of leases and take seconds, and their
 * messages speak of versions and records.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
interface StoreRules {

    private static LeaseRecord numbered(String key, int number) {
        return TestRecords.record(key, Integer.toString(number));
    }

    private static int numberOf(Stored stored) {
        return Integer.parseInt(TestRecords.text(stored));
    }

    /** How long it may take until one client sees what another one did: always real time. */
    private static Duration soon(Kit kit) {
        return kit.parts().backgroundTimeout();
    }

    private static void requireSoon(Kit kit, String story, BooleanSupplier condition) {
        assertTrue(KitTime.real().passUntil(soon(kit), condition), "whether " + story + " within " + soon(kit));
    }

    /** Every client reads a write as soon as it was answered. A cache or a replica that lags would let tokens fall. */
    @LeaseRule(id = "S1", side = STORE)
    @ShortRun
    default void s1_noReadIsOlderThanWhatTheStoreHasAnswered(Kit kit, String key) {
        List<KitStore> stores = List.of(kit.store(), kit.store());
        assertThat(stores.get(0).read(key))
                .as("what the store finds of a key that was never written")
                .isEmpty();
        Version last = Version.ABSENT;
        for (int i = 1; i <= 20; i++) {
            KitStore writer = stores.get(i % 2);
            KitStore reader = stores.get((i + 1) % 2);
            last = writer.write(last, numbered(key, i));
            Stored own = writer.find(key);
            assertEquals(
                    i, numberOf(own), "the number of the write that a client reads right after its own write no. " + i);
            assertEquals(
                    last,
                    own.version(),
                    "the version that a read gives, after the write returned %s".formatted(last.text()));
            for (int read = 0; read < 3; read++) {
                assertEquals(
                        i,
                        reader.read(key).map(StoreRules::numberOf).orElse(0),
                        "the number of the write that a client reads after another client's write no. " + i
                                + " was answered. Reads must be linearizable");
            }
        }
    }

    /** A write is applied if the key has the expected version. Otherwise it is refused and changes nothing. */
    @LeaseRule(id = "S2", side = STORE)
    @ShortRun
    default void s2_aWriteIsAppliedOnlyOverTheVersionThatItExpects(Kit kit, String key) {
        KitStore store = kit.store();
        Version first = store.write(Version.ABSENT, numbered(key, 1));
        Version second = store.write(first, numbered(key, 2));
        for (int i = 0; i < 10; i++) {
            store.requireRefused(Version.ABSENT, numbered(key, 99), second);
            store.requireRefused(first, numbered(key, 99), second);
        }
        assertEquals(2, numberOf(store.find(key)), "the number of the write that a client reads after refused writes");
        kit.store().write(second, numbered(key, 3));
    }

    @LeaseRule(id = "S3", side = STORE)
    @ShortRun
    default void s3_ofSimultaneousWritesOneIsApplied(Kit kit, String key) {
        List<KitStore> stores = List.of(kit.store(), kit.store());
        Set<Version> taken = ConcurrentHashMap.newKeySet();
        AtomicInteger numbers = new AtomicInteger();
        ConcurrentStart.run(IntStream.range(0, 8)
                .mapToObj(i -> stores.get(i % 2))
                .<Runnable>map(store -> () -> {
                    for (int i = 0; i < 25; i++) {
                        Version expected = store.read(key).map(Stored::version).orElse(Version.ABSENT);
                        boolean applied = store.isApplied(expected, numbered(key, numbers.incrementAndGet()));
                        Duty.ATOMIC_WRITE.require(
                                !applied || taken.add(expected),
                                "the store applied two writes that both expect version '%s'"
                                        .formatted(expected.text()));
                    }
                })
                .toArray(Runnable[]::new));
        assertThat(taken)
                .as("the versions that 200 simultaneous writes replaced")
                .isNotEmpty();
        requireRefusals(stores, kit.key("replaced"), 25);
    }

    /** On a busy machine, threads may take turns and lose no race. So eight of them also send writes whose version is surely replaced. */
    private static void requireRefusals(List<KitStore> stores, String key, int perThread) {
        Version replaced = stores.get(0).write(Version.ABSENT, numbered(key, 1));
        stores.get(0).write(replaced, numbered(key, 2));
        ConcurrentStart.runToTheEnd(IntStream.range(0, 8)
                .mapToObj(i -> stores.get(i % 2))
                .<Runnable>map(store -> () -> {
                    for (int i = 0; i < perThread; i++) {
                        assertFalse(
                                store.isApplied(replaced, numbered(key, 99)),
                                "whether the store applied two writes that both expect version '%s'"
                                        .formatted(replaced.text()));
                    }
                })
                .toList());
        assertEquals(
                2,
                numberOf(stores.get(1).find(key)),
                "the number of the write that a client reads after refused writes");
    }

    /** No write that is reported as applied is missing. Some stores say so falsely once in hundreds of races. */
    @LeaseRule(id = "S3", side = STORE)
    @Lane.Early
    default void s3_noSuccessIsFalse(Kit kit, String key) {
        List<KitStore> stores = List.of(kit.store(), kit.store());
        stores.get(0).write(Version.ABSENT, numbered(key, 0));
        Map<Integer, Version> confirmed = new ConcurrentHashMap<>();
        Deadline enough =
                new Deadline(Duration.ofSeconds(40), LeaseClock.system()); // a distant store is not a stuck one
        ConcurrentStart.run(IntStream.range(0, 8)
                .mapToObj(i -> stores.get(i % 2))
                .<Runnable>map(store -> () -> {
                    for (int i = 0; i < 400 && !enough.isOver(); i++) {
                        Stored before = store.find(key);
                        int next = numberOf(before) + 1;
                        if (store.isApplied(before.version(), numbered(key, next))) {
                            Version ofOther = confirmed.put(next, before.version());
                            Duty.ATOMIC_READ.require(
                                    ofOther == null || ofOther.equals(before.version()),
                                    "reads returned the count " + (next - 1) + " with two different versions");
                            Duty.ATOMIC_WRITE.require(
                                    ofOther == null, "the store applied two writes that both count up to " + next);
                        }
                    }
                })
                .toArray(Runnable[]::new));
        assertThat(numberOf(stores.get(1).find(key)))
                .as("a counter after %s confirmed writes", confirmed.size())
                .isPositive()
                .isGreaterThanOrEqualTo(confirmed.size());
        requireRefusals(stores, kit.key("replaced"), 125);
    }

    /** Each write gets a new version, even if it writes the same record again. Only the version tells an old write from a new one. */
    @LeaseRule(id = "S4", side = STORE)
    @ShortRun
    default void s4_noVersionRepeats(Kit kit, String key) {
        KitStore store = kit.store();
        Map<Version, Integer> writes = new HashMap<>();
        Version last = Version.ABSENT;
        for (int i = 1; i <= 60; i++) {
            last = store.write(last, i % 3 == 0 ? LeaseRecord.neverUsed(key) : numbered(key, 1));
            assertThat(writes.put(last, i))
                    .as("the earlier write that also got version %s, which write no. %s got", last.text(), i)
                    .isNull();
        }
    }

    /** A record stays after its ttl has passed, on the clients' clocks and on the server's. */
    @LeaseRule(id = "S5", side = STORE)
    @ShortRun
    default void s5_aRecordStays(Kit kit) {
        KitStore store = kit.store();
        LeaseRecord ended = full(store, kit.key("ended")).toBuilder()
                .ttl(Duration.ofMillis(100))
                .build();
        store.write(Version.ABSENT, ended);
        Duration longer = Duration.ofMillis(1_200);
        kit.pass(longer);
        if (kit.time().isVirtual()) {
            KitTime.real().pass(longer);
        }
        assertThat(store.read(ended.key()))
                .as("the record of a lease whose ttl has passed. No record may expire")
                .isPresent();
    }

    /** No record expires by a setting of the server either, free or held. Longer limits cannot be seen in a test. */
    @LeaseRule(id = "S5", side = STORE)
    @Lane.Early
    default void s5_noKindOfRecordExpires(Kit kit) {
        KitStore store = kit.store();
        LeaseRecord held = full(store, kit.key("held")).toBuilder()
                .ttl(Duration.ofSeconds(1))
                .expiresAt(Instant.EPOCH)
                .build();
        List<LeaseRecord> records = List.of(held, numbered(kit.key("free"), 1));
        records.forEach(record -> store.write(Version.ABSENT, record));
        KitTime.real().pass(Duration.ofSeconds(kit.times(2, 12)));
        kit.pass(Duration.ofDays(kit.times(400, 0)));
        records.forEach(record -> assertThat(store.read(record.key()))
                .as("the record of '%s', long after it was written. No record may expire", record.key())
                .isPresent());
    }

    /** Each key has its own record, and the record comes back unchanged, also if it is the largest. */
    @LeaseRule(id = "S6", side = STORE)
    @ShortRun
    default void s6_eachKeyGetsItsOwnRecordBack(Kit kit) {
        KitStore store = kit.store();
        List<LeaseRecord> records = new ArrayList<>();
        HostileNames.all().forEach(name -> records.add(full(store, kit.key(name))));
        LeaseRecord record = full(store, kit.key("largest"));
        int room = RecordCodec.MAX_BYTES - RecordCodec.encode(record).length;
        records.add(record.toBuilder().process("pid 1" + "x".repeat(room)).build());
        records.forEach(each -> store.write(Version.ABSENT, each));
        records.forEach(each -> assertEquals(
                each,
                store.find(each.key()).record(),
                "the record that the store gives back for '%s'".formatted(each.key())));
    }

    /** Every field has a value, and each number is the largest. */
    private static LeaseRecord full(KitStore store, String key) {
        Instant time = Instant.ofEpochMilli(1_780_000_000_123L);
        LeaseId id = LeaseId.random();
        return LeaseRecord.neverUsed(key).toBuilder()
                .term(Long.MAX_VALUE)
                .grantedTerm(Long.MAX_VALUE - 1)
                .generation(Long.MAX_VALUE)
                .leaseId(id)
                .holder(HolderId.of("holder \u00e9\ud83d\ude00"))
                .ttl(Duration.ofMillis(Integer.MAX_VALUE))
                .beat(Long.MAX_VALUE)
                .acquiredAt(time)
                .expiresAt(time.plusMillis(1))
                .lastReleased(LeaseId.random())
                .incarnation(store.epoch(key).orElse("life 1"))
                .reservedFor(HolderId.of("successor"))
                .revoked(new LeaseRecord.Revocation(id, "operator", "a \"reason\" \\ with 'quotes'", time))
                .process("pid 1")
                .attributes(Map.of("address", "10.0.3.7:5432", "\u00e9", "\ud83d\ude00"))
                .build();
    }

    /** The store never says that a record is older than it is. A store without a clock says zero. */
    @LeaseRule(id = "S7", side = STORE)
    @ShortRun
    default void s7_noAgeIsTooLong(Kit kit, String key) {
        KitStore store = kit.store();
        Version first = store.write(Version.ABSENT, numbered(key, 1));
        kit.pass(Duration.ofMillis(300));
        long sent = kit.nanoTime();
        store.write(first, numbered(key, 2));
        for (int i = 0; i < 3; i++) {
            kit.pass(Duration.ofMillis(50));
            Duration age = store.find(key).age();
            Duration longest = kit.since(sent);
            assertThat(age)
                    .as("the age that the store says of a record, whose write was sent %s ago", longest)
                    .isLessThanOrEqualTo(longest.plusMillis(1)); // clocks of whole milliseconds may count one more
        }
    }

    /** A watch tells of its beginning and of each later write by any client. */
    @LeaseRule(id = "S8", side = STORE)
    @ShortRun
    default void s8_aWatchTellsOfEachWrite(Kit kit, String key) {
        KitStore writer = kit.store();
        KitStore.Notifications told = new KitStore.Notifications();
        if (kit.traits().withdrawn().containsKey(Capability.PUSH_WATCH)) {
            throw new NotDeclared("the live server does not notify"); // the store may poll in place of it
        }
        try (Watch watch = kit.store().watch(key, told)) {
            if (watch.equals(Watch.NONE)) {
                assertFalse(
                        kit.declares(Capability.PUSH_WATCH),
                        "the provider declares PUSH_WATCH, but its store does not implement watch");
                throw new NotDeclared("the store does not notify");
            }
            requireSoon(kit, "the watch tells of the beginning of a watch", () -> told.count.get() > 0);
            Map<Version, Integer> written = new HashMap<>();
            Version last = Version.ABSENT;
            for (int i = 1; i <= 30; i++) {
                int before = told.count.get();
                last = writer.write(last, numbered(key, i));
                written.put(last, i);
                if (i % 10 < 5) { // the others come in a row, and the watch has to survive that
                    String story = "the watch tells of write no. " + i + " of another client";
                    requireSoon(kit, story, () -> told.count.get() > before);
                }
            }
            told.records.forEach((version, record) -> assertEquals(
                    written.get(version),
                    numberOf(record),
                    "the number of the write that a watch tells with version " + version.text()));
        }
    }

    /** A client may wait for hundreds of keys. Its watches may not use up the streams or connections that its reads and writes need. */
    @LeaseRule(id = "S8", side = STORE)
    default void s8_manyWatchesHoldUpNoRequest(Kit kit) {
        if (kit.traits().withdrawn().containsKey(Capability.PUSH_WATCH)) {
            throw new NotDeclared("the live server does not notify");
        }
        KitStore store = kit.store();
        List<KitStore.Notifications> told =
                Stream.generate(KitStore.Notifications::new).limit(300).toList();
        List<Watch> watches = IntStream.range(0, told.size())
                .mapToObj(i -> store.watch(kit.key("watched/" + i), told.get(i)))
                .toList();
        if (watches.contains(Watch.NONE)) {
            throw new NotDeclared("the store does not notify");
        }
        requireSoon(
                kit,
                "each of 300 watches tells of its beginning",
                () -> told.stream().allMatch(each -> each.count.get() > 0));
        for (int i = 0; i < told.size(); i += 23) {
            AtomicInteger count = told.get(i).count;
            int before = count.get();
            String key = kit.key("watched/" + i);
            store.write(Version.ABSENT, numbered(key, i));
            assertEquals(i, numberOf(store.find(key)), "the number of the write that a client with 300 watches reads");
            requireSoon(kit, "watch no. " + i + " of 300 tells of a write", () -> count.get() > before);
        }
        watches.forEach(Watch::close);
    }

    /** The store lists all keys that begin with a prefix, and no others. There are more keys than most servers list at once. */
    @LeaseRule(id = "S9", side = STORE)
    @ShortRun
    default void s9_keysAreListedByPrefix(Kit kit) {
        KitStore store = kit.store();
        List<String> many =
                IntStream.range(0, 1_100).mapToObj(i -> kit.key("a_b/" + i)).toList();
        List<String> others =
                Stream.of("a_b", "aXb/0", "a%/0", "A_B/0", "b").map(kit::key).toList();
        writeAll(store, many, "1");
        others.forEach(key -> store.write(Version.ABSENT, numbered(key, 1)));
        String prefix = kit.key("a_b/");
        KitTime.real().passUntil(soon(kit), () -> store.keys(prefix).size() >= many.size());
        Set<String> listed = store.keys(prefix);
        assertEquals(
                0,
                many.stream().filter(key -> !listed.contains(key)).count(),
                "how many of %s keys that begin with '%s' are not listed. A list must be complete. Likely cause: only the first page is read, or each further page begins a key too late"
                        .formatted(many.size(), prefix));
        assertThat(listed).as("the keys that the store lists for '%s'", prefix).allMatch(key -> key.startsWith(prefix));
        assertThat(store.keys(kit.key(""))).as("all keys of this test").hasSize(many.size() + others.size());
    }

    static void writeAll(KitStore store, List<String> keys, String text) {
        ConcurrentStart.run(IntStream.range(0, 8)
                .<Runnable>mapToObj(thread -> () -> IntStream.range(0, keys.size())
                        .filter(i -> i % 8 == thread)
                        .forEach(i -> store.write(Version.ABSENT, TestRecords.record(keys.get(i), text))))
                .toArray(Runnable[]::new));
    }

    @LeaseRule(id = "S10", side = STORE)
    @ShortRun
    default void s10_manyReadsGetTheAnswersOfSingleOnes(Kit kit, String one, String two, String never) {
        KitStore store = kit.store();
        Version first = store.write(Version.ABSENT, numbered(one, 1));
        store.write(Version.ABSENT, numbered(two, 2));
        List<Optional<Stored>> read = store.readAll(List.of(one, never, two), soon(kit));
        assertThat(read.get(0).map(Stored::version))
                .as("the version that readAll gives")
                .contains(first);
        assertThat(read.get(1))
                .as("what readAll finds of a key that was never written")
                .isEmpty();
        assertThat(read.get(2).map(StoreRules::numberOf))
                .as("the record that readAll gives")
                .contains(2);
    }

    /** If the server does not answer, a call ends at its timeout, and the store does not claim that nothing changed. */
    @LeaseRule(id = "S11", side = STORE)
    @ShortRun
    @Lane.WholeServer
    default void s11_withoutAnAnswerAWriteIsInDoubt(Kit kit, String key) throws Exception {
        KitStore store = kit.store();
        Version version = store.write(Version.ABSENT, numbered(key, 1));
        Duration timeout = Duration.ofMillis(500);
        kit.fixture().pauseBackend();
        Future<Object> write;
        try {
            write = store.startWrite(version, numbered(key, 2), timeout);
            Future<Object> read = store.startRead(key, timeout);
            for (Future<Object> call : List.of(write, read)) {
                assertTrue( // a busy machine needs some more time
                        KitTime.real().passUntil(timeout.plusSeconds(2), call::isDone),
                        "whether a %s with a timeout of %s ends in time, while the server does not answer"
                                .formatted(call == write ? "write" : "read", timeout));
            }
        } finally {
            kit.fixture().resumeBackend();
        }
        requireTruth(store, write, numbered(key, 2));
        version = store.find(key).version();
        kit.fixture().pauseBackend();
        try {
            write = store.startWrite(version, numbered(key, 3), KitStore.TIMEOUT);
            KitTime.real().pass(Duration.ofMillis(1_500)); // drivers like to repeat a request after a second
        } finally {
            kit.fixture().resumeBackend();
        }
        requireTruth(store, write, numbered(key, 3));
    }

    private static void requireTruth(KitStore store, Future<Object> write, LeaseRecord record) throws Exception {
        Optional<String> refusal = KitStore.refusal(write);
        if (refusal.isPresent()) {
            assertFalse(
                    store.showsSoon(record, Duration.ofSeconds(1)),
                    "whether a write was applied, although the store says: %s. Repeat no write, and throw any other exception if the outcome is in doubt"
                            .formatted(refusal.get()));
        }
    }

    /** A closed store leaves no thread, socket or file open. */
    @LeaseRule(id = "S12", side = STORE)
    @ShortRun
    @Lane.WholeJvm
    default void s12_aClosedStoreLeavesNothing(Kit kit) {
        useAndClose(kit); // a driver may keep what it shares among all clients of a JVM
        OpenResources before = OpenResources.now();
        for (int i = 0; i < 10; i++) {
            useAndClose(kit);
        }
        assertThat(before.threadsLeft(soon(kit), kit.fixture().sharedThreads()))
                .as("the threads that are left after ten stores were closed")
                .isEmpty();
        assertTrue(
                KitTime.real().passUntil(soon(kit), () -> OpenResources.now().files() < before.files() + 10),
                () ->
                        "whether sockets and files are closed: %s are open now, and %s were before ten stores were opened and closed"
                                .formatted(OpenResources.now().files(), before.files()));
    }

    private static void useAndClose(Kit kit) {
        String key = kit.key("closed");
        KitStore store = kit.store();
        Watch watch = store.watch(key, () -> {});
        store.write(store.read(key).map(Stored::version).orElse(Version.ABSENT), numbered(key, 1));
        watch.close();
        store.close();
        store.close();
    }

    /** A record is deleted only with the version that it has, and no version comes again after that. */
    @LeaseRule(id = "S13", level = OPTIONAL, side = STORE, proves = Capability.FORGETS_KEYS)
    @ShortRun
    default void s13_afterADeletionEveryVersionIsNew(Kit kit, String key) {
        kit.require(Capability.FORGETS_KEYS);
        KitStore store = kit.store();
        Map<Version, Integer> writes = new HashMap<>();
        for (int life = 0; life < 5; life++) {
            Version last = Version.ABSENT;
            for (int i = 1; i <= 3 + life; i++) {
                Version before = last;
                last = store.write(before, numbered(key, i));
                assertThat(writes.put(last, life))
                        .as("which earlier life of the key had version %s, too", last.text())
                        .isNull();
                assertFalse(
                        store.delete(key, before),
                        "whether the store deletes a record that has another version than expected");
            }
            assertTrue(store.delete(key, last), "whether the store deletes a record that has the expected version");
            assertThat(store.read(key)).as("the record that was deleted").isEmpty();
            store.requireRefused(last, numbered(key, 99), Version.ABSENT);
        }
        assertThat(store.keys(key)).as("the keys of deleted records").isEmpty();
    }

    /** A key is created only while it has no record and the record of the cleanup has the expected version. Else a forgotten key could get a lower token. */
    @LeaseRule(id = "S14", level = OPTIONAL, side = STORE)
    @ShortRun
    @Lane.WholeServer
    default void s14_aKeyIsCreatedOnlyOnThePresentRecordOfTheCleanup(Kit kit, String key) {
        KitStore store = kit.store();
        if (!store.canCreate(key)) {
            throw new NotDeclared("RecordStore.create");
        }
        KitStore other = kit.store();
        Version old = writeCleanupAgain(other);
        Version present = writeCleanupAgain(other);
        Written refused = store.create(numbered(key, 1), old);
        assertThat(refused.version())
                .as("the version of a key that was created on an old record of the cleanup")
                .isEmpty();
        assertThat(store.read(key)).as("the record after a refused creation").isEmpty();
        refused.current()
                .ifPresent(told -> assertThat(List.of(told.record().key(), told.version()))
                        .as("what a refusal tells if the key has no record")
                        .containsExactly(LeaseAdmin.CLEANUP, present));

        Optional<Version> created = store.create(numbered(key, 2), present).version();
        assertThat(created)
                .as("the version of a key that was created on the present record of the cleanup")
                .contains(other.find(key).version());
        for (Version cleanup : List.of(present, old)) {
            Written again = store.create(numbered(key, 3), cleanup);
            assertThat(again.version())
                    .as("the version of a key that was created twice")
                    .isEmpty();
            again.current()
                    .ifPresent(told -> assertThat(List.of(told.record().key(), told.version()))
                            .as("what a refusal tells if the key has a record")
                            .containsExactly(key, created.orElseThrow()));
        }
        assertThat(numberOf(other.find(key))).as("which write the record shows").isEqualTo(2);
        assertThat(other.find(LeaseAdmin.CLEANUP).version())
                .as("the version of the cleanup after keys were created")
                .isEqualTo(present);
        store.write(created.orElseThrow(), numbered(key, 4));
    }

    /** Changes nothing but its version. */
    private static Version writeCleanupAgain(KitStore store) {
        Optional<Stored> last = store.read(LeaseAdmin.CLEANUP);
        return store.write(
                last.map(Stored::version).orElse(Version.ABSENT),
                last.map(Stored::record).orElseGet(() -> LeaseRecord.neverUsed(LeaseAdmin.CLEANUP)));
    }

    /** Of many records, exactly those are deleted that have the expected version. */
    @LeaseRule(id = "S15", level = OPTIONAL, side = STORE, proves = Capability.FORGETS_KEYS)
    @ShortRun
    default void s15_manyDeletionsInOneCallAreAsSingleOnes(Kit kit, String key) {
        kit.require(Capability.FORGETS_KEYS);
        KitStore store = kit.store();
        Map<String, Version> expected = new HashMap<>();
        Set<String> changed = new HashSet<>();
        for (int i = 0; i < RecordStore.MAX_DELETES; i++) {
            String one = key + "/" + i;
            Version version = store.write(Version.ABSENT, numbered(one, 1));
            expected.put(one, version);
            if (i % 30 == 7) {
                store.write(version, numbered(one, 2));
                changed.add(one);
            } else if (i % 30 == 8) {
                store.delete(one, version);
            }
        }
        store.deleteAll(expected);
        assertThat(store.keys(key + "/"))
                .as("the records that stay after deleteAll, which must be those with another version")
                .containsExactlyInAnyOrderElementsOf(changed);
    }

    /** Each page of a scan has its own timeout, so the caller may take any time between two keys. */
    @LeaseRule(id = "S16", side = STORE)
    @Lane.Early
    default void s16_eachPageOfAScanHasItsOwnTimeout(Kit kit) {
        KitStore store = kit.store();
        String prefix = kit.key("paged/");
        // Servers end a page after 1,000 keys, or after 1 MB of records.
        List<String> keys = IntStream.range(0, 1_100).mapToObj(i -> prefix + i).toList();
        writeAll(store, keys, "x".repeat(1_000));
        KitTime.real().passUntil(soon(kit), () -> store.keys(prefix).size() >= keys.size());
        delayRequests(kit, Duration.ofMillis(20));
        try {
            // A short timeout makes a short test. It may be too short for one page of a correct store, so only a long
            // one can fail the rule.
            if (!isScannedWith(soon(kit).dividedBy(10), kit, store, prefix, keys.size())) {
                assertEquals(
                        keys.size(),
                        store.scanKeys(prefix, soon(kit), () -> outlast(kit, soon(kit)))
                                .size(),
                        "how many keys scanKeys gives a caller who pauses for longer than the timeout of a page");
            }
        } finally {
            delayRequests(kit, Duration.ZERO);
        }
    }

    /** One request grants a key that is idle or has the known version, and no other. Else a key could get two holders, or a token twice. */
    @LeaseRule(id = "S17", level = OPTIONAL, side = STORE)
    @ShortRun
    default void s17_onlyAnIdleKeyIsGrantedWithoutItsVersion(Kit kit, String key) throws Exception {
        IdleKeys keys = new IdleKeys(kit, key);
        keys.requireThatOnlyIdleKeysAreGranted(key);
        keys.requireThatAKnownVersionIsGrantedAtOnce(key + "/known");
        keys.requireThatALateRequestIsRefused(key + "/late");
    }

    private static boolean isScannedWith(Duration pageTimeout, Kit kit, KitStore store, String prefix, int keys) {
        try {
            return store.scanKeys(prefix, pageTimeout, () -> outlast(kit, pageTimeout))
                            .size()
                    == keys;
        } catch (AssertionError e) {
            return false;
        }
    }

    /** A server on the same machine may answer so fast that even a request with no time left succeeds. */
    private static void delayRequests(Kit kit, Duration delay) {
        try {
            kit.fixture().proxy().delay(FaultProxy.Direction.TO_SERVER, delay, delay);
        } catch (Untested expected) {
            // The rule needs no proxy.
        }
    }

    /** A store may count a timeout on the clock of its context, or on that of the system. */
    private static void outlast(Kit kit, Duration timeout) {
        Duration longer = timeout.plusMillis(100);
        kit.pass(longer);
        if (kit.time().isVirtual()) {
            KitTime.real().pass(longer);
        }
    }
}
