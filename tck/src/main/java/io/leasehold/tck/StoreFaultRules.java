package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;
import static io.leasehold.tck.LeaseRule.Side.STORE;

import io.leasehold.Capability;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.tck.internal.faults.CallFaults;
import io.leasehold.tck.internal.faults.Probe;
import io.leasehold.tck.internal.faults.WatchFaults;
import io.leasehold.tck.internal.faults.Wire;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.tck.internal.storerules.StoreCalls;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** What each method of a store promises when it meets silence, a broken connection or an interrupt. */
interface StoreFaultRules {

    @LeaseRule(id = "S11", side = STORE)
    @Lane.WholeServer
    default void s11_everyMethodEndsAtItsTimeout(Kit kit) {
        Optional<Wire> wire = Wire.ifOffered(kit);
        CallFaults.silence(kit, wire, new StoreCalls(kit).probes());
    }

    @LeaseRule(id = "S19", side = STORE)
    @ShortRun
    default void s19_aResetMakesNoReadOrWriteLie(Kit kit) {
        Wire wire = Wire.ofStores(kit);
        new StoreCalls(kit)
                .probes().stream()
                        .filter(StoreFaultRules::isBasic)
                        .forEach(source -> CallFaults.dropAnswers(kit, wire, source));
    }

    @LeaseRule(id = "S19", side = STORE)
    @Lane.Early
    default void s19_aResetMakesNoOtherMethodLie(Kit kit) {
        Wire wire = Wire.ofStores(kit);
        new StoreCalls(kit)
                .probes().stream()
                        .filter(source -> !isBasic(source))
                        .forEach(source -> CallFaults.dropAnswers(kit, wire, source));
    }

    @LeaseRule(id = "S19", side = STORE)
    default void s19_aClosedOrRefusedConnectionMakesNoReadOrWriteLie(Kit kit) {
        Wire wire = Wire.ofStores(kit);
        new StoreCalls(kit).probes().stream().filter(StoreFaultRules::isBasic).forEach(source -> {
            CallFaults.closeAtAnswers(kit, wire, source);
            CallFaults.outage(kit, wire, source);
        });
    }

    private static boolean isBasic(Probe.Source source) {
        return Set.of("read", "compareAndSet").contains(source.method());
    }

    /** Unlike a paused server, this also reaches the later requests of a call. */
    @LeaseRule(id = "S19", side = STORE)
    @Lane.Early
    default void s19_noAnswerIsAwaitedBeyondTheTimeout(Kit kit) {
        Wire wire = Wire.ofStores(kit);
        new StoreCalls(kit).probes().forEach(source -> CallFaults.withholdAnswers(kit, wire, source));
    }

    @LeaseRule(id = "S19", side = STORE)
    @Lane.Early
    default void s19_aLostPageEndsNoListSilently(Kit kit, String paged) {
        Wire wire = Wire.ofStores(kit);
        StoreCalls calls = new StoreCalls(kit);
        List<String> keys =
                IntStream.range(0, 1_100).mapToObj(i -> paged + "/" + i).toList();
        StoreRules.writeAll(calls.store(), keys, "listed");
        for (Probe.Source listing : calls.listings(paged + "/", keys.size())) {
            CallFaults.dropAnswers(kit, wire, listing);
            CallFaults.withholdAnswers(kit, wire, listing);
        }
    }

    @LeaseRule(id = "S20", level = OPTIONAL, side = STORE)
    @SuppressWarnings("try") // the watches are only held
    default void s20_aWatchOutlivesItsConnection(Kit kit, String key, String mailed) throws Exception {
        Wire wire = Wire.ofStores(kit);
        kit.require(Capability.PUSH_WATCH);
        RecordStore watcher = kit.store().unchecked();
        WatchFaults faults = new WatchFaults(kit);
        try (Watch unused = watcher.watch(key, faults.listener("watch")::run);
                Watch unusedToo = watcher.watchMailbox(mailed, faults.listener("watchMailbox")::run)) {
            faults.requireSurvival(wire, () -> {
                RecordStore writer = kit.store().unchecked();
                return () -> List.of(change(writer, key, ""), change(writer, mailed, watcher.mailbox()));
            });
        }
    }

    /** A client watches a key once for its waiters, and once for each observer. */
    @LeaseRule(id = "S8", side = STORE)
    @SuppressWarnings("try") // the watches are only held
    default void s8_aWatchOutlivesAnotherOneOfItsKey(Kit kit, String key) {
        KitStore watcher = kit.store();
        kit.require(Capability.PUSH_WATCH);
        RecordStore writer = kit.store().unchecked();
        WatchFaults faults = new WatchFaults(kit);
        try (Watch unused = watcher.watch(key, faults.listener("the first watch of a key")::run);
                Watch unusedToo = watcher.watch(key, faults.listener("the second watch of a key")::run)) {
            faults.requireNotified(() -> change(writer, key, ""), "for a write");
            watcher.watch(key, () -> {}).close();
            faults.requireNotified(() -> change(writer, key, ""), "after a third one was closed");
        }
    }

    private static Version change(RecordStore store, String key, String mailbox) throws Exception {
        Version last = store.read(key, KitStore.TIMEOUT).map(Stored::version).orElse(Version.ABSENT);
        LeaseRecord next = TestRecords.record(key, "after " + last.text()).toBuilder()
                .mailbox(mailbox)
                .build();
        return store.compareAndSet(key, last, next, KitStore.TIMEOUT).version().orElseThrow();
    }

    @LeaseRule(id = "S21", side = STORE)
    default void s21_noMethodSwallowsAnInterrupt(Kit kit) {
        Optional<Wire> wire = Wire.ifOffered(kit);
        new StoreCalls(kit).probes().forEach(source -> CallFaults.interrupt(kit, wire, source));
    }
}
