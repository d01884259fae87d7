package io.leasehold.tck.internal.storerules;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.TestRecords;
import io.leasehold.tck.internal.faults.CallFaults;
import io.leasehold.tck.internal.faults.Probe;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.RuleContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Offers all reads, writes and deletions of one store in a common form, so that a rule can try each of them. */
public final class StoreCalls {

    private static final Duration TIMEOUT = KitStore.TIMEOUT;
    private static final AtomicLong KEYS = new AtomicLong();

    private final RuleContext context;
    private final KitStore checked;
    private final RecordStore store;

    public interface Read {
        Optional<Stored> of(String key, Duration timeout) throws Exception;
    }

    interface Deletion {
        /** Returns whether the store says that it has deleted the record. */
        boolean of(String key, Version expected, Duration timeout) throws Exception;
    }

    /** A write that is ready to be sent: its key has the expected version. */
    public record Prepared(Version expected, LeaseRecord record, Probe.Call<Written> call) {
        public String key() {
            return record.key();
        }

        public Written send() throws Exception {
            return call.within(TIMEOUT);
        }

        public boolean isShownBy(Optional<Stored> found) {
            return found.map(Stored::record).equals(Optional.of(record));
        }
    }

    private interface Update {
        Written of(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception;
    }

    /** Opens a store. */
    public StoreCalls(RuleContext context) {
        this.context = context;
        this.checked = context.store();
        this.store = checked.unchecked();
    }

    public KitStore store() {
        return checked;
    }

    public String newKey() {
        return context.key("call-" + KEYS.incrementAndGet() + "-key");
    }

    /** The reads that may never be stale, by name. */
    public Map<String, Read> reads() {
        Map<String, Read> reads = new LinkedHashMap<>();
        reads.put("read", store::read);
        reads.put("readForHeartbeat", store::readForHeartbeat);
        reads.put("readAll", this::readAmongOthers);
        reads.keySet().removeIf(method -> !checked.overrides(method));
        return reads;
    }

    private Optional<Stored> readAmongOthers(String key, Duration timeout) throws Exception {
        CompletableFuture<Optional<Stored>> found = new CompletableFuture<>();
        store.readAll(List.of(key, key + "-unused"), timeout, new RecordStore.Answers<>() {
            @Override
            public void answered(String asked, Optional<Stored> answer) {
                if (asked.equals(key)) {
                    found.complete(answer);
                }
            }

            @Override
            public void failed(String asked, Exception cause) {
                if (asked.equals(key)) {
                    found.completeExceptionally(cause);
                }
            }
        });
        return found.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** The writes, by name. Each prepares a new key. */
    public Map<String, Callable<Prepared>> writes() {
        Map<String, Callable<Prepared>> writes = new LinkedHashMap<>();
        writes.put("compareAndSet (first write)", () -> prepared(Version.ABSENT, free(), store::compareAndSet));
        writes.put("compareAndSet", () -> update(free(), StoreCalls::granted, store::compareAndSet));
        writes.put(
                "compareAndSet (heartbeat)", () -> update(granted(free()), StoreCalls::extended, store::compareAndSet));
        if (checked.overrides("confirm")) {
            writes.put("confirm", () -> update(granted(free()), StoreCalls::extended, store::confirm));
        }
        if (checked.overrides("join")) {
            writes.put("join", () -> update(granted(free()), StoreCalls::joined, store::join));
        }
        if (checked.canGrantIfIdle(newKey())) {
            writes.put(
                    "grantIfIdle",
                    () -> update(
                            free(),
                            StoreCalls::granted,
                            (key, known, grant, timeout) -> store.grantIfIdle(grant, known, timeout)));
        }
        if (checked.canCreate(newKey())) {
            writes.put("create", this::creation);
        }
        return writes;
    }

    private Prepared creation() throws Exception {
        if (store.read(LeaseAdmin.CLEANUP, TIMEOUT).isEmpty()) {
            boolean unused = checked.isApplied(Version.ABSENT, LeaseRecord.neverUsed(LeaseAdmin.CLEANUP));
        }
        Version cleanup = store.read(LeaseAdmin.CLEANUP, TIMEOUT).orElseThrow().version();
        return prepared(
                Version.ABSENT,
                granted(free()),
                (key, absent, grant, timeout) -> store.create(key, grant, cleanup, timeout));
    }

    private Prepared update(LeaseRecord before, UnaryOperator<LeaseRecord> change, Update method) throws Exception {
        return prepared(insert(before).version(), change.apply(before), method);
    }

    private static Prepared prepared(Version expected, LeaseRecord record, Update method) {
        return new Prepared(expected, record, timeout -> method.of(record.key(), expected, record, timeout));
    }

    private Stored insert(LeaseRecord record) throws Exception {
        return new Stored(
                record,
                store.compareAndSet(record.key(), Version.ABSENT, record, TIMEOUT)
                        .version()
                        .orElseThrow());
    }

    private LeaseRecord free() throws Exception {
        String key = newKey();
        Optional<Stored> unused = store.read(key, TIMEOUT); // a store learns the epoch from its server's answers
        Life life = store.life(key);
        return life.sign(IdleKeys.lease(key, life.leastGeneration(LeaseRecord.neverUsed(key)), "holder")
                .build());
    }

    private static LeaseRecord granted(LeaseRecord free) {
        return free.toBuilder()
                .generation(free.generation() + 1)
                .leaseId(LeaseId.random())
                .build();
    }

    private static LeaseRecord extended(LeaseRecord held) {
        return held.toBuilder().beat(1).build();
    }

    private static LeaseRecord joined(LeaseRecord held) {
        LeaseRecord.Waiter waiter = new LeaseRecord.Waiter(
                LeaseId.random(), HolderId.of("waiter"), held.ttl(), Optional.empty(), "", Map.of());
        return held.toBuilder().queue(List.of(waiter)).build();
    }

    /** The deletions, by name. None unless the provider declares that it deletes. */
    Map<String, Deletion> deletions() {
        Map<String, Deletion> deletions = new LinkedHashMap<>();
        if (context.declares(Capability.FORGETS_KEYS)) {
            deletions.put("delete", store::delete);
            if (checked.overrides("deleteAll")) {
                deletions.put("deleteAll", (key, expected, timeout) -> {
                    store.deleteAll(Map.of(key, expected), timeout);
                    return false; // it does not say
                });
            }
        }
        return deletions;
    }

    /** Probes of every method that takes a timeout. */
    public List<Probe.Source> probes() {
        List<Probe.Source> probes = new ArrayList<>();
        reads().forEach((name, read) -> probes.add(new Probe.Source(name, () -> {
            String key = insert(free()).record().key();
            return Probe.reading(timeout -> read.of(key, timeout), Optional::isPresent);
        })));
        writes().forEach((name, next) -> probes.add(new Probe.Source(name, () -> {
            Prepared write = next.call();
            return Probe.writing(
                    context,
                    write.call(),
                    answer -> answer.version().isPresent(),
                    answer -> answer.version().isEmpty(),
                    () -> write.isShownBy(store.read(write.key(), TIMEOUT)));
        })));
        deletions()
                .forEach((name, deletion) -> probes.add(new Probe.Source(name, () -> {
                    Stored doomed = insert(free());
                    String key = doomed.record().key();
                    // A deletion may be repeated, so nothing rests on what it says if it does not succeed.
                    return new Probe<Boolean>(
                            timeout -> deletion.of(key, doomed.version(), timeout),
                            (ending, story) -> Duty.TRUE_SUCCESS.require(
                                    !ending.isAnswer(isDeleted -> isDeleted)
                                            || CallFaults.recovered(context, () -> store.read(key, TIMEOUT))
                                                    .isEmpty(),
                                    story + " returned true, but the record is still there"));
                })));
        String listed = newKey();
        checked.write(Version.ABSENT, TestRecords.record(listed, "listed"));
        probes.addAll(listings(listed, 1));
        Map<String, Probe.Call<?>> others = new LinkedHashMap<>();
        others.put("peek", timeout -> store.peek(listed, timeout));
        others.put("time", store::time);
        others.put("advice", store::advice);
        others.keySet().removeIf(method -> !checked.overrides(method));
        others.forEach((name, call) -> probes.add(connected(name, Probe.of(call))));
        return probes;
    }

    /** Probes of the methods that list, for a prefix that has so many keys. */
    public List<Probe.Source> listings(String prefix, int count) {
        KitTime.real()
                .passUntil(
                        context.backgroundTimeout(), () -> checked.keys(prefix).size() >= count);
        long listed = checked.keys(prefix).size(); // rule S9 says whether these are all
        Map<String, Probe.Call<Long>> counts = new LinkedHashMap<>();
        counts.put(
                "keys",
                timeout -> StreamSupport.stream(store.keys(prefix, timeout).spliterator(), false)
                        .distinct()
                        .count());
        counts.put("scanKeys", timeout -> {
            try (Stream<String> keys = store.scanKeys(prefix, () -> timeout, nameless -> {})) {
                return keys.distinct().count();
            }
        });
        return counts.entrySet().stream()
                .filter(method -> checked.overrides(method.getKey()))
                .map(method -> connected(method.getKey(), Probe.reading(method.getValue(), found -> found >= listed)))
                .toList();
    }

    private Probe.Source connected(String method, Probe<?> probe) {
        return new Probe.Source(method, () -> {
            Optional<Stored> unused = store.read(newKey(), TIMEOUT);
            return probe;
        });
    }
}
