package io.leasehold.recipe.internal.partitions;

import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the share of a worker whose work keeps failing. Used by one thread at a time.
 *
 * <p>Among many partitions, some error is always recent. So the breaker does not count errors. It follows a <em>streak</em>: work fails soon after its start,
 * and so does the work that the worker starts in its place. Three quick failures in a streak open the breaker, and so do six slow ones. The worker then takes
 * no further partition.
 *
 * <p>After a pause, the breaker is half open: the worker tries one more partition. After a ttl without a failure, it closes. Each trial interrupts a partition
 * of a healthy worker, so the pause grows if the trouble lasts.
 */
final class CircuitBreaker {

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    private static final int STREAK_TO_OPEN = 6;

    /** A failure within this part of the ttl counts twice. */
    private static final int QUICK_PART_OF_TTL = 4;

    /** Work that lasts so long ends a streak. By default that is longer than the 30 s for which many drivers wait. */
    private static final int TTLS_OF_HEALTHY_WORK = 3;

    /** For so long the pause stays at one ttl, so that a worker is soon back after a short outage. Then each trial doubles it. */
    private static final int TTLS_OF_SHORT_TROUBLE = 10;

    private static final int MAX_PAUSE_TTLS = 32;

    private final LeaseClient client;
    private final LeaseSpec spec;
    private boolean isOpen;
    private int ownedAtFailure;

    /** The pause, and then the ttl of the trial. */
    private Deadline coolDown;

    private Deadline sinceTroubleBegan;

    /** The term that the spec named when it was refused. The breaker stays open until it names another one. */
    private Optional<Long> oldTerm = Optional.empty();

    CircuitBreaker(LeaseClient client, LeaseSpec spec) {
        this.client = client;
        this.spec = spec;
        this.coolDown = new Deadline(Duration.ZERO, client.clock());
        this.sinceTroubleBegan = Waits.unlimited(client);
    }

    /** What becomes of a streak when its work fails after that time. */
    static int streakAfterFailure(int streak, Duration worked, Duration ttl) {
        if (worked.compareTo(ttl.multipliedBy(TTLS_OF_HEALTHY_WORK)) > 0) {
            return 0;
        }
        boolean isQuick = worked.compareTo(ttl.dividedBy(QUICK_PART_OF_TTL)) <= 0;
        return Math.min(STREAK_TO_OPEN, streak + (isQuick ? 2 : 1));
    }

    /** For each round, with the longest streak of the work that has failed in it. */
    void record(int streak, int owned) {
        if (streak >= (isOpen ? 1 : STREAK_TO_OPEN)) {
            open(owned, "its work keeps failing");
        }
    }

    /** For a partition that was refused because of the term. */
    void fenced(LeaseFencedException refusal, int owned) {
        oldTerm = spec.followsLowestTerm() ? Optional.empty() : Optional.of(refusal.attemptedTerm());
        open(owned, "its term is " + refusal.attemptedTerm() + ", and that of a partition is " + refusal.currentTerm());
    }

    private void open(int owned, String reason) {
        if (!isOpen) {
            LOG.warn("the worker of '{}' leaves its share to the others for now: {}", spec.key(), reason);
        }
        Duration closedFor = coolDown.elapsed().minus(coolDown.timeout());
        if (closedFor.compareTo(ttls(TTLS_OF_HEALTHY_WORK)) > 0) {
            sinceTroubleBegan = Waits.unlimited(client);
        }
        Duration grown = sinceTroubleBegan.elapsed().minus(ttls(TTLS_OF_SHORT_TROUBLE));
        isOpen = true;
        ownedAtFailure = owned;
        pause(Durations.max(spec.ttl(), Durations.min(grown, ttls(MAX_PAUSE_TTLS))));
    }

    private void pause(Duration length) {
        coolDown = new Deadline(length.plus(spec.ttl()), client.clock());
    }

    /** The most partitions that the worker takes now, which is never less than it has. Empty if it takes its whole share. */
    OptionalInt limit(int owned) {
        if (oldTerm.map(term -> term != spec.term().getAsLong()).orElseGet(coolDown::isOver)) {
            isOpen = false;
            oldTerm = Optional.empty();
        }
        if (!isOpen) {
            return OptionalInt.empty();
        }
        if (owned > ownedAtFailure && coolDown.left().compareTo(ttls(2)) > 0) {
            pause(spec.ttl()); // it got work that no other worker would take, which is as good as a trial
        }
        boolean isHalfOpen = oldTerm.isEmpty() && coolDown.left().compareTo(spec.ttl()) <= 0;
        return OptionalInt.of(Math.max(owned, ownedAtFailure + (isHalfOpen ? 1 : 0)));
    }

    private Duration ttls(int count) {
        return spec.ttl().multipliedBy(count);
    }
}
