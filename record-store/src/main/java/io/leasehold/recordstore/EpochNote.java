package io.leasehold.recordstore;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Origin;
import io.leasehold.recordstore.RecordStore.Origin.Loss;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.spi.Deadline;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Reads and writes the record in which clients tell each other until when a server may have lost grants. A new client cannot tell a restart from a first
 * start, and Redis and MySQL do not say when they took over. Used by one thread, once.
 */
@NullMarked
final class EpochNote {

    /** In place of a time. */
    static final long NOTHING_LOST = 0;

    /** No cleanup deletes a record with this generation, and no list shows a key of sessions. */
    private static final long GENERATION = Long.MAX_VALUE / 2;

    private static final String EPOCH = "epoch";
    private static final String TIMELINE = "timeline";
    private static final String LOST_UNTIL = "lostUntilMicros";

    /** In a cluster, each server has the note with the smallest number that falls on it. */
    private static final int MAX_NUMBER = 10_000;

    private final RecordStore store;
    private final IdempotentRetries retries;
    private final Life life;
    private final Deadline deadline;
    private boolean isDue;

    EpochNote(RecordStore store, IdempotentRetries retries, Life life, Deadline deadline) {
        this.store = store;
        this.retries = retries;
        this.life = life;
        this.deadline = deadline;
    }

    /** Combines the origin with the note, and writes the note if this client is the first to know. Empty if the epoch is over. */
    Optional<Long> lostUntil(Origin origin) throws Exception {
        for (Optional<Stored> told = origin.note(); ; told = Optional.empty()) {
            Optional<String> found = keyOnServer();
            if (found.isEmpty()) {
                return Optional.empty();
            }
            String key = found.get();
            Optional<Stored> note = told.isPresent() ? told : read(key);
            if (!store.life(key).name().equals(life.name())) {
                return Optional.empty();
            }
            Map<String, String> noted =
                    note.map(stored -> stored.record().attributes()).orElse(Map.of());
            boolean isOfThisEpoch = life.name().equals(noted.get(EPOCH));
            // a note of a former epoch counts too, so that a second restart does not end the grace period
            long byBoth = isOfThisEpoch ? timeIn(key, noted) : Math.min(origin.began(), timeIn(key, noted));
            boolean isNewTimeline =
                    !origin.timeline().isEmpty() && !origin.timeline().equals(noted.get(TIMELINE));
            isDue = isNewTimeline || (origin.loss() != Loss.UNKNOWN && !isOfThisEpoch);
            if (!isDue) {
                return Optional.of(byBoth);
            }
            if (write(key, note.map(Stored::version).orElse(Version.ABSENT), origin)) {
                return Optional.of(origin.began());
            }
        }
    }

    /** Whether the last note that was read adds nothing to the origin, and so was to be replaced. */
    boolean isDue() {
        return isDue;
    }

    /** Whether a client has noted this epoch. Only reads. */
    boolean isWritten() throws Exception {
        Optional<String> key = keyOnServer();
        return key.isPresent()
                && read(key.get())
                        .filter(note ->
                                life.name().equals(note.record().attributes().get(EPOCH)))
                        .isPresent();
    }

    private Optional<String> keyOnServer() {
        return IntStream.range(0, MAX_NUMBER)
                .mapToObj(EpochNote::keyOf)
                .filter(key -> store.life(key).id().equals(life.id()))
                .findFirst();
    }

    private Optional<Stored> read(String key) throws Exception {
        return retries.send(deadline.required("the read of " + key), left -> store.read(key, left));
    }

    private static String keyOf(int number) {
        return LeaseAdmin.SESSIONS + "life-" + number;
    }

    private static long timeIn(String key, Map<String, String> noted) {
        String time = noted.getOrDefault(LOST_UNTIL, Long.toString(NOTHING_LOST));
        if (!time.matches("[0-9]{1,18}")) {
            throw new InvalidLeaseRecordException(key, "attribute " + LOST_UNTIL, time, "a time in microseconds");
        }
        return Long.parseLong(time);
    }

    private boolean write(String key, Version expected, Origin origin) throws Exception {
        LeaseRecord note = life.sign(new LeaseRecord.Builder(key)
                .generation(GENERATION)
                .attributes(Map.of(
                        EPOCH, life.name(), TIMELINE, origin.timeline(), LOST_UNTIL, Long.toString(origin.began())))
                .build());
        return retries.send(
                        deadline.required("the write of " + key),
                        left -> store.compareAndSet(key, expected, note, left))
                .version()
                .isPresent();
    }
}
