package io.leasehold.move;

import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.internal.move.MoveRecord.Step;
import io.leasehold.move.StoreMove.Use;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the slips with which a beginning would lock running applications out. Wall clocks only decide whether the operator has to insist. */
record BeginChecks(MoveParty old, MoveParty next, MoveState state) {

    /** A nightly job counts. */
    private static final Duration RECENT = Duration.ofHours(25);

    /** Clients with both stores use them within this time of each other. */
    private static final Duration TOGETHER = Duration.ofMinutes(10);

    /** Between its two stores, a client holds a key for a moment in the new one alone. */
    private static final Duration SECOND_LOOK = Duration.ofSeconds(1);

    /** After an abort, or a loss of the new store's data, clients with both stores still hold keys there. They are no obstacle. */
    List<LeaseRecord> holdersOfNewStore(boolean isForced) throws InterruptedException {
        List<LeaseRecord> held = state.next().isOpen() ? next.find(next::seemsAlive) : List.of();
        Optional<MoveRecord> own = state.old()
                .move()
                .filter(move -> !move.isTarget()
                        && (state.isPaired() || state.next().move().isEmpty()));
        if (held.isEmpty() || own.isEmpty()) {
            return held;
        }
        if (isForced) {
            return held.stream()
                    .filter(record -> record.term() != own.get().term())
                    .toList();
        }
        Set<LeaseId> strangers = held.stream()
                .flatMap(record -> record.leaseId().stream())
                .collect(Collectors.toCollection(HashSet::new));
        next.pause(SECOND_LOOK);
        for (LeaseRecord record : old.find(LeaseRecord::namesLease)) {
            own.get().markIn(record.attributes()).ifPresent(strangers::remove);
            record.queue()
                    .forEach(waiter -> own.get().markIn(waiter.attributes()).ifPresent(strangers::remove));
        }
        return next.find(record -> next.seemsAlive(record)
                && !LeaseRules.isMinimumHold(record)
                && record.leaseId().filter(strangers::contains).isPresent());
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
