package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.ConclusiveRead;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.RecipeAttributes;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.membership.Seats;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReadWriteLock;

/**
 * Many readers or one writer. Whoever has to wait does so in one queue, so neither readers nor writers starve.
 *
 * <pre>{@code
 * ReadWriteLeases orders = ReadWriteLeases.of(leases, LeaseSpec.of("orders-db"));
 * try (Lease read = orders.acquireRead(maxWait)) {
 *     List<String> rows = query();
 *     read.requireHeld(Duration.ZERO); // otherwise a writer may have changed the rows meanwhile
 *     show(rows);
 * }
 * try (Lease write = orders.acquireWrite(maxWait)) {
 *     gate.write(write.fence(), () -> update());
 * }
 * }</pre>
 *
 * <p>All keys are derived from the name. A plain lease of the name itself excludes neither readers nor the writer. These leases belong to no thread, so a
 * caller that holds one must not wait for another: it would wait for itself. Code that nests its locks uses {@link #asLock()}.
 *
 * <p>A reader takes a seat and then reads the writer's key. A writer takes that key and then reads the seats. So at least one sees the other.
 *
 * <p>Thread-safe. Keep one object for each name: it remembers which seats were free.
 */
public final class ReadWriteLeases {

    /** The most read leases at one time. Further readers wait. */
    public static final int MAX_READERS = Seats.MOST;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final Seats seats;
    private final LeaseReadWriteLock lock;

    /** Whether the last reader met a writer. Then the next one looks before it takes a seat in vain. */
    private volatile boolean expectsWriter;

    private ReadWriteLeases(LeaseClient client, LeaseSpec spec) {
        this.client = client;
        this.keys = new DerivedKeys(spec, Kind.READWRITE);
        this.seats = new Seats(client, keys);
        this.lock = new LeaseReadWriteLock(client, spec, this::acquireRead, this::acquireWrite, this::readUnder);
    }

    /**
     * Names what is read and written. Sends nothing.
     *
     * @param spec its key is the name. All else holds for each lease; the term only for writers
     * @throws IllegalArgumentException if the name has more than {@value RecipeKey#MAX_NAME_BYTES} bytes
     */
    public static ReadWriteLeases of(LeaseClient client, LeaseSpec spec) {
        return new ReadWriteLeases(client, spec);
    }

    /** These leases as a re-entrant {@link ReadWriteLock}, whose locks belong to threads. Each call returns the same object. */
    public LeaseReadWriteLock asLock() {
        return lock;
    }

    /** {@link #acquireRead(Duration)} without a timeout. */
    public Lease acquireRead() throws InterruptedException {
        return acquireRead(Waits.FOREVER);
    }

    /**
     * Waits until no writer holds the lease or has waited longer. Fails as {@link LeaseClient#acquire(LeaseSpec, Duration)} does.
     *
     * @param timeout limits the wait for other holders. One whole try is made in any case
     * @return check {@link Lease#requireHeld} after reading. Its fence is that of a seat, and orders no write
     * @throws LeaseHeldByOtherException if a writer is still in front, or {@value #MAX_READERS} readers still hold the lock
     */
    public Lease acquireRead(Duration timeout) throws InterruptedException {
        Deadline wait = Deadline.ofWait(timeout, client.clock());
        return Seats.refusingIfFull(() -> Waits.retrying(client, keys.spec(), wait, () -> {
            Optional<Lease> atOnce = expectsWriter && hasWriter() ? Optional.empty() : readAtOnce();
            expectsWriter = atOnce.isEmpty();
            return keys.begin(atOnce.isPresent() ? atOnce.get() : readInTurn(wait));
        }));
    }

    private Optional<Lease> readAtOnce() throws InterruptedException {
        Lease seat = seats.take(Map.of());
        boolean isIn = false;
        try {
            isIn = !hasWriter();
            return isIn ? Optional.of(seat) : Optional.empty();
        } finally {
            if (!isIn) {
                seat.close();
            }
        }
    }

    /** Whether a writer holds the key or waits for it. */
    private boolean hasWriter() throws InterruptedException {
        String key = keys.key(Part.WRITER, 0);
        ConclusiveRead read = new ConclusiveRead(client, keys.spec());
        boolean isSeen = client.inspect(key)
                .filter(record -> RecipeKey.isAtWork(record)
                        || record.reservedFor().isPresent()
                        || record.queue().stream()
                                .anyMatch(waiter -> !waiter.attributes().containsKey(RecipeAttributes.PASSING)))
                .isPresent();
        if (!isSeen) {
            read.check(List.of(key));
        }
        return isSeen;
    }

    private Lease readInTurn(Deadline wait) throws InterruptedException {
        try (Lease turn = client.acquire(keys.waiting(keys.forPassing(Part.WRITER, 0, Map.of())), wait.left())) {
            return takeSeatDuring(turn);
        }
    }

    /** A read lease for the holder of the write lease. It lasts beyond that one. */
    private Lease readUnder(Lease write) throws InterruptedException {
        return Seats.refusingIfFull(() -> keys.begin(takeSeatDuring(write)));
    }

    private Lease takeSeatDuring(Lease turn) throws InterruptedException {
        Lease seat = seats.take(Map.of());
        try {
            turn.requireHeld(Duration.ZERO); // else a writer may have read the seats before this one was taken
            return seat;
        } catch (RuntimeException e) {
            seat.close();
            throw e;
        }
    }

    /** {@link #acquireWrite(Duration)} without a timeout. */
    public Lease acquireWrite() throws InterruptedException {
        return acquireWrite(Waits.FOREVER);
    }

    /**
     * Waits until all who came before have released their leases or are dead. Later readers wait meanwhile. Fails as
     * {@link LeaseClient#acquire(LeaseSpec, Duration)} does.
     *
     * @param timeout limits the wait for other holders. One whole try is made in any case
     * @return pass its fence to the gate with each write
     * @throws LeaseHeldByOtherException if a writer or a reader is still in front
     */
    public Lease acquireWrite(Duration timeout) throws InterruptedException {
        Deadline wait = Deadline.ofWait(timeout, client.clock());
        return Waits.retrying(client, keys.spec(), wait, () -> {
            Lease writer = client.acquire(keys.waiting(keys.forWork(Part.WRITER, 0, Map.of())), wait.left());
            try {
                awaitReaders(wait);
            } catch (InterruptedException | RuntimeException e) {
                writer.close();
                throw e;
            }
            return keys.begin(writer);
        });
    }

    /** All seats are read first, so the ttls of dead readers pass together. */
    private void awaitReaders(Deadline wait) throws InterruptedException {
        List<LeaseRecord> readers = seats.taken(wait);
        int stride = 1;
        for (int untilRead = stride; !readers.isEmpty(); ) {
            client.acquire(keys.waiting(seats.passing(readers.get(0))), wait.left())
                    .close();
            readers = readers.subList(1, readers.size());
            if (!readers.isEmpty() && --untilRead == 0) {
                List<LeaseRecord> left = seats.stillTaken(readers);
                // dead readers do not leave, so reading them again and again would be in vain
                stride = left.size() < readers.size() ? 1 : 2 * stride;
                untilRead = stride;
                readers = left;
            }
        }
    }
}
