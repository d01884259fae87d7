package io.leasehold.recordstore;

import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.SeatKeys;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.spi.Deadline;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Writes back the records through which others find a recipe's seat above the fourth. A server can lose them whether it loses the seat or not, and a seat
 * that nobody finds must not be extended. Thread-safe.
 */
@NullMarked
final class SeatSizes {

    private final Protocol protocol;

    SeatSizes(Protocol protocol) {
        this.protocol = protocol;
    }

    /** Whether a cluster keeps one of these records on another server than the seat. The seat's own heartbeats do not tell when that one fails. */
    boolean areElsewhere(String key) {
        return SeatKeys.sizeKeysOf(key).stream()
                .anyMatch(size -> !protocol.store
                        .life(size)
                        .id()
                        .equals(protocol.store.life(key).id()));
    }

    /** Must follow the heartbeat's write, whose answer may be the first of a new epoch. Does nothing for other keys. */
    void restoreFor(LeaseRecord extended, Deadline deadline) throws InterruptedException {
        List<String> sizes = SeatKeys.sizeKeysOf(extended.key());
        try {
            if (!sizes.isEmpty() && (areElsewhere(extended.key()) || isInGracePeriod(extended, deadline))) {
                for (String size : sizes) {
                    LeaseRecord unused = protocol.publishTerm(size, extended.grantedTerm() + 1, deadline.left());
                }
            }
        } catch (LeaseUnavailableException e) {
            throw new LeaseOutcomeUnknownException(
                    "'" + extended.key() + "' was extended, but others may not find that seat: " + e.getMessage(), e);
        }
    }

    private boolean isInGracePeriod(LeaseRecord seat, Deadline deadline) throws InterruptedException {
        Life life = protocol.store.life(seat.key());
        return !protocol.grace.left(seat, life, seat.ttl(), deadline.left()).isZero();
    }
}
