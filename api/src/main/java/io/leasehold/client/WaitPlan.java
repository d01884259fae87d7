package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Patience;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Tells a waiter that was refused when to poll next, and which records to watch until then. The waiter must notice its
 * turn and the death of the holder, but hundreds of waiters must not flood the store.
 *
 * <p>Suppose that a key is held with a ttl of 15 s, and that several clients wait for it:
 *
 * <ol>
 *   <li>A waiter far back in the record's queue is notified of its turn by its mailbox. It polls about four times per
 *       ttl, in case the holder has died or a notification is lost ({@link #inQueue}).
 *   <li>When it is the first, a release gives it a claim that lasts a quarter of the ttl. So it polls twice as often.
 *       Once it has waited for 80 ms, it also watches the holder's heartbeats ({@link #asFirst}).
 *   <li>If the queue is full, the waiter gets no place, and no mailbox notifies it. It polls for a place before those
 *       in the queue have had their turns. If the turns are slow, it also watches the key ({@link #withoutPlace}).
 *   <li>If its timeout seems too short for those in front, it gets no place either. It polls early to measure the
 *       turns, and asks again if they are short ({@link #untilPlace}).
 *   <li>If the store sends no notifications, each waiter polls after about half of the time that it expects to wait,
 *       and at least twice per claim ({@link #beforeTurn}).
 *   <li>If such a store allows more than a poll in 10 ms, and the turns are shorter than that, each waiter polls after half
 *       of the time until it expects to be the first. Only the first polls more often than every 10 ms ({@link #amongShortTurns}).
 * </ol>
 *
 * <p>Each pause gets up to a tenth of jitter, and ends at the latest when the holder's lease should expire.
 *
 * @param followedKeys the records that it watches besides its mailbox
 * @param isNotified whether it learns of its turn without a poll. If not, it polls once more when its timeout ends
 */
record WaitPlan(Duration untilNextPoll, List<String> followedKeys, boolean isNotified) {

    /** At least so often a caller polls whose turn is not next: it notices a dead holder within a quarter of its ttl. A provider may declare fewer. */
    private static final int POLLS_PER_TTL = 4;

    /** At least so often a caller polls whose turn may be next: it must see its turn while the claim lasts. */
    private static final int POLLS_PER_CLAIM = 2;

    private static final Duration SHORTEST_POLL = Duration.ofMillis(10);

    private static final Duration SHORTEST_POLL_OF_FIRST = Duration.ofMillis(1);

    /** If turns take longer, it costs little to be notified of each write. */
    private static final Duration SLOW_TURN = Duration.ofMillis(80);

    /** Behind so many, a caller without a place may be one of hundreds. Then only turns of {@link #SLOW_TURN_OF_CROWD} are slow. */
    private static final int LONG_QUEUE = 16;

    private static final Duration SLOW_TURN_OF_CROWD = Duration.ofSeconds(1);

    /** The crowd in front may be smaller than the queue suggests. Then the key is idle for so long at most. */
    private static final Duration LONGEST_POLL_OF_CROWD = Duration.ofSeconds(1);

    private static final int TURNS_TO_MEASURE = 4;

    private static final int TURNS_BETWEEN_GAPS = 32;

    /** On a faster store, the timer would cost more than the gap, and scheduling leaves gaps by itself. */
    private static final Duration SHORTEST_JOIN_FOR_GAP = Duration.ofNanos(500_000);

    /** Behind more waiters, a gap would make their turns so late that each needs a confirming write. */
    private static final int LONGEST_QUEUE_FOR_GAP = 4;

    /** {@code before} is the record that the try before this one has met, if there was one. */
    static WaitPlan after(
            HeldByOther held,
            @Nullable LeaseRecord before,
            PendingAcquire caller,
            RecentTurns recent,
            ProviderTraits traits,
            RandomGenerator random) {
        LeaseRecord record = held.record();
        OptionalInt place = caller.inFront(record);
        int inFront = place.orElse(record.queue().size());
        Duration ofClaim = LeaseRules.claimOf(caller.timing.publishedTtl()).dividedBy(POLLS_PER_CLAIM);
        Duration ofTtl = record.ttl().dividedBy(Math.max(1, Math.min(POLLS_PER_TTL, traits.requestsPerTtlWaiting())));
        WaitPlan plan;
        if (!traits.capabilities().contains(Capability.PUSH_WATCH)) {
            Duration poll = beforeTurn(caller.turns, inFront, Durations.max(SHORTEST_POLL, traits.pollInterval()));
            plan = new WaitPlan(Durations.min(poll, Durations.min(ofClaim, ofTtl)), List.of(), false);
        } else if (place.isEmpty()) {
            plan = withoutPlace(record, caller.turns, ofTtl);
        } else {
            plan = inFront == 0
                    ? asFirst(record, before, caller, ofClaim)
                    : inQueue(record, inFront, caller.turns, ofTtl);
        }
        boolean isTooHasty = place.isEmpty()
                && caller.offeredTurns <= inFront
                && !record.claim().isZero();
        Duration planned = isTooHasty ? untilPlace(caller, inFront, plan.untilNextPoll) : plan.untilNextPoll;
        Duration jittered = Duration.ofNanos((long) (planned.toNanos() * (1 + random.nextDouble() / 10)));
        Duration usual = Durations.max(
                SHORTEST_POLL, Durations.min(jittered, held.retryAfter().plusMillis(1)));
        Duration poll = place.isPresent() && mayHurry(traits)
                ? recent.shorterThan(SHORTEST_POLL, record)
                        .map(turn -> amongShortTurns(turn, caller.turns, inFront, traits, usual))
                        .orElse(usual)
                : usual;
        return new WaitPlan(poll, plan.followedKeys, plan.isNotified);
    }

    /** Whether waiters poll, and reads are so cheap that the first one may do so more often than usual. */
    static boolean mayHurry(ProviderTraits traits) {
        return !traits.capabilities().contains(Capability.PUSH_WATCH)
                && traits.pollInterval().compareTo(SHORTEST_POLL) < 0;
    }

    /**
     * Half of the time until the waiter is the first, or of the time that the present grant has lasted. The pause grows only step by step behind an old
     * grant, because that may be the turn of a waiter that has overslept, and all who slept long for it would oversleep too.
     */
    private static Duration amongShortTurns(
            Duration turn, TurnStatistics turns, int inFront, ProviderTraits traits, Duration usual) {
        boolean isNext = inFront == 0 && turns.ageOfGrant().compareTo(SHORTEST_POLL) < 0;
        Duration shortest = isNext ? Durations.max(SHORTEST_POLL_OF_FIRST, traits.pollInterval()) : SHORTEST_POLL;
        Duration expected = Durations.max(turn.multipliedBy(Math.max(1, inFront)), turns.ageOfGrant());
        return Durations.min(usual, Durations.max(shortest, expected.dividedBy(2)));
    }

    /**
     * Half of the time that the caller expects to wait. A grant that has lasted for long will hardly end soon. So the caller notices its turn early where
     * turns are short, and a long wait costs few requests.
     */
    private static Duration beforeTurn(TurnStatistics turns, int inFront, Duration pollInterval) {
        Duration ofQueue = Durations.min(
                turns.waited(), turns.averageTurn().multipliedBy(inFront).dividedBy(2));
        Duration expected = Durations.max(turns.ageOfGrant(), ofQueue);
        return Durations.max(pollInterval.multipliedBy(Math.max(1, inFront)), expected.dividedBy(2));
    }

    /**
     * If the holder dies, the first waiter must be the first to know, and a store without ages cannot tell it when the last heartbeat came. So it watches
     * the heartbeats, once the turn is slow. A waiter without a mailbox watches the record already, and a second watch would cause two tries for each write.
     */
    private static WaitPlan asFirst(
            LeaseRecord record, @Nullable LeaseRecord before, PendingAcquire caller, Duration longest) {
        if (caller.turns.waited().compareTo(SLOW_TURN) < 0) {
            return new WaitPlan(Durations.min(SLOW_TURN, longest), List.of(), true);
        }
        List<String> keys = new ArrayList<>();
        // the answer to a join does not show the mailbox yet
        boolean hasJustJoined = before == null || caller.inFront(before).isEmpty();
        if (hasJustJoined || !record.queue().get(0).mailbox().isEmpty()) {
            keys.add(record.key());
        }
        int slot = record.session().indexOf('#');
        if (slot >= 0) {
            keys.add(LeaseAdmin.SESSIONS + record.session().substring(0, slot));
        }
        return new WaitPlan(longest, keys, true);
    }

    /** A place at the end of a full queue may be lost, and nobody tells the caller. It notices that when its turn is overdue. */
    private static WaitPlan inQueue(LeaseRecord record, int inFront, TurnStatistics turns, Duration longest) {
        boolean mayLosePlace = LeaseRules.missedTurnsForPlace(record) > 0 && turns.missedTurns() >= TURNS_TO_MEASURE;
        Duration overdue = SLOW_TURN.plus(turns.averageTurn().multipliedBy(2L * inFront));
        return new WaitPlan(mayLosePlace ? Durations.min(longest, overdue) : longest, List.of(), true);
    }

    /**
     * A caller with a short wait gets a place only when it has seen that the turns are short. So at a key that was just handed on, it polls early to measure
     * them, and then asks for its place at once.
     */
    private static Duration untilPlace(PendingAcquire caller, int inFront, Duration usual) {
        Patience patience = caller.patience();
        boolean isMeasured = patience.missedTurns() > 0;
        Duration poll = isMeasured
                ? SHORTEST_POLL
                : Durations.max(
                        SHORTEST_POLL,
                        Durations.max(caller.turns.waited(), patience.left().dividedBy(8)));
        boolean mayHelp = (!isMeasured || patience.turns() > inFront + 1)
                && poll.multipliedBy(inFront + 3L).compareTo(patience.left()) < 0;
        return mayHelp ? Durations.min(poll, usual) : usual;
    }

    /**
     * How much later a waiter gets the lease that it was granted. If the record changes in each round trip, the join of a client that is further away always
     * meets a new version. So now and then, a turn begins with the quiet time for two joins.
     */
    static Duration gapBefore(PendingAcquire caller, HeldLease lease) {
        HeldByOther last = caller.heldBy();
        if (lease.fence.token().generation() % TURNS_BETWEEN_GAPS != 0
                || caller.turns.timeToJoin().compareTo(SHORTEST_JOIN_FOR_GAP) < 0
                || (last != null && last.record().queue().size() > LONGEST_QUEUE_FOR_GAP)) {
            return Duration.ZERO;
        }
        long longest = Math.min(lease.remaining().toNanos() / 50, Math.max(0, caller.timeLeft() / 2));
        return Durations.min(caller.turns.timeToJoin().multipliedBy(2), Duration.ofNanos(longest));
    }

    /** No mailbox notifies a caller without a place. It polls for one before the queue has had its turns, and watches the key where that is cheap. */
    private static WaitPlan withoutPlace(LeaseRecord record, TurnStatistics turns, Duration longest) {
        int inFront = record.queue().size();
        Duration turn = Durations.max(turns.averageTurn(), turns.ageOfGrant());
        boolean follows = inFront == 0 || turn.compareTo(inFront < LONG_QUEUE ? SLOW_TURN : SLOW_TURN_OF_CROWD) >= 0;
        Duration ofQueue = turn.multipliedBy(Math.max(1, inFront) * 9L).dividedBy(10);
        Duration expected = turns.missedTurns() >= TURNS_TO_MEASURE ? ofQueue : Durations.min(turns.waited(), ofQueue);
        Duration poll = Durations.min(longest, SLOW_TURN.plus(Durations.max(expected, behindCrowd(record, turns))));
        return new WaitPlan(poll, follows ? List.of(record.key()) : List.of(), follows);
    }

    /**
     * Half of the time until a caller has missed enough turns for a place in a full queue, because one waiter fewer halves their number. Zero if the queue
     * has room.
     */
    private static Duration behindCrowd(LeaseRecord record, TurnStatistics turns) {
        long needed = LeaseRules.missedTurnsForPlace(record);
        if (needed == 0) {
            return Duration.ZERO;
        }
        Duration expected = turns.missedTurns() < TURNS_TO_MEASURE
                ? turns.lastWait().dividedBy(4)
                : Durations.max(
                        turns.averageTurn()
                                .multipliedBy(needed - turns.missedTurns())
                                .dividedBy(2),
                        turns.waited().dividedBy(3));
        // a few large waiters fill a queue too, and are gone soon
        Duration known = Durations.max(turns.waited(), turns.lastWait());
        return Durations.min(Durations.min(expected, known), LONGEST_POLL_OF_CROWD);
    }
}
