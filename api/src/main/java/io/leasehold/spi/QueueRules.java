package io.leasehold.spi;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** Decides who has a place in the queue of a record. A place never decides who may hold the key, only who is next. */
final class QueueRules {

    /** What the queue may take of the 8 KiB of a record: about 35 waiters. Others wait without a place. */
    private static final int QUEUE_BYTES = 5_000;

    /** A newcomer gets a place while the queue is no longer than this, which makes about 24 places. */
    private static final int NEWCOMER_BYTES = 3_400;

    /** One more place opens to a waiter when it has missed so many turns, and another each time that they double. */
    private static final int FIRST_MISSED_TURNS = 8;

    private static final int PLACE_BYTES = 150;

    private QueueRules() {}

    /** Puts an attempt at the end of the queue, if it may have a place. */
    static LeaseRecord withWaiter(LeaseRecord record, AcquireRequest request, Duration remaining) {
        Waiter waiter = new Waiter(
                request.leaseId(), request.holder(), request.ttl(), Optional.empty(), "", request.attributes());
        int bytes = record.queue().stream().mapToInt(QueueRules::size).sum();
        boolean hasRoom = bytes <= room(request.patience()) && bytes + size(waiter) <= QUEUE_BYTES;
        if (!hasRoom
                || !staysForTurn(record, request.patience(), remaining)
                || record.placeOf(request.leaseId()).isPresent()) {
            return record;
        }
        List<Waiter> queue = new ArrayList<>(record.queue());
        queue.add(waiter);
        return record.toBuilder().queue(queue).mailbox("").build();
    }

    /** The last places are for those who have waited longest. Otherwise each releaser would take the place that its release has freed. */
    private static int room(Patience patience) {
        int doublings = Long.SIZE - Long.numberOfLeadingZeros(patience.missedTurns() / FIRST_MISSED_TURNS);
        return NEWCOMER_BYTES + doublings * PLACE_BYTES;
    }

    /** The reverse of {@link #room}. */
    static long missedTurnsForPlace(LeaseRecord record) {
        int bytes = record.queue().stream().mapToInt(QueueRules::size).sum();
        return bytes <= NEWCOMER_BYTES
                ? 0
                : (long) FIRST_MISSED_TURNS << Math.min(20, (bytes - NEWCOMER_BYTES - 1) / PLACE_BYTES);
    }

    /**
     * Joining and leaving are writes, which get in the way of the holder's. So a place is only for a caller who can expect to stay for its turn. While a
     * heartbeat is overdue, the holder needs a quiet record, and only a caller who outlasts the lease may join.
     */
    private static boolean staysForTurn(LeaseRecord record, Patience patience, Duration remaining) {
        boolean isOverdue = remaining.multipliedBy(4).compareTo(record.lasts().multipliedBy(3)) < 0;
        return record.queue().size() < patience.turns()
                && !(isOverdue && patience.left().compareTo(remaining) < 0);
    }

    /**
     * Who stays in the queue when an attempt is granted the key by its own request. Those in front of it could have taken the key before, and did not:
     * they are gone. If a waiter has missed its turn, that also holds for all whom an attempt without a place comes after.
     */
    static List<Waiter> behind(LeaseRecord record, AcquireRequest request, boolean hasExpired) {
        OptionalInt place = record.placeOf(request.leaseId());
        boolean turnWasMissed = hasExpired && !record.claim().isZero();
        if (request.term() > record.term() || (place.isEmpty() && turnWasMissed)) {
            return List.of();
        }
        // a minimum hold ends by several clocks, and the fastest need not be in front
        if (hasExpired && LeaseRules.isMinimumHold(record)) {
            return record.queue().stream()
                    .filter(waiter -> !waiter.leaseId().equals(request.leaseId()))
                    .toList();
        }
        return record.queue().subList(place.orElse(-1) + 1, record.queue().size());
    }

    /** If many have joined beside the record at the same time, the last of them lose their places here. They notice it when they poll. */
    static LeaseRecord withShortQueue(LeaseRecord record) {
        int bytes = 0;
        for (int i = 0; i < record.queue().size(); i++) {
            bytes += size(record.queue().get(i));
            if (bytes > QUEUE_BYTES) {
                return record.toBuilder().queue(record.queue().subList(0, i)).build();
            }
        }
        return record;
    }

    /** About what a waiter takes in the record, with room for its process and mailbox. */
    private static int size(Waiter waiter) {
        int bytes = 120 + jsonBytes(waiter.holder().text());
        for (Map.Entry<String, String> attribute : waiter.attributes().entrySet()) {
            bytes += jsonBytes(attribute.getKey()) + jsonBytes(attribute.getValue()) + 6;
        }
        return bytes;
    }

    private static int jsonBytes(String text) {
        int bytes = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || Character.isSurrogate(c)) {
                bytes += 6; // as an escape with four digits
            } else if (c > '~') {
                bytes += 3;
            } else {
                bytes += c == '"' || c == '\\' ? 2 : 1;
            }
        }
        return bytes;
    }
}
