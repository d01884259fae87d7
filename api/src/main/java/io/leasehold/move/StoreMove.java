package io.leasehold.move;

import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.internal.move.MoveRecord.Step;
import io.leasehold.internal.move.StoreAddress;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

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
 * <p>Until the switch, the way back is {@link #abort}. After it, the way back is a move in the other direction. Each method reads all
 * records of the old store, and blocks meanwhile. After an exception, call the same method again. Not thread-safe.
 */
public final class StoreMove {

    /** Clients that move read the step at least every two seconds. */
    private static final Duration UNTIL_ALL_KNOW = Duration.ofSeconds(3);

    private final MoveParty old;
    private final MoveParty next;
    private final boolean isForced;
    private final Consumer<String> progress;

    /** Which stores the applications may use. */
    public enum Phase {
        /** The move has not begun, or was aborted. */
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
     *     are held in the old store alone
     */
    public record Status(Phase phase, List<LeaseRecord> obstacles) {
        /** Copies the list. */
        public Status {
            obstacles = List.copyOf(obstacles);
        }
    }

    /**
     * How applications have used a store, by their wall clocks.
     *
     * @param keys how many have a record of a grant
     * @param held how many of them seem to be held now
     * @param idle the time since the last use; empty without keys
     */
    public record Use(long keys, long held, Optional<Duration> idle) {
        @Override
        public String toString() {
            return idle.map(time -> "%d %s, %d held, last used %s ago"
                            .formatted(keys, keys == 1 ? "key" : "keys", held, rounded(time)))
                    .orElse("no keys");
        }

        private static String rounded(Duration time) {
            return time.toHours() > 1
                    ? time.toHours() + " h"
                    : time.toMinutes() > 1 ? time.toMinutes() + " min" : time.toSeconds() + " s";
        }
    }

    private StoreMove(MoveParty old, MoveParty next, boolean isForced, Consumer<String> progress) {
        this.old = old;
        this.next = next;
        this.isForced = isForced;
        this.progress = progress;
    }

    /** Names the stores by a client of each, which the caller closes. Neither client may be one that moves. Sends nothing. */
    public static StoreMove between(LeaseClient oldStore, LeaseClient newStore) {
        return new StoreMove(new MoveParty(oldStore), new MoveParty(newStore), false, line -> {});
    }

    /** {@return a copy that also does what looks like a slip, as {@code --force} does} Each method says what that is. */
    public StoreMove forced() {
        return new StoreMove(old, next, true, progress);
    }

    /** {@return a copy that tells the listener what it does and what it waits for} The lines are for people, and come on the calling thread. */
    public StoreMove onProgress(Consumer<String> listener) {
        return new StoreMove(old, next, isForced, listener);
    }

    /** Reads all records of a store, and sums up how applications have used it. */
    public static Use useOf(LeaseClient store) throws InterruptedException {
        return new MoveParty(store).use();
    }

    /**
     * Changes nothing. An application that holds no key at the moment is not seen.
     *
     * @throws IllegalArgumentException if the old store is closed by another move, or is the new one of a move that is not switched
     */
    public Status status() throws InterruptedException {
        MoveState state = read();
        if (mayHaveLostSource(state)) {
            progress.accept("warning: only the new store knows of a move. " + MoveRecord.IF_SOURCE_IS_LOST);
        }
        return statusOf(state);
    }

    /** Whether the new store has a move that may come from the old one, although that has no record of any. */
    private boolean mayHaveLostSource(MoveState state) {
        return state.old().move().isEmpty()
                && state.next()
                        .move()
                        .filter(move -> move.isTarget()
                                && move.step() != Step.ABORTED
                                && !StoreAddress.differ(StoreAddress.of(old.client()), move.source()))
                        .isPresent();
    }

    private MoveState read() throws InterruptedException {
        return new MoveState(old.state(), next.state());
    }

    private Status statusOf(MoveState state) throws InterruptedException {
        state.requireUsableSource();
        return new Status(
                state.phase(),
                switch (state.phase()) {
                    case OLD_STORE -> new BeginChecks(old, next, state).holdersOfNewStore(isForced);
                    case BOTH_STORES, SWITCHING -> holdersOfOldAlone(state.target());
                    case NEW_STORE -> List.of();
                });
    }

    /** Waiters are only reported: the place of a dead one stays for as long as the key is held, and the switch empties the queues. */
    private List<LeaseRecord> holdersOfOldAlone(MoveRecord move) throws InterruptedException {
        List<LeaseRecord> held = old.find(old::seemsAlive);
        Predicate<Map<String, String>> isAlone =
                attributes -> move.markIn(attributes).isEmpty();
        held.stream()
                .filter(record -> !isAlone.test(record.attributes()))
                .flatMap(record -> record.queue().stream()
                        .filter(waiter -> isAlone.test(waiter.attributes()))
                        .map(waiter -> "warning: " + waiter.holder() + " waits for '" + record.key()
                                + "' in the old store alone. If it still runs, the switch locks it out"))
                .forEach(progress);
        return held.stream().filter(record -> isAlone.test(record.attributes())).toList();
    }

    /**
     * Gives the new store a term above all terms of the old one, and lets clients that move use it. Changes nothing if the move has begun already, or if
     * somebody holds a key in the new store.
     *
     * @return how the move stands afterwards
     * @throws IllegalArgumentException if both clients have the same store, or as {@link #status}. Unless {@link #forced}, also if either store takes part
     *     in another move, or if the new store was used within the last day or later than the old one
     */
    public Status begin() throws InterruptedException {
        MoveState state = read();
        Status before = statusOf(state);
        if (before.phase() != Phase.OLD_STORE) {
            return before;
        }
        BeginChecks checks = new BeginChecks(old, next, state);
        checks.requireNoSwitch();
        if (!isForced && before.obstacles().isEmpty()) {
            checks.requireNoOtherMove();
            checks.requireUnusedNewStore();
        }
        old.requireOtherThan(next);
        if (!before.obstacles().isEmpty()) {
            return before;
        }
        prepare(state);
        return status();
    }

    /** Ends the leases in the new store. */
    private void prepare(MoveState state) throws InterruptedException {
        String id = state.isPaired() ? state.target().id() : LeaseId.random().toString();
        long ofOld = old.highestTerm();
        // the new store may have lost the term of the last beginning
        long ofNew = Math.max(
                next.highestTerm(), state.old().move().map(MoveRecord::term).orElse(1L));
        if (!read().equals(state)) { // must follow the scans: from here on, a switch fences these writes
            throw new LeaseUnavailableException(MoveParty.CHANGED);
        }
        long step = MoveRecord.TERM_STEP;
        long term = ((Math.max(ofOld, ofNew) + step / 2) / step + 1) * step;
        String address = StoreAddress.of(old.client());
        MoveRecord source =
                new MoveRecord(id, false, Step.BOTH, term, address, state.old().lastFinished());
        // first: a repetition then knows the new store's record as its own, and no switch begins before the last write
        old.write(source.at(Step.ABORTED), ofOld + 1);
        next.write(
                new MoveRecord(id, true, Step.BOTH, term, address, state.next().lastFinished()), term + 1);
        next.raiseLowestTerm(term, progress);
        old.write(source, ofOld + 1);
    }

    /**
     * Takes the move back. Both stores are then free for other moves, and the new one admits clients of its own if it did so before. It keeps its raised
     * term. Clients with both stores go on until you deploy them with the old one alone. Changes nothing if no move has begun.
     *
     * <p>If {@link #forced}, it takes back the move from the old store and the move to the new one, also if they are not the same, or if only one store answers.
     *
     * @return how the move stands afterwards
     * @throws IllegalArgumentException if the switch has begun, or if a store takes part in another move
     */
    public Status abort() throws InterruptedException {
        Optional<MoveParty.State> ofOld = isForced ? stateIfUp(old) : Optional.of(old.state());
        Optional<MoveParty.State> ofNew = isForced && ofOld.isPresent() ? stateIfUp(next) : Optional.of(next.state());
        MoveParty.State unknown = new MoveParty.State(Optional.empty(), 1, 1);
        MoveState state = new MoveState(ofOld.orElse(unknown), ofNew.orElse(unknown));
        if (state.phase() == Phase.SWITCHING
                || state.phase() == Phase.NEW_STORE
                || ((ofOld.isEmpty() || mayHaveLostSource(state))
                        && state.next().isAt(Step.SWITCHED))
                || MoveState.isSwitching(state.old())
                || MoveState.isSwitching(state.next())) {
            throw new IllegalArgumentException(
                    "the switch has begun, and tokens cannot go back. Finish it with 'leasehold move --switch', and then move in the other direction");
        }
        boolean freesOld = state.old().isAt(Step.BOTH);
        boolean freesNew = state.next().isAt(Step.BOTH);
        if ((freesOld && state.source().isTarget())
                || (freesNew && !state.target().isTarget())) {
            throw new IllegalArgumentException(
                    "the move leads in the other direction; name the stores as for its --begin");
        } else if ((freesOld || freesNew) && !state.isPaired() && !isForced) {
            throw new IllegalArgumentException("the " + (freesOld ? "old" : "new")
                    + " store takes part in another move; name the stores as for its --begin, or add --force");
        } else if (!freesNew) {
            state.requireUsableSource();
        }
        if (freesOld) { // first, because a switch fences this write
            old.write(state.source().at(Step.ABORTED), state.old().recordTerm());
        }
        if (freesNew) {
            next.write(state.target().at(Step.ABORTED), state.next().recordTerm());
        }
        return new Status(Phase.OLD_STORE, List.of());
    }

    private Optional<MoveParty.State> stateIfUp(MoveParty store) throws InterruptedException {
        try {
            return Optional.of(store.state());
        } catch (LeaseUnavailableException e) {
            progress.accept("the " + (store.equals(old) ? "old" : "new") + " store does not answer: " + e.getMessage());
            return Optional.empty();
        }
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
        progress.accept("looking for holders in the old store alone");
        MoveState state = read();
        Status before = statusOf(state);
        if (before.phase() == Phase.OLD_STORE) {
            throw new IllegalArgumentException(
                    "no move between these stores has begun, or it was aborted; run 'leasehold move --begin'"
                            + (mayHaveLostSource(state) ? ". " + MoveRecord.IF_SOURCE_IS_LOST : ""));
        } else if (before.phase() == Phase.NEW_STORE
                || (before.phase() == Phase.BOTH_STORES && !before.obstacles().isEmpty())) {
            return before;
        }
        if (before.phase() == Phase.BOTH_STORES
                && old.highestTerm() >= state.target().closingTerm()) {
            state = read(); // a second switch may have raised that term
            if (state.phase() == Phase.BOTH_STORES) {
                prepare(state);
            }
            return switchOver();
        }
        MoveRecord move = state.target();
        next.raiseLowestTerm(move.term(), progress);
        // one write fences a later abort and shows an earlier one
        LeaseRecord decided = old.client().admin().publishTerm(MoveRecord.KEY, move.term(), MoveParty.TIMEOUT);
        if (!MoveRecord.in(decided).equals(state.old().move())) {
            return switchOver();
        }
        return close(state.source(), decided.term(), state.next());
    }

    private Status close(MoveRecord source, long termInOld, MoveParty.State ofNew) throws InterruptedException {
        MoveRecord move = ofNew.move().orElseThrow().from(StoreAddress.of(old.client()));
        progress.accept("telling the applications that the new store gives the tokens");
        old.write(source.at(Step.SWITCHING), termInOld);
        if (move.oldLeads()) {
            next.write(move.at(Step.SWITCHING), ofNew.recordTerm());
        }
        next.pause(UNTIL_ALL_KNOW);
        progress.accept("closing the old store");
        Handover handover = new Handover(old, next, move);
        if (move.needsOldStore()) {
            handover.copySizes();
        }
        old.raiseLowestTerm(move.closingTerm(), progress);

        List<LeaseRecord> left = handover.awaitHoldersOfOldAlone(progress);
        if (!left.isEmpty()) {
            return new Status(Phase.SWITCHING, left);
        }
        if (move.needsOldStore()) { // otherwise the new store has later notes
            progress.accept("copying the last scheduled runs and the sizes of groups");
            handover.copyWhatRecipesRemember();
        }
        old.write(source.at(Step.SWITCHED), termInOld);
        next.write(move.at(Step.SWITCHED), ofNew.recordTerm());
        return new Status(Phase.NEW_STORE, List.of());
    }

    /**
     * Finishes the move when the old store is gone for good, or has lost its data. Blocks until the leases that it has granted have ended, and then lets the
     * new store decide alone. Open the old store's client with {@link LeaseClient.Builder#connectInBackground()}.
     *
     * <p>A store that does not answer cannot be closed. So first make sure that no application can reach it any more. If it does come back,
     * a second call closes it.
     *
     * @param longestTtl of all leases in the old store, including their lock delay. A longer ttl in the new store counts too
     * @return how the move stands afterwards
     * @throws IllegalArgumentException if no move to the new store has begun, or if the old store still answers with a move. Unless {@link #forced}, also
     *     if the move has begun with another URI of the old store, or if a client of that store was opened without a URI, then or now
     */
    public Status switchWithoutOldStore(Duration longestTtl) throws InterruptedException {
        if (longestTtl.isNegative() || longestTtl.isZero()) {
            throw new IllegalArgumentException(
                    "the longest ttl is " + Durations.text(longestTtl) + "; it must be positive");
        }
        MoveParty.State ofNew = next.state();
        MoveRecord move = ofNew.move()
                .filter(found -> found.isTarget() && found.step() != Step.ABORTED)
                .orElseThrow(() -> new IllegalArgumentException("no move to the new store has begun"));
        String address = StoreAddress.of(old.client());
        if (!isForced && !StoreAddress.match(address, move.source())) {
            throw new IllegalArgumentException("the move may have begun with another URI of the old store: "
                    + StoreAddress.both(address, move.source())
                    + ". Correct the URI. If both are the same store, add --force");
        } else if (!move.needsOldStore()) {
            return closeIfBack(move, ofNew);
        }
        boolean unused = answersWithoutMove();
        Duration ttl = next.find(record -> record.namesLease() && !LeaseRules.isMinimumHold(record)).stream()
                .map(LeaseRecord::ttl)
                .reduce(longestTtl, Durations::max);
        progress.accept("waiting for " + Durations.text(ttl) + ", until all leases of the old store have ended");
        next.pause(ttl);
        if (!next.state().move().equals(ofNew.move())) {
            return switchWithoutOldStore(longestTtl);
        }
        next.raiseLowestTerm(move.term(), progress);
        if (answersWithoutMove()) {
            return closeEmptied(move, ofNew);
        }
        next.write(move.at(Step.SWITCHED), ofNew.recordTerm() + 1); // the higher term fences an abort
        return new Status(Phase.NEW_STORE, List.of());
    }

    /** The move is finished, but the old store may have come back, and is then open. */
    private Status closeIfBack(MoveRecord move, MoveParty.State ofNew) throws InterruptedException {
        Optional<MoveParty.State> ofOld = stateIfUp(old);
        if (ofOld.isEmpty()) {
            return new Status(Phase.NEW_STORE, List.of());
        } else if (ofOld.get().move().isPresent()) {
            return switchOver();
        }
        return closeEmptied(move, ofNew);
    }

    private Status closeEmptied(MoveRecord move, MoveParty.State ofNew) throws InterruptedException {
        return close(
                new MoveRecord(move.id(), false, Step.BOTH, move.term(), move.source(), Optional.empty()),
                move.term(),
                ofNew);
    }

    /** False if the old store does not answer at all. */
    private boolean answersWithoutMove() throws InterruptedException {
        Optional<MoveParty.State> state = stateIfUp(old);
        if (state.flatMap(MoveParty.State::move).isPresent()) {
            throw new IllegalArgumentException(
                    "the old store answers and has its data, so use 'leasehold move --switch' alone");
        }
        return state.isPresent();
    }
}
