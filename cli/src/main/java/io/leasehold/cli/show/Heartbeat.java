package io.leasehold.cli.show;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * What polls have shown of the last heartbeat of a lease. The times are those of this host's monotonic clock.
 *
 * @param seenNanos the first poll that showed it
 * @param beforeNanos the poll before that one: it arrived later
 * @param sentNanos when it was sent by its holder's wall clock, as far as those two polls agree
 * @param countedNanos when the last heartbeat was sent that arrived while its holder considered the lease valid. A store that has hung also applies a
 *     later one
 */
@NullMarked
record Heartbeat(long seenNanos, long beforeNanos, long sentNanos, long countedNanos) {

    private static final int PER_TTL = 5;

    /** The heartbeat of a lease that a poll at {@code now} and {@code nanos} is the first to show. */
    static Heartbeat first(LeaseRecord record, long beforeNanos, Instant now, long nanos) {
        Duration age = Duration.between(record.expiresAt().minus(record.lasts()), now);
        Duration longest = Duration.ofNanos(nanos - beforeNanos);
        long sent = age.isNegative() ? nanos : age.compareTo(longest) > 0 ? beforeNanos : nanos - age.toNanos();
        return new Heartbeat(nanos, beforeNanos, sent, sent);
    }

    /** Whether the second record of a lease has a later heartbeat. A session's heartbeat moves only the expiry. */
    static boolean isBetween(LeaseRecord old, LeaseRecord record) {
        return record.beat() != old.beat() || record.expiresAt().isAfter(old.expiresAt());
    }

    /** How long a holder with the default margin considers its lease valid after a heartbeat. The record does not store the margin. */
    static long validityNanos(LeaseRecord record) {
        return (long) (record.ttl().toNanos() * (1 - LeaseSpec.DEFAULT_MARGIN));
    }

    /** The heartbeat that has followed this one, between a poll that showed {@code old} at {@code readNanos} and one that shows {@code record}. */
    Heartbeat next(LeaseRecord old, long readNanos, LeaseRecord record, Instant now, long nanos) {
        long sent = first(record, readNanos, now, nanos).sentNanos();
        // a holder sends a heartbeat only while its lease is valid, so the one before it has counted
        long previous = record.beat() == old.beat() + 1
                ? sentNanos
                : sentNanos + Math.max(0, sent - sentNanos - record.ttl().toNanos() / PER_TTL);
        return new Heartbeat(nanos, readNanos, sent, mayHaveLapsedBy(old, nanos) ? previous : sent);
    }

    /** Whether the holder may have been without a confirmed heartbeat for its whole validity by then. */
    boolean mayHaveLapsedBy(LeaseRecord record, long nanos) {
        return nanos - countedNanos >= validityNanos(record);
    }
}
