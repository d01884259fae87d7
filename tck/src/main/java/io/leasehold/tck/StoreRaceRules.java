package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;
import static io.leasehold.tck.LeaseRule.Side.STORE;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.tck.internal.storerules.StoreCalls;
import io.leasehold.tck.internal.storerules.StoreScenarios;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** What a store promises when calls overlap. Races need nothing of the fixture. With a proxy, rule S18 forces the orders that they may miss. */
interface StoreRaceRules {

    @LeaseRule(id = "S1", side = STORE)
    default void s1_concurrentReadsAreNotStale(Kit kit) {
        StoreCalls readers = new StoreCalls(kit);
        KitStore writer = kit.store();
        readers.reads().forEach((name, read) -> {
            String key = readers.newKey();
            AtomicInteger answered = new AtomicInteger();
            AtomicBoolean isOver = new AtomicBoolean();
            Runnable reading = () -> {
                while (!isOver.get()) {
                    int least = answered.get();
                    Optional<Stored> found = Unchecked.call(() -> read.of(key, KitStore.TIMEOUT));
                    int shown =
                            found.map(TestRecords::text).map(Integer::parseInt).orElse(0);
                    Duty.FRESH_READ.require(
                            shown >= least,
                            name + " showed write no. " + shown + " after no. " + least + " was answered");
                }
            };
            Runnable writing = () -> {
                try {
                    Deadline enough = new Deadline(Duration.ofMillis(500), LeaseClock.system());
                    Version last = Version.ABSENT;
                    for (int i = 1; i <= 20 || (i <= 500 && !enough.isOver()); i++) {
                        last = writer.write(last, TestRecords.record(key, Integer.toString(i)));
                        answered.set(i);
                    }
                } finally {
                    isOver.set(true);
                }
            };
            ConcurrentStart.run(writing, reading, reading, reading, reading);
        });
    }

    @LeaseRule(id = "S2", side = STORE)
    @ShortRun
    default void s2_everyKindOfWriteHasItsCondition(Kit kit) {
        StoreCalls calls = new StoreCalls(kit);
        KitStore other = kit.store();
        calls.writes().forEach((name, next) -> {
            StoreCalls.Prepared late = Unchecked.call(next);
            Version present = other.write(late.expected(), TestRecords.record(late.key(), "other"));
            Duty.ATOMIC_WRITE.require(
                    Unchecked.call(late::send).version().isEmpty()
                            && other.find(late.key()).version().equals(present),
                    name + " was applied over another version than it expects");
            StoreCalls.Prepared write = Unchecked.call(next);
            Duty.TRUE_SUCCESS.require(
                    Unchecked.call(write::send).version().isPresent() == write.isShownBy(other.read(write.key())),
                    "the answer of " + name + " does not match the record that another client reads");
        });
    }

    @LeaseRule(id = "S3", side = STORE)
    default void s3_everyKindOfWriteWinsAlone(Kit kit) {
        StoreScenarios.raced(kit).twoWrites();
    }

    /** Eight threads read and write one key. Afterwards, all that they were told must fit together. */
    @LeaseRule(id = "S4", side = STORE)
    default void s4_racingCallsReturnTheVersionsOfTheirRecords(Kit kit, String key) {
        List<KitStore> stores = List.of(kit.store(), kit.store());
        Map<Version, String> written = new ConcurrentHashMap<>();
        Queue<Stored> read = new ConcurrentLinkedQueue<>();
        AtomicInteger tries = new AtomicInteger();
        Deadline enough = new Deadline(Duration.ofSeconds(5), LeaseClock.system());
        ConcurrentStart.run(IntStream.range(0, 8)
                .mapToObj(i -> stores.get(i % 2))
                .<Runnable>map(store -> () -> {
                    while (tries.get() < 4_000 && !enough.isOver()) {
                        Optional<Stored> found = store.read(key);
                        found.ifPresent(read::add);
                        String text = Integer.toString(tries.incrementAndGet());
                        store.tryWrite(found.map(Stored::version).orElse(Version.ABSENT), TestRecords.record(key, text))
                                .ifPresent(version -> Duty.OWN_VERSION.require(
                                        written.put(version, text) == null,
                                        "two writes were answered with the same version, " + version.text()));
                    }
                })
                .toArray(Runnable[]::new));
        assertThat(written).as("the racing writes that were applied").isNotEmpty();
        for (Stored found : read) {
            String text = written.get(found.version());
            Duty.ATOMIC_READ.require(
                    text == null || text.equals(TestRecords.text(found)),
                    "read returned the record of write no. " + TestRecords.text(found) + " with the version of no. "
                            + text);
        }
    }

    @LeaseRule(id = "S13", level = OPTIONAL, side = STORE, proves = Capability.FORGETS_KEYS)
    @ShortRun
    default void s13_aDeletionAndAWriteHaveOneWinner(Kit kit) {
        kit.require(Capability.FORGETS_KEYS);
        StoreScenarios.raced(kit).aDeletionAndAWrite();
    }

    @LeaseRule(id = "S18", side = STORE)
    @ShortRun
    default void s18_eachCallIsOneStep(Kit kit) {
        StoreScenarios scenarios = StoreScenarios.forced(kit);
        scenarios.aReadAndAWrite();
        scenarios.twoReadsAroundAWrite();
        scenarios.twoWrites();
        scenarios.aWriteAndTheNextOne();
        scenarios.aDeletionAndAWrite();
        scenarios.aWriteAndADeletion();
    }
}
