package io.leasehold.move;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.internal.move.MoveRecord.Step;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The operator's side of a move to another store while the applications run. {@code leasehold move} calls it.
 *
 * <ol>
 *   <li>{@link #begin} prepares the new store.
 *   <li>Deploy all applications with {@link LeaseClient.Builder#movingTo(String)}. They then hold each key in both stores.
 *   <li>{@link #switchOver} closes the old store.
 *   <li>Deploy all applications with the new store alone.
 * </ol>
 *
 * <p>Until the switch, the way back is to deploy the old configuration. After it, the way back is a move in the other direction. Each method reads all
 * records of the old store, and blocks meanwhile. After an exception, call the same method again. Not thread-safe.
 */
public final class StoreMove {

    /** The new store's term is a multiple of this, and leaves the old store half as many to use up until the switch. */
    private static final long TERM_STEP = 1_000;

    /** Clients that move read the step at least every two seconds. One that has missed it loses its leases. */
    private static final Duration UNTIL_ALL_KNOW = Duration.ofSeconds(3);

    private final MoveParty old;
    private final MoveParty next;

    /** Which stores the applications may use. */
    public enum Phase {
        /** The move has not begun. */
        OLD_STORE,
        /** Applications use the old store, or both. */
        BOTH_STORES,
        /** The switch has begun and not ended. Applications use both stores. */
        SWITCHING,
        /** Applications use the new store, alone or with the closed old one. */
        NEW_STORE
    }

    /**
     * How a move stands.
     *
     * @param obstacles the records of the keys that keep the next phase from beginning. Before the move, these are held in the new store. Later, they
     *     are held or waited for in the old store alone
     */
    public record Status(Phase phase, List<LeaseRecord> obstacles) {
        /** Copies the list. */
        public Status {
            obstacles = List.copyOf(obstacles);
        }
    }

    private StoreMove(MoveParty old, MoveParty next) {
        this.old = old;
        this.next = next;
    }

    /** Names the stores by a client of each, which the caller closes. Neither client may be one that moves. Sends nothing. */
    public static StoreMove between(LeaseClient oldStore, LeaseClient newStore) {
        return new StoreMove(new MoveParty(oldStore), new MoveParty(newStore));
    }

    /**
     * Changes nothing. An application that holds no key at the moment is not seen.
     *
     * @throws IllegalArgumentException if the old store is closed by another move, or is the new one of a move that is not switched
     */
    public Status status() throws InterruptedException {
        Optional<MoveRecord> found = move();
        if (found.isEmpty()) {
            return new Status(
                    Phase.OLD_STORE,
                    next.find(record ->
                            next.seemsAlive(record) && !record.attributes().containsKey(MoveRecord.ALSO_HELD)));
        }
        MoveRecord move = found.get();
        if (move.step() == Step.SWITCHED) {
            return new Status(Phase.NEW_STORE, List.of());
        }
        boolean isSwitching = move.step() == Step.SWITCHING
                || old.move().filter(MoveRecord::isClosed).isPresent();
        return new Status(
                isSwitching ? Phase.SWITCHING : Phase.BOTH_STORES,
                old.find(record -> old.seemsAlive(record) && isUsedInOldAlone(move, record)));
    }

    private static boolean isUsedInOldAlone(MoveRecord move, LeaseRecord record) {
        return move.markIn(record.attributes()).isEmpty()
                || record.queue().stream()
                        .anyMatch(waiter -> move.markIn(waiter.attributes()).isEmpty());
    }

    /** The new store's record, if both stores take part in one move in this direction. */
    private Optional<MoveRecord> move() throws InterruptedException {
        Optional<MoveRecord> ofOld = old.move();
        Optional<MoveRecord> ofNew = next.move()
                .filter(MoveRecord::isTarget)
                .filter(target -> ofOld.filter(
                                source -> !source.isTarget() && source.id().equals(target.id()))
                        .isPresent());
        if (ofNew.isEmpty() && ofOld.isPresent()) {
            try {
                ofOld.get().requireOpen(old.lowestTerm());
            } catch (UnsafeBackendException e) {
                throw new IllegalArgumentException("no move can come from the old store: it has " + e.found(), e);
            }
        }
        return ofNew;
    }

    /**
     * Gives the new store a term above all terms of the old one, and lets clients that move use it. Changes nothing if the move has begun already, or if
     * somebody holds a key in the new store.
     *
     * @return how the move stands afterwards
     * @throws IllegalArgumentException if both clients have the same store, or as {@link #status}
     */
    public Status begin() throws InterruptedException {
        Status before = status();
        if (before.phase() != Phase.OLD_STORE) {
            return before;
        }
        old.requireOtherThan(next);
        if (before.obstacles().isEmpty()) {
            prepare(LeaseId.random().toString());
            return status();
        }
        return before;
    }

    private MoveRecord prepare(String id) throws InterruptedException {
        long ofOld = old.highestTerm();
        long highest = Math.max(ofOld, next.highestTerm());
        long term = ((highest + TERM_STEP / 2) / TERM_STEP + 1) * TERM_STEP;
        MoveRecord move = new MoveRecord(id, true, Step.BOTH, term);
        next.write(move, term + 1);
        next.raiseLowestTerm(term);
        old.write(new MoveRecord(id, false, Step.BOTH, term), ofOld + 1); // last: clients that move wait for it
        return move;
    }

    /**
     * Closes the old store, and lets the new one give the tokens. Leases that are held in both stores go on. A client of the old store alone is refused
     * from now on. Changes nothing while {@link #status} shows an obstacle, or if the move is switched already. Takes some seconds, and up to two ttl
     * more if a holder in the old store alone has died.
     *
     * @return how the move stands afterwards. Only {@link Phase#NEW_STORE} allows the next deployment
     * @throws IllegalArgumentException if the move has not begun, or as {@link #status}
     */
    public Status switchOver() throws InterruptedException {
        Status before = status();
        if (before.phase() == Phase.OLD_STORE) {
            throw new IllegalArgumentException("no move between these stores has begun");
        } else if (before.phase() == Phase.NEW_STORE
                || (before.phase() == Phase.BOTH_STORES && !before.obstacles().isEmpty())) {
            return before;
        }
        MoveRecord move = move().orElseThrow();
        if (before.phase() == Phase.BOTH_STORES && old.highestTerm() >= move.closingTerm()) {
            move = prepare(move.id()); // ends the leases in the new store
        }
        String id = move.id();
        long term = move.term();
        next.raiseLowestTerm(term);
        old.write(new MoveRecord(id, false, Step.SWITCHING, term), term);
        next.write(new MoveRecord(id, true, Step.SWITCHING, term), term + 1);
        next.pause(UNTIL_ALL_KNOW);
        old.raiseLowestTerm(move.closingTerm());

        Handover handover = new Handover(old, next, move);
        List<LeaseRecord> left = handover.awaitHoldersOfOldAlone();
        if (!left.isEmpty()) {
            return new Status(Phase.SWITCHING, left);
        }
        handover.copyWhatRecipesRemember();
        old.write(new MoveRecord(id, false, Step.SWITCHED, term), term);
        next.write(new MoveRecord(id, true, Step.SWITCHED, term), term + 1);
        return new Status(Phase.NEW_STORE, List.of());
    }
}
