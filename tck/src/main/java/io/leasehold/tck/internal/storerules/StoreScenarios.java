package io.leasehold.tck.internal.storerules;

import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.TestRecords;
import io.leasehold.tck.internal.faults.Ending;
import io.leasehold.tck.internal.faults.Meeting;
import io.leasehold.tck.internal.faults.Wire;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.RuleContext;
import io.leasehold.tck.internal.harness.Unchecked;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Checks what happens when a call of one store overlaps the work of another one. Each method plays its scenario for each kind of call. */
public final class StoreScenarios {

    private static final Duration TIMEOUT = KitStore.TIMEOUT;

    private final StoreCalls calls;
    private final KitStore rival;
    private final Consumer<Consumer<Meeting>> play;

    private StoreScenarios(RuleContext context, Consumer<Consumer<Meeting>> play) {
        this.calls = new StoreCalls(context);
        this.rival = context.store();
        this.play = play;
    }

    public static StoreScenarios raced(RuleContext context) {
        return new StoreScenarios(context, scenario -> Meeting.raced(context, scenario));
    }

    public static StoreScenarios forced(RuleContext context) {
        Wire wire = Wire.ofStores(context);
        return new StoreScenarios(context, scenario -> Meeting.forced(wire, scenario));
    }

    public void twoWrites() {
        calls.writes()
                .forEach((name, next) -> play.accept(meeting -> {
                    StoreCalls.Prepared write = Unchecked.call(next);
                    Meeting.Both<Written, Boolean> both =
                            meeting.of(write::send, () -> rival.isApplied(write.expected(), ofRival(write.key())));
                    if (both.rival().isAnswer(isApplied -> isApplied)) {
                        Duty.ATOMIC_WRITE.require(
                                !both.call().isAnswer(answer -> answer.version().isPresent())
                                        && hasRivalsRecord(write.key()),
                                name
                                        + " and another client's write were both applied, although they expect the same version");
                    }
                }));
    }

    public void aWriteAndTheNextOne() {
        calls.writes()
                .forEach((name, next) -> play.accept(meeting -> {
                    StoreCalls.Prepared write = Unchecked.call(next);
                    Meeting.Both<Written, Optional<Version>> both = meeting.of(write::send, () -> replace(write));
                    both.rival()
                            .answer()
                            .flatMap(seen -> seen)
                            .ifPresent(made -> both.call().answer().ifPresent(answer -> {
                                Duty.TRUE_REFUSAL.require(
                                        answer.version().isPresent(),
                                        name + " was refused, but another client has read its record");
                                Duty.OWN_VERSION.require(
                                        answer.version().equals(Optional.of(made)),
                                        name + " made version " + made.text() + ", but returned "
                                                + answer.version().orElseThrow().text());
                            }));
                }));
    }

    /** Returns the version of the write, if the rival has found it and could replace it. */
    private Optional<Version> replace(StoreCalls.Prepared write) {
        Optional<Stored> found = rival.read(write.key());
        boolean isReplaced =
                write.isShownBy(found) && rival.isApplied(found.orElseThrow().version(), ofRival(write.key()));
        return isReplaced ? found.map(Stored::version) : Optional.empty();
    }

    public void aReadAndAWrite() {
        RecordStore store = calls.store().unchecked();
        Map<String, StoreCalls.Read> reads = calls.reads();
        if (calls.store().overrides("peek")) {
            reads.put("peek", store::peek);
        }
        reads.put(
                "a refused write",
                (key, timeout) -> store.compareAndSet(key, Version.ABSENT, TestRecords.record(key, "refused"), timeout)
                        .current());
        reads.forEach((name, read) -> play.accept(meeting -> {
            String key = calls.newKey();
            Version old = writeFirst(key);
            meeting.of(() -> read.of(key, TIMEOUT), () -> rival.isApplied(old, ofRival(key)))
                    .call()
                    .answer()
                    .flatMap(found -> found)
                    .filter(found -> !found.version().equals(Version.ABSENT))
                    .ifPresent(found -> Duty.ATOMIC_READ.require(
                            found.version().equals(old) != found.record().equals(ofRival(key)),
                            name + " returned the record of one write with the version of another"));
        }));
    }

    public void twoReadsAroundAWrite() {
        calls.reads()
                .forEach((name, read) -> play.accept(meeting -> {
                    String key = calls.newKey();
                    Version old = writeFirst(key);
                    meeting.readAgainAfter(() -> read.of(key, TIMEOUT), () -> rival.write(old, ofRival(key)))
                            .ifPresent(
                                    found -> Duty.FRESH_READ.require(
                                            found.map(Stored::record).equals(Optional.of(ofRival(key))),
                                            name
                                                    + " returned a replaced record while an earlier read of the key was under way"));
                }));
    }

    public void aDeletionAndAWrite() {
        calls.deletions()
                .forEach((name, deletion) -> play.accept(meeting -> {
                    String key = calls.newKey();
                    Version old = writeFirst(key);
                    Meeting.Both<Boolean, Boolean> both =
                            meeting.of(() -> deletion.of(key, old, TIMEOUT), () -> rival.isApplied(old, ofRival(key)));
                    requireOneWinner(name, key, both.call(), both.rival());
                }));
    }

    public void aWriteAndADeletion() {
        calls.deletions()
                .forEach((name, deletion) -> play.accept(meeting -> {
                    String key = calls.newKey();
                    Version old = writeFirst(key);
                    Meeting.Both<Boolean, Boolean> both =
                            meeting.of(() -> rival.isApplied(old, ofRival(key)), () -> deletion.of(key, old, TIMEOUT));
                    requireOneWinner(name, key, both.rival(), both.call());
                }));
    }

    private void requireOneWinner(String name, String key, Ending<Boolean> deletion, Ending<Boolean> write) {
        if (write.isAnswer(isApplied -> isApplied)) {
            Duty.ATOMIC_DELETE.require(
                    hasRivalsRecord(key), name + " has removed a write that had replaced the version which it expects");
            Duty.ATOMIC_DELETE.require(
                    !deletion.isAnswer(isDeleted -> isDeleted),
                    name + " and a write have both succeeded, although they expect the same version");
        }
    }

    private Version writeFirst(String key) {
        return rival.write(Version.ABSENT, TestRecords.record(key, "first"));
    }

    private boolean hasRivalsRecord(String key) {
        return rival.read(key).map(Stored::record).equals(Optional.of(ofRival(key)));
    }

    private static LeaseRecord ofRival(String key) {
        return TestRecords.record(key, "rival");
    }
}
