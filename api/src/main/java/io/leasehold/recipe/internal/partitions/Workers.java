package io.leasehold.recipe.internal.partitions;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.internal.FailureDetector;
import io.leasehold.internal.shutdown.ThreadBound;
import io.leasehold.recipe.CountMismatchException;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.RecipeAttributes;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.membership.Seats;
import io.leasehold.recipe.internal.slots.CountConflicts;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * One worker's seat, and its view of the others. Used by one thread at a time.
 *
 * <p>At rest, a worker reads two records in each round: the seat of the next worker, and a digest of all workers. Only if either has changed does it read
 * all seats, and it publishes what it has found. So the requests of all workers grow linearly with their number. A wrong view only harms the balance.
 *
 * <p>The attributes of a lease are fixed, so a worker that has something new to tell takes another seat.
 */
public final class Workers {

    private static final String DIGEST = "leasehold.workers";

    /** A worker that makes no round for so many ttl loses its seat, so that nobody leaves partitions for it. */
    private static final int TTLS_OF_A_HUNG_ROUND = 4;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final Seats seats;
    private final int count;
    private final FailureDetector predecessors;

    /** What the seat is to tell. */
    private final Map<String, String> attributes = new HashMap<>();

    private volatile @Nullable Lease seat;
    private volatile @Nullable Thread abandonedBy;
    private Map<String, String> publishedAttributes = Map.of();
    private boolean mayReclaim;
    private CountConflicts conflicts;
    private Optional<LeaseRecord> conflicting = Optional.empty();

    /** Watches read it too. */
    private volatile WorkerView view = WorkerView.EMPTY;

    /** The record with the digest, as a watch has shown it last. If it agrees with the view, that saves a read. */
    private volatile Optional<LeaseRecord> watched = Optional.empty();

    private int rank = -1;
    private int share;

    public Workers(LeaseClient client, DerivedKeys keys, int count) {
        this.client = client;
        this.keys = keys;
        this.seats = new Seats(client, keys);
        this.count = count;
        this.predecessors = new FailureDetector(client.clock());
        this.conflicts = new CountConflicts(client, keys, count);
        this.mayReclaim = keys.spec().reclaims();
        attributes.put(RecipeAttributes.COUNT, Integer.toString(count));
    }

    /**
     * Takes a seat if this worker has none, and brings the view up to date.
     *
     * @return whether the view has changed
     * @throws CountMismatchException if this worker has no seat, and a living one counts on another number
     */
    public boolean update() throws InterruptedException {
        String before = view.digest();
        if (!hasSeat()) {
            join();
        } else if (!publishedAttributes.equals(attributes)) {
            changeSeat();
        }
        if (hasSeat()) {
            keepSeat();
            refresh();
        }
        return !view.digest().equals(before);
    }

    private void refresh() throws InterruptedException {
        Optional<LeaseRecord> published = watched.filter(
                record -> !record.namesLease() && digestIn(record).equals(view.digest()));
        published = published.isPresent() ? published : client.inspect(keys.key(Part.VIEW, 0));
        String digest = published.map(Workers::digestIn).orElse("");
        // while its key is held, perhaps by a dead worker, nobody can publish a change
        boolean isBlocked = published.filter(LeaseRecord::namesLease).isPresent();
        if (!digest.equals(view.digest()) || isBlocked || predecessor().isPresent() || !isNextOneAlive()) {
            see(seats.alive(seats.taken()));
            if (predecessor().filter(this::isTwin).isPresent()) {
                attributes.put(WorkerView.TWIN, "");
                changeSeat();
            }
            if (!digest.equals(view.digest()) || isBlocked) {
                publish(view.digest());
            }
        }
    }

    private static String digestIn(LeaseRecord record) {
        return record.attributes().getOrDefault(DIGEST, "");
    }

    private Optional<LeaseRecord> predecessor() {
        return rank < 0 ? Optional.empty() : view.predecessorOf(rank);
    }

    private boolean isTwin(LeaseRecord older) {
        return predecessors.showsLife(older)
                || client.held().stream()
                        .anyMatch(lease ->
                                older.leaseId().equals(Optional.of(lease.fence().leaseId())));
    }

    /** Registers before it reads the other workers, so of two that disagree at least one sees the other. While that one may be alive, this one keeps no seat. */
    private void join() throws InterruptedException {
        leave();
        if (conflicting.isPresent() && !isAgreed(seats.taken())) {
            return;
        }
        Optional<Lease> reclaimed = mayReclaim ? reclaim() : Optional.empty();
        mayReclaim = false;
        attributes.putIfAbsent(WorkerView.SINCE, Long.toString(client.clock().wallMillis()));
        register(reclaimed.isPresent() ? reclaimed.get() : seats.take(attributes));
    }

    private Optional<Lease> reclaim() throws InterruptedException {
        Optional<LeaseRecord> former =
                seats.taken().stream().filter(keys::reclaims).findFirst();
        former.flatMap(WorkerView::since).ifPresent(since -> attributes.put(WorkerView.SINCE, since.toString()));
        return former.isPresent() ? seats.reclaim(former.get(), attributes) : Optional.empty();
    }

    private void register(Lease taken) throws InterruptedException {
        try {
            List<LeaseRecord> all = seats.taken();
            if (isAgreed(all)) {
                List<LeaseRecord> alive =
                        seats.alive(all.stream().filter(this::agrees).toList());
                seat = taken;
                bindSeat();
                publishedAttributes = Map.copyOf(attributes);
                see(alive);
            }
        } finally {
            if (seat == null) {
                taken.close();
            }
        }
    }

    /** A worker that leaves keeps a seat all the time, so that none with another number starts beside its work. Any other would count twice. */
    private void changeSeat() throws InterruptedException {
        if (WorkerView.LEAVING.equals(attributes.get(WorkerView.LIMIT))) {
            Lease next = seats.take(attributes);
            leave();
            register(next);
        } else {
            join();
        }
    }

    private boolean isAgreed(List<LeaseRecord> all) throws InterruptedException {
        List<LeaseRecord> others = all.stream().filter(other -> !agrees(other)).toList();
        conflicting = others.stream().findFirst();
        conflicting = conflicts.findUnproven(others);
        if (conflicting.isEmpty()) {
            conflicts = new CountConflicts(client, keys, count);
        }
        return conflicting.isEmpty();
    }

    /**
     * Waits for a heartbeat of the worker with another number that keeps this one out, if there is one. Returns when that one is known to be dead, or after
     * half its ttl.
     *
     * @param joining began before the first {@link #update}
     * @throws CountMismatchException if it is alive
     */
    public void awaitAgreement(Deadline joining) throws InterruptedException {
        while (conflicting.isPresent()) {
            LeaseRecord other = conflicting.get();
            Duration waited = joining.elapsed();
            // requests that took no time mean the clock of a test, on which a wait may never end
            if (waited.isZero() && !conflicts.isSilent(other)) {
                throw conflicts.mismatch(other);
            } else if (waited.isZero() || waited.multipliedBy(2).compareTo(other.ttl()) >= 0) {
                return;
            }
            Waits.await(Waits.timer(client, CountConflicts.pauseFor(other)));
            boolean unused = update();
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
        view = WorkerView.of(alive.stream().filter(this::agrees).toList());
        rank = seat == null ? -1 : view.rankOf(seat.fence().leaseId());
        share = rank < 0 ? 0 : view.shareOf(rank, count);
    }

    private boolean isNextOneAlive() throws InterruptedException {
        List<LeaseRecord> all = view.seats();
        if (rank < 0 || all.size() == 1) {
            return rank == 0;
        }
        LeaseRecord known = all.get((rank + 1) % all.size());
        Optional<LeaseRecord> now =
                client.inspect(known.key()).filter(record -> record.leaseId().equals(known.leaseId()));
        return !seats.alive(now.stream().toList()).isEmpty();
    }

    private void publish(String text) throws InterruptedException {
        client.tryAcquire(keys.forPassing(Part.VIEW, 0, Map.of(DIGEST, text))).ifPresent(Lease::close);
    }

    /** Runs the action, which must not block, when the store tells that a worker has gone. Elsewhere the next round finds that out. */
    public Watch onDeparture(Runnable action) {
        if (!client.traits().capabilities().contains(Capability.PUSH_WATCH)) {
            return Watch.NONE;
        }
        return client.watch(keys.key(Part.VIEW, 0), record -> {
            watched = Optional.of(record);
            if (record.attributes().containsKey(DIGEST) && !record.namesLease() && view.exceeds(digestIn(record))) {
                action.run();
            }
        });
    }

    /** The next update tells the others that this worker takes no more partitions than these. Empty for no limit. */
    void limitTo(OptionalInt partitions) {
        attributes.remove(WorkerView.LIMIT);
        partitions.ifPresent(limit -> attributes.put(WorkerView.LIMIT, Integer.toString(limit)));
    }

    /** The next update tells the others to take what this worker gives up. */
    public void beginToLeave() {
        attributes.put(WorkerView.LIMIT, WorkerView.LEAVING);
    }

    boolean hasSeat() {
        return seat != null && seat.isHeld();
    }

    int share() {
        return share;
    }

    /** Gives the seat up. True if there was one. */
    public boolean leave() {
        Lease left = seat;
        seat = null;
        see(List.of());
        if (left != null) {
            left.close();
        }
        return left != null;
    }

    /** Nobody waits for the work any more, so a client that this thread closes need not wait for the seat. For any thread. */
    public void abandon() {
        abandonedBy = Thread.currentThread();
        bindSeat();
    }

    /** The seat keeps workers with another number out, so it does not belong to the thread that took it: it waits for all work. */
    private synchronized void bindSeat() {
        Optional.ofNullable(seat).ifPresent(held -> ThreadBound.bind(held, abandonedBy));
    }

    /** Lets the others read all seats. */
    public void announceChange() throws InterruptedException {
        publish("");
    }
}
