package io.leasehold.internal.move;

import io.leasehold.FencingToken;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two stores of a client, and what it knows of the move between them. The new store's record of the move decides, once the old store has confirmed
 * that the move comes from it. Thread-safe.
 */
final class Stores {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    final Store next;
    final OldStore source;
    private final Runnable onChange;

    private volatile Optional<MoveRecord> known = Optional.empty();
    private volatile String confirmedMove = "";
    private volatile String refusedMove = "";
    private FencingToken lastWrite = new FencingToken(1, 1);

    /**
     * Knows nothing of the move yet.
     *
     * @param onChange must not block
     */
    Stores(OldStore source, Store next, Runnable onChange) {
        this.source = source;
        this.next = next;
        this.onChange = onChange;
    }

    Store old() {
        return source.get();
    }

    Optional<MoveRecord> known() {
        return known;
    }

    boolean isSwitched() {
        return known.filter(move -> !move.needsOldStore()).isPresent();
    }

    /** Whether the tokens come from the new store, and the old one is being closed or is so already. */
    boolean hasBegunToSwitch() {
        return known.filter(move -> !move.oldLeads()).isPresent();
    }

    /** Whether the old store has confirmed the known move. */
    boolean isConfirmed() {
        return known.filter(move -> move.id().equals(confirmedMove)).isPresent();
    }

    /** The step that the move had at some instant of this call. After the switch, that needs no request. */
    MoveRecord current() throws InterruptedException {
        Optional<MoveRecord> before = known;
        return before.isPresent() && !before.get().needsOldStore() ? before.get() : read();
    }

    /** As {@link #current}, but always asks the new store, and the old one until that has confirmed the move. */
    MoveRecord read() throws InterruptedException {
        Optional<LeaseRecord> record = next.ask(client -> client.inspect(MoveRecord.KEY));
        Optional<MoveRecord> told = record.flatMap(MoveRecord::in);
        if (told.isPresent()) {
            adopt(ownAmong(movesHere(told.get())), record.orElseThrow());
        }
        return known.orElseThrow(() -> new UnsafeBackendException(
                next.name(), "no move to it", "'leasehold move --begin' before an application uses both stores"));
    }

    /** A finished move still counts when the next one has begun, because its step 4 may be under way. */
    static List<MoveRecord> movesHere(MoveRecord told) {
        return Stream.concat(Stream.of(told), told.before().stream())
                .filter(MoveRecord::isTarget)
                .toList();
    }

    private MoveRecord ownAmong(List<MoveRecord> moves) throws InterruptedException {
        if (moves.isEmpty()) {
            throw new UnsafeBackendException(
                    next.name(),
                    "a move away from it, so the two stores may be swapped",
                    "the same two stores as for 'leasehold move --begin', in the same order");
        }
        for (MoveRecord move : moves) {
            if (move.id().equals(confirmedMove) || comesFromOldStore(move)) {
                return move;
            }
        }
        throw new UnsafeBackendException(
                old().name(),
                "that the move to " + next.name() + " does not come from it",
                "the same two stores as for 'leasehold move --begin', which has to succeed. "
                        + MoveRecord.IF_SOURCE_IS_LOST);
    }

    private boolean comesFromOldStore(MoveRecord move) throws InterruptedException {
        try {
            if (source.isSourceOf(move)) {
                confirmedMove = move.id();
                return true;
            }
            refuse(move);
            return false;
        } catch (LeaseUnavailableException e) {
            if (move.needsOldStore()) {
                throw e;
            }
            requireSameAddress(move, e);
            return true;
        } catch (IllegalStateException e) {
            if (move.id().equals(confirmedMove)) {
                return true; // to another thread, and the switch has closed the old client
            }
            throw e;
        }
    }

    /** The operator may shut the old store down after the switch. Its address then stands in for its answer. */
    private void requireSameAddress(MoveRecord move, LeaseUnavailableException outage) {
        if (move.id().equals(refusedMove) || !StoreAddress.match(source.address, move.source())) {
            throw new LeaseUnavailableException(
                    "the move to " + next.name()
                            + " may come from another store: " + StoreAddress.both(source.address, move.source())
                            + ". If it is this application's move,"
                            + " use the new store alone. Otherwise the old store has to answer: " + outage.getMessage(),
                    outage);
        }
    }

    private synchronized void refuse(MoveRecord move) {
        refusedMove = move.id();
        known = known.filter(assumed -> !assumed.id().equals(move.id()));
    }

    /** Takes a record of the new store if it is about the confirmed move. Does not block. */
    void learn(LeaseRecord record) {
        MoveRecord.in(record).map(Stores::movesHere).orElse(List.of()).stream()
                .filter(move -> move.id().equals(confirmedMove))
                .forEach(move -> adopt(move, record));
    }

    /** Does nothing if a later record is known. The switch is final. */
    private void adopt(MoveRecord move, LeaseRecord record) {
        synchronized (this) {
            FencingToken write = record.token().orElse(lastWrite);
            if (isSwitched() || write.compareTo(lastWrite) < 0) {
                return;
            }
            lastWrite = write;
            if (known.equals(Optional.of(move))) {
                return;
            }
            known = Optional.of(move);
        }
        if (move.step() == MoveRecord.Step.ABORTED) {
            LOG.warn(
                    "the move to {} is aborted; this client needs both stores until you deploy the old one alone",
                    next.name());
        } else {
            LOG.info("the move to {} is at the step {}", next.name(), move.step());
        }
        onChange.run();
    }
}
