package io.leasehold.internal.move;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.move.MoveRecord.Step;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The two stores of a client, and what it knows of the move between them. The new store's record of the move decides. Thread-safe. */
final class Stores {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    final Store next;
    private final Optional<Store> old;
    private final Runnable onChange;
    private volatile Optional<MoveRecord> known = Optional.empty();
    private volatile String checkedMove = "";
    private long generation;

    /**
     * Knows nothing of the move yet.
     *
     * @param old empty if the move was switched before the client opened
     * @param onChange must not block
     */
    Stores(Optional<Store> old, Store next, Runnable onChange) {
        this.old = old;
        this.next = next;
        this.onChange = onChange;
    }

    Store old() {
        return old.orElseThrow(() -> new UnsafeBackendException(
                next.name(), "a move to it that began after this client was opened", "a new client"));
    }

    Optional<Store> oldIfOpen() {
        return old.filter(store -> !store.client().isClosed());
    }

    void closeOld() {
        old.ifPresent(store -> store.client().close());
    }

    Optional<MoveRecord> known() {
        return known;
    }

    boolean isSwitched() {
        Optional<MoveRecord> move = known;
        return old.isEmpty() || (move.isPresent() && !move.get().needsOldStore());
    }

    /** Whether the tokens come from the new store, and the old one is being closed or is so already. */
    boolean hasBegunToSwitch() {
        return isSwitched() || known.filter(move -> move.step() != Step.BOTH).isPresent();
    }

    /** The step that the move had at some instant of this call. After the switch, that needs no request. */
    MoveRecord current() throws InterruptedException {
        Optional<MoveRecord> before = known;
        if (before.isPresent() && !before.get().needsOldStore()) {
            return before.get();
        }
        next.ask(client -> client.inspect(MoveRecord.KEY)).ifPresent(this::learn);
        MoveRecord move = known.orElseThrow(() -> new UnsafeBackendException(
                next.name(), "no move to it", "'leasehold move --begin' before an application uses both stores"));
        if (move.needsOldStore() && !move.id().equals(checkedMove)) {
            requireOldStoreOf(move);
        }
        return move;
    }

    /** Whether the old store is known to be the right one. */
    boolean isChecked(MoveRecord move) {
        return !move.needsOldStore() || move.id().equals(checkedMove);
    }

    private void requireOldStoreOf(MoveRecord move) throws InterruptedException {
        Optional<MoveRecord> ofOld;
        try {
            ofOld = old().ask(client -> client.inspect(MoveRecord.KEY)).flatMap(MoveRecord::in);
        } catch (IllegalStateException e) {
            if (isSwitched()) {
                return; // which has closed the old client
            }
            throw e;
        }
        if (ofOld.filter(other -> !other.isTarget() && other.id().equals(move.id()))
                .isEmpty()) {
            throw new UnsafeBackendException(
                    old().name(),
                    "that the move to " + next.name() + " does not come from it",
                    "the same two stores as for 'leasehold move --begin', which has to succeed");
        }
        checkedMove = move.id();
    }

    /** Takes a record of the new store, unless a later one is known. The switch is final. Does not block. */
    void learn(LeaseRecord record) {
        Optional<MoveRecord> told = MoveRecord.in(record);
        synchronized (this) {
            boolean isFinal = known.filter(move -> !move.needsOldStore()).isPresent();
            if (told.isEmpty() || isFinal || record.generation() <= generation) {
                return;
            }
            generation = record.generation();
            if (told.equals(known)) {
                return;
            }
            known = told;
        }
        LOG.info(
                "the move to {} is at the step {}",
                next.name(),
                told.get().needsOldStore() ? told.get().step() : Step.SWITCHED);
        onChange.run();
    }
}
