package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recipe.RecipeKey.Part;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One worker's view of the others, and its share of the partitions. Used by one thread at a time.
 *
 * <p>At rest, a worker reads two records in each round: the seat of the next worker, and a digest of all workers. Only if either has changed does it read
 * all seats, and it publishes what it has found. So the requests of all workers grow linearly with their number. A wrong view only harms the balance.
 */
final class Workers {

    private static final String DIGEST = "leasehold.workers";

    /** A worker that makes no round for so many ttl loses its seat, so that nobody leaves partitions for it. */
    private static final int TTLS_OF_A_HUNG_ROUND = 4;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final Seats seats;
    private final int count;
    private @Nullable Lease seat;

    /** The oldest first. */
    private List<LeaseRecord> view = List.of();

    private String digest = "";

    Workers(LeaseClient client, DerivedKeys keys, int count) {
        this.client = client;
        this.keys = keys;
        this.seats = new Seats(client, keys);
        this.count = count;
    }

    /**
     * Takes a seat if this worker has none, and brings the view up to date.
     *
     * @return whether the view has changed
     * @throws CountMismatchException if this worker has no seat, and another one counts on another number
     */
    boolean update() throws InterruptedException {
        String before = digest;
        if (seat == null || !seat.isHeld()) {
            join();
        }
        keepSeat();
        Optional<LeaseRecord> published = client.inspect(keys.key(Part.VIEW, 0));
        String told = published.map(record -> record.attributes().get(DIGEST)).orElse("");
        // while its key is held, perhaps by a dead worker, nobody can publish a change
        if (!told.equals(digest) || published.filter(LeaseRecord::namesLease).isPresent() || !isNextOneAlive()) {
            see(seats.alive());
            if (!told.equals(digest)
                    || published.filter(LeaseRecord::namesLease).isPresent()) {
                publish(digest);
            }
        }
        return !digest.equals(before);
    }

    /** Sits first and looks second, so of two that disagree at least one sees the other. */
    private void join() throws InterruptedException {
        leave();
        Lease taken = seats.take(Map.of(RecipeKey.COUNT, Integer.toString(count)));
        try {
            List<LeaseRecord> alive = seats.alive();
            for (LeaseRecord other : alive) {
                if (!agrees(other)) {
                    throw new CountMismatchException(keys.spec().key(), "partitions", count, other);
                }
            }
            seat = taken;
            see(alive);
        } catch (InterruptedException | RuntimeException e) {
            taken.close();
            throw e;
        }
    }

    private boolean agrees(LeaseRecord worker) {
        return RecipeKey.countIn(worker).orElse(0) == count;
    }

    /** Says that this worker does not hang. */
    void keepSeat() {
        if (seat != null && seat.isHeld()) {
            seat.holdAtMostFor(keys.spec().ttl().multipliedBy(TTLS_OF_A_HUNG_ROUND));
        }
    }

    private void see(List<LeaseRecord> alive) {
        view = alive.stream()
                .filter(this::agrees)
                .sorted(Comparator.comparing(LeaseRecord::acquiredAt).thenComparing(LeaseRecord::key))
                .toList();
        long sum = view.stream()
                .map(worker -> worker.leaseId().orElseThrow())
                .mapToLong(id -> id.high() ^ id.low())
                .sum();
        digest = view.size() + "-" + Long.toHexString(sum);
    }

    private boolean isNextOneAlive() throws InterruptedException {
        int rank = rank();
        if (rank < 0 || view.size() == 1) {
            return rank == 0;
        }
        LeaseRecord known = view.get((rank + 1) % view.size());
        Optional<LeaseRecord> now =
                client.inspect(known.key()).filter(record -> record.leaseId().equals(known.leaseId()));
        return now.isPresent() && seats.isAlive(now.get());
    }

    private void publish(String text) throws InterruptedException {
        client.tryAcquire(keys.forPassing(Part.VIEW, 0, Map.of(DIGEST, text))).ifPresent(Lease::close);
    }

    /** Negative if this worker is not in its own view. */
    private int rank() {
        Optional<LeaseId> own =
                Optional.ofNullable(seat).map(lease -> lease.fence().leaseId());
        return view.stream().map(LeaseRecord::leaseId).toList().indexOf(own);
    }

    boolean hasSeat() {
        return seat != null && seat.isHeld();
    }

    /** The oldest workers get the remainder. So a join only lowers the shares of the others, and a departure only raises them. */
    int share() {
        int rank = rank();
        return rank < 0 ? 0 : count / view.size() + (rank < count % view.size() ? 1 : 0);
    }

    /** Differs between workers, and between the seats of one. */
    long seed() {
        return seat == null ? 0 : seat.fence().leaseId().low();
    }

    /** Gives the seat up. True if there was one. */
    boolean leave() {
        Lease left = seat;
        seat = null;
        view = List.of();
        if (left != null) {
            left.close();
        }
        return left != null;
    }

    /** Lets the others read all seats in their next round. */
    void announceChange() throws InterruptedException {
        publish("");
    }
}
