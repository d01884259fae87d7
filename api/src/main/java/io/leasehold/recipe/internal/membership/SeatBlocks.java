package io.leasehold.recipe.internal.membership;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.SeatKeys;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Tells in which blocks of seats somebody may sit. Block 0 has four seats, and each further one doubles their number. Thread-safe.
 *
 * <p>Block N is open if the key {@code size-N} has a record that does not say that it is closed. Whoever sits there makes sure that it is open, and that
 * this record and those of the blocks in front have a term above that of its seat. Such a record is never deleted. A restore raises all terms, and
 * only lets these records be deleted until the next one sits there. If a server loses them, the heartbeat of a seat writes them back.
 *
 * <p>The record closes its block by naming its own term. {@link SeatShrinker} writes that when all seats of the block have been seen free with at least
 * that term. Whoever sits there later has to raise the term of the record, which opens the block again. So do the processes of releases that never close
 * a block.
 */
final class SeatBlocks {

    static final int FIRST_SEATS = SeatKeys.FIRST_SEATS;
    static final int LAST = of(Seats.MOST - 1);

    /** Another thread of this client holds the record for one request. */
    private static final Duration LOCAL_TURN = Duration.ofSeconds(2);

    private final LeaseClient client;
    private final DerivedKeys keys;

    SeatBlocks(LeaseClient client, DerivedKeys keys) {
        this.client = client;
        this.keys = keys;
    }

    static int of(int seat) {
        return SeatKeys.blockOf(seat);
    }

    static int firstSeat(int block) {
        return block == 0 ? 0 : FIRST_SEATS << (block - 1);
    }

    static IntStream seats(int block) {
        return IntStream.range(firstSeat(block), FIRST_SEATS << block);
    }

    String key(int block) {
        return keys.key(Part.SIZE, block);
    }

    /** The blocks in front come first, so none of them has a lower term than one further back. */
    void open(int block, long termOfSeat) throws InterruptedException {
        if (block == 0) {
            return;
        }
        Optional<LeaseRecord> found = client.inspect(key(block));
        // only a store that has lost data has a seat with a lower term than its closed block
        long below = Math.max(
                termOfSeat,
                found.filter(size -> !SeatKeys.isOpen(size))
                        .map(LeaseRecord::term)
                        .orElse(0L));
        if (found.filter(size -> size.term() > below).isPresent()) {
            return;
        }
        open(block - 1, below);
        if (!raise(block, below + 1, Duration.ZERO) && !raise(block, below + 1, LOCAL_TURN)) {
            throw new LeaseUnavailableException("the term of '" + key(block) + "' could not be raised");
        }
    }

    private boolean raise(int block, long term, Duration maxWait) throws InterruptedException {
        LeaseSpec size = keys.forPassing(Part.SIZE, block, Map.of()).term(term);
        try {
            client.tryAcquire(size, maxWait).ifPresent(Lease::close); // a refusal publishes the term as well
        } catch (LeaseFencedException e) {
            // the store's lowest term was raised meanwhile, or somebody else has published a higher one
        }
        return client.inspect(size.key()).filter(now -> now.term() >= term).isPresent();
    }

    /**
     * Closes a block whose seats have all been seen free with that term or a higher one.
     *
     * @throws LeaseFencedException if somebody has sat down there since
     */
    void close(int block, long term) throws InterruptedException {
        client.tryAcquire(keys.forPassing(Part.SIZE, block, Map.of(SeatKeys.CLOSED_IN_TERM, Long.toString(term)))
                        .term(term))
                .ifPresent(Lease::close);
    }
}
