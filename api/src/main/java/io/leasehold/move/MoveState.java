package io.leasehold.move;

import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.internal.move.MoveRecord.Step;
import io.leasehold.move.StoreMove.Phase;

/** What the records of both stores say together. A command may have died between any two of its writes. */
record MoveState(MoveParty.State old, MoveParty.State next) {

    /** Whether both records are of one move in this direction. */
    boolean isPaired() {
        return old.move().isPresent() && next.move().isPresent() && source().leadsTo(target());
    }

    MoveRecord source() {
        return old.move().orElseThrow();
    }

    MoveRecord target() {
        return next.move().orElseThrow();
    }

    Phase phase() {
        if (!isPaired()) {
            return Phase.OLD_STORE;
        } else if (old.isAt(Step.SWITCHED) && next.isAt(Step.SWITCHED)) {
            return Phase.NEW_STORE;
        } else if (isSwitching(old) || source().isClosed() || !target().oldLeads()) {
            return Phase.SWITCHING;
        }
        return old.isAt(Step.ABORTED) || next.isAt(Step.ABORTED) ? Phase.OLD_STORE : Phase.BOTH_STORES;
    }

    /** The first write of a switch gives the old store's record the term of the move. That fences an abort. */
    static boolean isSwitching(MoveParty.State store) {
        boolean isDecided = store.isAt(Step.BOTH)
                && store.move()
                        .filter(move -> !move.isTarget()
                                && store.recordTerm() == move.term()
                                && store.lowestTerm() < move.term())
                        .isPresent();
        return isDecided || (store.isAt(Step.SWITCHING) && !store.isOpen());
    }

    /** Refuses an old store that its applications cannot use. */
    void requireUsableSource() {
        try {
            if (!isPaired()) {
                old.move().ifPresent(move -> move.requireOpen(old.lowestTerm()));
            }
        } catch (UnsafeBackendException e) {
            String hint = old.isAt(Step.BOTH)
                    ? ". Check the order of the stores, or take that move back with 'leasehold move --abort' and the stores of its --begin"
                    : "";
            throw new IllegalArgumentException("no move can come from the old store: it has " + e.found() + hint, e);
        }
    }
}
