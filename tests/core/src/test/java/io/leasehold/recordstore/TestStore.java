package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.json.RecordCodec;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A store in memory that counts its calls and does to the next ones what a test orders. Versions count up and never repeat. */
final class TestStore implements RecordStore {

    /** What happens to one call. Applies to writes unless the name says read. */
    enum Fault {
        NONE,
        /** Never arrives; the caller learns nothing. */
        DROP_REQUEST,
        /** Is applied; the caller learns nothing. */
        DROP_ANSWER,
        /** Is applied twice; the caller gets the second answer. */
        DUPLICATE,
        /** Arrives when {@link #deliverHeld} is called; the caller learns nothing. */
        HOLD,
        /** Surely changes nothing. */
        UNAVAILABLE,
        /** Is applied, and the driver throws something that the contract does not name. */
        APPLIED_BUT_CRASHES
    }

    /** What is stored: perhaps no record at all. */
    @SuppressWarnings("ArrayRecordComponent")
    record Entry(byte[] bytes, Version version) {}

    private final Map<String, Entry> records = new TreeMap<>();
    private final Deque<Fault> writeFaults = new ArrayDeque<>();
    private final Deque<Supplier<RuntimeException>> readFaults = new ArrayDeque<>();
    private final List<Runnable> held = new ArrayList<>();
    private Runnable beforeNextWrite = () -> {};
    private Runnable duringEachCall = () -> {};
    /** What happens between the decision to delete a record and its deletion. */
    Runnable beforeNextDelete = () -> {};

    private boolean tells;
    private long lastVersion;
    Optional<Duration> legacyTtl = Optional.empty();

    /** How old each record is said to be. */
    Duration age = Duration.ZERO;

    /** Which life of the back end answers now. */
    Life life = Life.ENDLESS;

    /** The keys that a cluster keeps on other servers. */
    final Map<String, Life> elsewhere = new HashMap<>();

    Origin origin = Origin.withoutGracePeriod("");

    /** What happens while the answer to a read is on its way. */
    Runnable afterNextRead = () -> {};

    /** Keys that nobody can reach. */
    Predicate<String> isSilent = key -> false;

    boolean canCreate;

    int reads;
    int writes;
    int closes;

    /** How many keys were read together, each time. */
    final List<Integer> pages = new ArrayList<>();

    @Override
    public synchronized Optional<Stored> read(String key, Duration timeout) {
        reads++;
        duringEachCall.run();
        requireReachable(key);
        Supplier<RuntimeException> fault = readFaults.poll();
        if (fault != null && fault.get() != null) {
            throw fault.get();
        }
        Optional<Stored> found = Optional.ofNullable(records.get(key)).map(entry -> decoded(key, entry));
        Runnable after = afterNextRead;
        afterNextRead = () -> {};
        after.run();
        return found;
    }

    Stored decoded(String key, Entry entry) {
        return new Stored(RecordCodec.decode(key, entry.bytes(), legacyTtl), entry.version(), age);
    }

    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers)
            throws InterruptedException {
        pages.add(keys.size());
        RecordStore.super.readAll(keys, timeout, answers);
    }

    @Override
    public synchronized Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
        Optional<Version> version = write(key, expected, RecordCodec.encode(record));
        return new Written(
                version, tells && version.isEmpty() ? stored(key).map(entry -> decoded(key, entry)) : Optional.empty());
    }

    @Override
    public boolean canCreate(String key) {
        return canCreate;
    }

    @Override
    public synchronized Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) {
        Optional<Entry> guard = stored(LeaseAdmin.CLEANUP);
        if (stored(key).isPresent() || guard.map(Entry::version).equals(Optional.of(cleanup))) {
            return compareAndSet(key, Version.ABSENT, record, timeout);
        }
        writes++;
        return new Written(
                Optional.empty(), guard.filter(any -> tells).map(entry -> decoded(LeaseAdmin.CLEANUP, entry)));
    }

    private void requireReachable(String key) {
        if (isSilent.test(key)) {
            throw new LeaseUnavailableException("'" + key + "' cannot be reached");
        }
    }

    private Optional<Version> write(String key, Version expected, byte[] bytes) {
        writes++;
        duringEachCall.run();
        requireReachable(key);
        Runnable before = beforeNextWrite;
        beforeNextWrite = () -> {};
        before.run();
        switch (Optional.ofNullable(writeFaults.poll()).orElse(Fault.NONE)) {
            case DROP_REQUEST -> throw new LeaseOutcomeUnknownException("request dropped");
            case DROP_ANSWER -> {
                apply(key, expected, bytes);
                throw new LeaseOutcomeUnknownException("answer dropped");
            }
            case HOLD -> {
                held.add(() -> apply(key, expected, bytes));
                throw new LeaseOutcomeUnknownException("request held");
            }
            case DUPLICATE -> {
                apply(key, expected, bytes);
                return apply(key, expected, bytes);
            }
            case UNAVAILABLE -> throw new LeaseUnavailableException("refused connection");
            case APPLIED_BUT_CRASHES -> {
                apply(key, expected, bytes);
                throw new IllegalStateException("driver crashed");
            }
            default -> {
                return apply(key, expected, bytes);
            }
        }
    }

    /** From now on a refusal tells what it met. */
    void tellsWhatItMet() {
        tells = true;
    }

    private Optional<Version> apply(String key, Version expected, byte[] bytes) {
        Version current =
                Optional.ofNullable(records.get(key)).map(Entry::version).orElse(Version.ABSENT);
        return current.equals(expected) ? Optional.of(put(key, bytes)) : Optional.empty();
    }

    synchronized Version put(String key, byte[] bytes) {
        Version version = Version.of(++lastVersion);
        records.put(key, new Entry(bytes.clone(), version));
        return version;
    }

    @Override
    public synchronized boolean delete(String key, Version expected, Duration timeout) {
        beforeNextDelete.run();
        return Optional.ofNullable(records.get(key)).map(Entry::version).equals(Optional.of(expected))
                && records.remove(key) != null;
    }

    @Override
    public synchronized List<String> keys(String prefix, Duration timeout) {
        return records.keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .sorted(java.util.Comparator.reverseOrder())
                .toList();
    }

    @Override
    public Optional<Origin> origin(String key, Life asked, Duration timeout) {
        return asked.id().equals("unknown") ? Optional.empty() : Optional.of(origin);
    }

    @Override
    public Life life(String key) {
        return elsewhere.getOrDefault(key, life);
    }

    @Override
    public synchronized void close() {
        closes++;
    }

    void nextWrites(Fault... faults) {
        writeFaults.addAll(List.of(faults));
    }

    void nextRead(Supplier<RuntimeException> fault) {
        readFaults.add(fault);
    }

    void beforeNextWrite(Runnable action) {
        beforeNextWrite = action;
    }

    void duringEachCall(Runnable action) {
        duringEachCall = action;
    }

    void deliverHeld() {
        List<Runnable> late = List.copyOf(held);
        held.clear();
        late.forEach(Runnable::run);
    }

    synchronized Optional<Entry> stored(String key) {
        return Optional.ofNullable(records.get(key));
    }

    /** The calls since the last time, as text: {@code 1 read, 2 writes}. */
    String callsSinceLast() {
        String calls = reads + " reads, " + writes + " writes";
        reads = 0;
        writes = 0;
        return calls;
    }
}
