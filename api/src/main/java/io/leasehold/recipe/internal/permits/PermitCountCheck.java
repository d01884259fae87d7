package io.leasehold.recipe.internal.permits;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.ConclusiveRead;
import io.leasehold.internal.SuspectedDeadHolder;
import io.leasehold.recipe.CountMismatchException;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.slots.BatchReader;
import io.leasehold.recipe.internal.slots.CountConflicts;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.recipe.internal.slots.SlotAllocator;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Makes sure for one call that nobody holds a permit who counts on another number. The record of the queue's key notes the number that was checked last,
 * so that the permits are only read when it differs. Used by one thread at a time.
 */
public final class PermitCountCheck {

    /** So many permits are read if no number is noted. A short-lived name with more keeps the record of its queue. */
    public static final int ALWAYS_READ = 8;

    /** Of more permits than these, a caller finds a holder with another number only by the note, or when it meets one. */
    private static final int MOST_READ_WITHOUT_NOTE = 64;

    /** The attribute of a holder of the queue's key who waits for no permit. */
    static final String NOTING = "leasehold.noting";

    private final SlotAllocator slots;
    private final DerivedKeys keys;
    private final PermitCount count;
    private final Deadline wait;
    private final CountConflicts conflicts;
    private boolean isInDoubt;

    PermitCountCheck(SlotAllocator slots, DerivedKeys keys, PermitCount count, Deadline wait) {
        this.slots = slots;
        this.keys = keys;
        this.count = count;
        this.wait = wait;
        this.conflicts = new CountConflicts(slots.client, keys, count.own());
    }

    /**
     * Reads the permits if the note calls for that.
     *
     * @return the pause until the next call of this method, if it is open whether a holder with another number lives
     * @throws CountMismatchException if it does, or if the time is over and nothing says that it is dead
     */
    Optional<Duration> run(LeaseRecord queue) throws InterruptedException {
        Optional<PermitCount> noted = PermitCount.in(queue);
        if (!isInDoubt && noted.filter(this::needsNoCheck).isPresent()) {
            return Optional.empty();
        }
        int unnoted = Math.min(Math.max(count.larger(), ALWAYS_READ), MOST_READ_WITHOUT_NOTE);
        int reach = noted.map(other -> Math.max(other.larger(), count.larger()))
                .orElse(isInDoubt ? Math.max(unnoted, count.larger()) : unnoted);
        ConclusiveRead read = new ConclusiveRead(slots.client, keys.spec());
        Collection<LeaseRecord> permits = new BatchReader(slots.client, slots::key, IntStream.range(0, reach))
                .readAll()
                .values();
        read.check(permits.stream().map(LeaseRecord::key).toList());
        Optional<Duration> pause = check(permits);
        boolean isNoteKept = !keys.spec().isShortLived() || count.larger() > ALWAYS_READ;
        if (pause.isEmpty() && !queue.namesLease() && (noted.isPresent() || isNoteKept)) {
            note();
        }
        return pause;
    }

    private boolean needsNoCheck(PermitCount noted) {
        return noted.equals(count) || (count.isChanging() && count.accepts(noted));
    }

    /** As {@link #run}, for permits that were read for another reason. */
    Optional<Duration> check(Collection<LeaseRecord> permits) throws InterruptedException {
        Optional<LeaseRecord> conflicting = conflicts.findUnproven(
                permits.stream().filter(count::conflictsWith).toList());
        isInDoubt = conflicting.isPresent();
        return conflicting.map(this::pauseFor);
    }

    private Duration pauseFor(LeaseRecord other) {
        Duration pause = CountConflicts.pauseFor(other);
        if (!wait.isOver()) {
            keys.spec().onHeldByOther().accept(other);
            return Durations.min(pause, wait.left());
        } else if (!conflicts.isSilent(other)) {
            throw conflicts.mismatch(other);
        } else if (!keys.spec().waitsOutDeadHolder() && !stays(other)) {
            throw slots.detector.see(other).refusal(slots.client.clock());
        }
        return pause;
    }

    /** The stay has a limit, because a store that tells ages keeps the hold if this wall clock is wrong. */
    private boolean stays(LeaseRecord other) {
        Duration stayed = wait.elapsed().minus(wait.timeout());
        return SuspectedDeadHolder.of(other, keys.spec(), slots.client.clock())
                .filter(holder -> stayed.compareTo(holder.longestStay()) < 0)
                .isPresent();
    }

    private void note() throws InterruptedException {
        Map<String, String> attributes = new HashMap<>(count.attributes());
        attributes.put(NOTING, "");
        slots.client.tryAcquire(keys.forPassing(Part.QUEUE, 0, attributes)).ifPresent(Lease::close);
    }
}
