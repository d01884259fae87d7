package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recipe.RecipeKey.Part;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Numbered keys, each held by one participant, which others can find without a listing. Thread-safe.
 *
 * <p>There are four seats at first. The record of the key {@code size-N} says that they were doubled N times. Whoever sits further back makes sure that
 * these records exist, with a term above that of its seat: such a record is never forgotten. So whoever reads the sizes and then each seat finds
 * everybody who sat during the whole call. A restore raises all terms, and only makes these records forgettable until the next one sits there.
 */
final class Seats {

    static final int MOST = 1_024;

    private static final int FIRST = 4;
    private static final int MOST_DOUBLINGS = doublingsFor(MOST - 1);

    /** A holder sends five heartbeats in a ttl, unless its spec says otherwise. */
    private static final int SILENT_PART_OF_TTL = 3;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final Slots slots = new Slots();

    /** Since when each seat that is taken has shown no heartbeat. */
    private final Map<String, Sighting> sightings = new ConcurrentHashMap<>();

    Seats(LeaseClient client, DerivedKeys keys) {
        this.client = client;
        this.keys = keys;
    }

    private static int doublingsFor(int seat) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(seat / FIRST);
    }

    /**
     * Takes a seat without waiting. Others find it from the moment that this returns.
     *
     * @throws LeaseUnavailableException also if all seats are taken
     */
    Lease take(Map<String, String> attributes) throws InterruptedException {
        Slots.Claim claim = number ->
                client.tryAcquire(keys.forWork(Part.SEAT, number, attributes).latestTerm());
        Optional<Lease> taken = slots.takeLast(claim);
        for (int from = 0, to = FIRST; taken.isEmpty() && to <= MOST; from = to, to *= 2) {
            taken = slots.take(from, to, client.clock().nanoTime(), claim);
        }
        Lease seat = taken.orElseThrow(() -> new LeaseUnavailableException(
                "all " + MOST + " seats of '" + keys.spec().key() + "' are taken; that is the limit"));
        try {
            publishSize(
                    doublingsFor(RecipeKey.parse(seat.key()).orElseThrow().number()),
                    seat.token().term());
            return seat;
        } catch (InterruptedException | RuntimeException e) {
            seat.close();
            throw e;
        }
    }

    /** The smaller sizes come first, so none of them has a lower term than a greater one. */
    private void publishSize(int doublings, long termOfSeat) throws InterruptedException {
        if (doublings == 0 || isKept(doublings, termOfSeat)) {
            return;
        }
        publishSize(doublings - 1, termOfSeat);
        LeaseSpec size = keys.forPassing(Part.SIZE, doublings, Map.of()).term(termOfSeat + 1);
        try {
            client.tryAcquire(size).ifPresent(Lease::close); // a refusal publishes the term as well
        } catch (LeaseFencedException e) {
            // the store's lowest term was raised meanwhile, or somebody else has published a higher one
        }
        if (!isKept(doublings, termOfSeat)) {
            throw new LeaseUnavailableException("the term of '" + size.key() + "' could not be raised");
        }
    }

    private boolean isKept(int doublings, long termOfSeat) throws InterruptedException {
        return client.inspect(keys.key(Part.SIZE, doublings))
                .filter(size -> size.term() > termOfSeat)
                .isPresent();
    }

    /** The records of all seats on which somebody works, or did until it died. */
    List<LeaseRecord> taken() throws InterruptedException {
        int doublings = 0;
        while (doublings < MOST_DOUBLINGS
                && client.inspect(keys.key(Part.SIZE, doublings + 1)).isPresent()) {
            doublings++;
        }
        List<LeaseRecord> taken = new ArrayList<>();
        for (int seat = 0; seat < FIRST << doublings; seat++) {
            client.inspect(keys.key(Part.SEAT, seat))
                    .filter(RecipeKey::isAtWork)
                    .ifPresent(taken::add);
        }
        return taken;
    }

    /** As {@link #taken}, without those whose ttl has provably passed. Their seats are freed. */
    List<LeaseRecord> alive() throws InterruptedException {
        List<LeaseRecord> alive = new ArrayList<>();
        for (LeaseRecord seat : taken()) {
            if (isAlive(seat)) {
                alive.add(seat);
            }
        }
        return alive;
    }

    /** Only a grant proves that a holder is gone. The clocks merely choose when that is worth a request. */
    boolean isAlive(LeaseRecord seat) throws InterruptedException {
        long now = client.clock().nanoTime();
        Sighting first = sightings.merge(seat.key(), new Sighting(seat, now), (old, unused) -> old.next(seat, now));
        boolean isSilent =
                Duration.ofNanos(now - first.nanos()).compareTo(seat.ttl().dividedBy(SILENT_PART_OF_TTL)) > 0
                        || seat.expiresAt()
                                .isBefore(Instant.ofEpochMilli(client.clock().wallMillis()));
        if (!isSilent) {
            return true;
        }
        Optional<Lease> freed = client.tryAcquire(passing(seat));
        freed.ifPresent(Lease::close);
        return freed.isEmpty();
    }

    /** The spec with which to wait until the holder of a seat is gone. */
    LeaseSpec passing(LeaseRecord seat) {
        return keys.forPassing(
                Part.SEAT, RecipeKey.parse(seat.key()).orElseThrow().number(), Map.of());
    }
}
