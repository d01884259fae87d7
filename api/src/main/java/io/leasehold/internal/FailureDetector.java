package io.leasehold.internal;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Guesses from heartbeats whose holder is dead. Only a grant proves that; the guess chooses when one is worth a request. Thread-safe. */
public final class FailureDetector {

    /** A holder sends five heartbeats in a ttl, unless its spec says otherwise. */
    private static final int SILENT_PART_OF_TTL = 3;

    private final LeaseClock clock;
    private final Map<String, Observation> byKey = new ConcurrentHashMap<>();

    public FailureDetector(LeaseClock clock) {
        this.clock = clock;
    }

    /** Notes the record, and tells when its last heartbeat was first seen. */
    public Observation see(LeaseRecord record) {
        long now = clock.nanoTime();
        return byKey.merge(record.key(), new Observation(record, now), (old, unused) -> old.next(record, now));
    }

    /** Notes the record. True if it shows a grant or a heartbeat that came after the last read of its key. */
    public boolean showsLife(LeaseRecord record) {
        Observation before = byKey.get(record.key());
        see(record);
        return before != null && record.namesLease() && showsLife(before.record(), record);
    }

    /** Whether there was a heartbeat or a grant between two reads of a key. */
    public static boolean showsLife(LeaseRecord before, LeaseRecord now) {
        boolean isExtended = now.namesLease()
                && (now.beat() > before.beat() || now.expiresAt().isAfter(before.expiresAt()));
        return now.generation() > before.generation() || isExtended;
    }

    /** Whether the lease should have ended, if the holder's wall clock agrees with this one. */
    public static boolean isOverdue(LeaseRecord record, Instant now) {
        return !record.expiresAt().isAfter(now);
    }

    /** Whether the record is the rest of a minimum hold that should have ended. Nobody frees it if its process is gone. */
    public static boolean isFinishedHold(LeaseRecord record, Instant now) {
        return isMinimumHold(record) && isOverdue(record, now);
    }

    /** Whether the record is the rest of a minimum hold, which gets no heartbeats. */
    public static boolean isMinimumHold(LeaseRecord record) {
        return record.namesLease() && record.beat() == 0 && record.attributes().containsKey(LeaseSpec.MINIMUM_HOLD);
    }

    /** Notes the record. True if its holder has missed a heartbeat, by this process's watching or by the holder's own wall clock. */
    public boolean isSilent(LeaseRecord record) {
        Duration unchanged = Duration.ofNanos(clock.nanoTime() - see(record).nanos());
        return unchanged.compareTo(record.ttl().dividedBy(SILENT_PART_OF_TTL)) > 0
                || isOverdue(record, Instant.ofEpochMilli(clock.wallMillis()));
    }
}
