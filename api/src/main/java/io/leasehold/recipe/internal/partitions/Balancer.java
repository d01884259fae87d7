package io.leasehold.recipe.internal.partitions;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.RecipeAttributes;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.recipe.internal.slots.SlotAllocator;
import io.leasehold.recipe.internal.slots.SlotSearch;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Brings the partitions of one worker to its share, round by round. Used by one thread at a time. */
public final class Balancer {

    private static final int ROUNDS_PER_TTL = 8;
    private static final int FIRST_READ = 8;
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(50);

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final int count;
    private final Workers workers;
    private final Assignments assignments;
    private final CircuitBreaker breaker;
    private final SlotAllocator slots;

    /** A search that a round has not finished goes on in the next one, so a partition that always fails hides no other. */
    private @Nullable SlotSearch search;

    /** Since the share has grown or a partition was found: while others give partitions up, it pays to look often. */
    private Optional<Deadline> sinceProgress = Optional.empty();

    private boolean hasSettled;

    public Balancer(LeaseClient client, DerivedKeys keys, int count, Workers workers, Assignments assignments) {
        this.client = client;
        this.keys = keys;
        this.count = count;
        this.workers = workers;
        this.assignments = assignments;
        this.breaker = new CircuitBreaker(client, keys.spec());
        this.slots = new SlotAllocator(client, keys, Part.PARTITION);
    }

    public Duration period() {
        return keys.spec().ttl().dividedBy(ROUNDS_PER_TTL);
    }

    /** Returns the pause until the next round. */
    public Duration round() throws InterruptedException {
        breaker.record(assignments.takeFailures(), assignments.size());
        workers.limitTo(assignments.isStuck() ? OptionalInt.of(assignments.size()) : breaker.limit(assignments.size()));
        int formerShare = workers.share();
        boolean hasChanged = workers.update();
        for (int excess = assignments.size() - workers.share();
                excess > 0 && assignments.size() > workers.share();
                excess--) {
            assignments.revokeNewest();
            workers.keepSeat();
        }
        boolean isFirst = !hasSettled;
        hasSettled = true;
        if (isFirst && hasChanged) { // workers that start together would take what they have to give up a moment later
            return period();
        } else if (workers.share() > formerShare) {
            noteProgress();
        }
        try {
            return takeShare();
        } catch (LeaseFencedException e) {
            breaker.fenced(e, assignments.size());
            throw e;
        }
    }

    private Duration takeShare() throws InterruptedException {
        SlotSearch open = search != null ? search : newSearch();
        search = null;
        Deadline round = Deadline.ofWait(period(), client.clock());
        while (wantsMore() && !open.isDone() && !round.isOver()) {
            Optional<Lease> granted = open.take(round, 0, this::tryPartition);
            if (granted.isPresent()) {
                noteProgress();
                assignments.assign(SlotAllocator.numberOf(granted.get().key()), keys.begin(granted.get()));
                workers.keepSeat();
            }
        }
        search = assignments.size() < workers.share() && !open.isDone() ? open : null;
        if (!wantsMore()) {
            return period();
        } else if (search != null) {
            return Duration.ZERO;
        }
        return sinceProgress
                .map(since -> Durations.min(
                        period(), Durations.max(SHORTEST_PAUSE, since.elapsed().dividedBy(2))))
                .orElseGet(this::period);
    }

    private SlotSearch newSearch() {
        return new SlotSearch(slots, slots.inAnyOrder(count), FIRST_READ, partition -> 0);
    }

    private void noteProgress() {
        sinceProgress = Optional.of(Waits.unlimited(client));
    }

    /** Work that has ended by itself gets a pause. */
    private boolean wantsMore() {
        return assignments.size() < workers.share()
                && assignments.takesMore()
                && workers.hasSeat()
                && !client.isClosed();
    }

    private Optional<Lease> tryPartition(int partition) throws InterruptedException {
        return assignments.isBusy(partition)
                ? Optional.empty()
                : client.tryAcquire(keys.forWork(
                        Part.PARTITION, partition, Map.of(RecipeAttributes.COUNT, Integer.toString(count))));
    }
}
