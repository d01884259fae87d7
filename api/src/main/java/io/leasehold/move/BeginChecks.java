package io.leasehold.move;

import io.leasehold.LeaseRecord;
import io.leasehold.internal.move.MoveRecord.Step;
import io.leasehold.move.StoreMove.Use;
import java.time.Duration;
import java.util.List;

/** Finds the slips with which a beginning would lock running applications out. Wall clocks only decide whether the operator has to insist. */
record BeginChecks(MoveParty old, MoveParty next, MoveState state) {

    /** A nightly job counts. */
    private static final Duration RECENT = Duration.ofHours(25);

    /** Clients with both stores use them within this time of each other. */
    private static final Duration TOGETHER = Duration.ofMinutes(10);

    List<LeaseRecord> holdersOfNewStore() throws InterruptedException {
        return mayHaveOwnUsers() ? next.find(next::seemsAlive) : List.of();
    }

    /** After an abort, the clients that still have both stores are no users of the new one. */
    private boolean mayHaveOwnUsers() throws InterruptedException {
        return state.next().isOpen() && (!state.isPaired() || isUsedLater(next.use(), old.use(), TOGETHER));
    }

    private static boolean isUsedLater(Use one, Use other, Duration by) {
        return one.idle()
                .filter(idle -> other.idle()
                        .map(its -> idle.plus(by).compareTo(its) < 0)
                        .orElse(true))
                .isPresent();
    }

    void requireNoSwitch() {
        if (MoveState.isSwitching(state.old()) || MoveState.isSwitching(state.next())) {
            throw new IllegalArgumentException(
                    "another move of one of these stores is being switched; finish it with 'leasehold move --switch'");
        }
    }

    void requireNoOtherMove() {
        if (!state.isPaired() && (state.old().isAt(Step.BOTH) || state.next().isAt(Step.BOTH))) {
            throw new IllegalArgumentException(
                    "the " + (state.old().isAt(Step.BOTH) ? "old" : "new")
                            + " store takes part in another move already. Check both URIs. Take that move back with 'leasehold move --abort', or replace it with --force");
        }
    }

    void requireUnusedNewStore() throws InterruptedException {
        if (!mayHaveOwnUsers()) {
            return;
        }
        Use ofOld = old.use();
        Use ofNew = next.use();
        if (ofNew.idle().filter(idle -> idle.compareTo(RECENT) < 0).isPresent()
                || isUsedLater(ofNew, ofOld, Duration.ZERO)
                || (ofOld.keys() == 0 && next.hasDeletedKeys() && !old.hasDeletedKeys())) {
            if (ofOld.keys() > 0) { // a probe would leave a trace of use in an empty store
                old.requireOtherThan(next);
            }
            throw new IllegalArgumentException(
                    "the new store is in use, so the two may be swapped (old store: " + ofOld + "; new store: "
                            + (ofNew.keys() == 0 ? "keys that were deleted after use" : ofNew)
                            + "). A move locks the applications of the new store out until the switch. If it has none, add --force");
        }
    }
}
