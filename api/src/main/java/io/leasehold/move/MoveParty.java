package io.leasehold.move;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.move.MoveRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** One of the two stores, as the operator's side of a move uses it. */
record MoveParty(LeaseClient client) {

    /** For one request, or one page of records. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final HolderId HOLDER = HolderId.of("leasehold move");
    private static final Duration SHORTEST_TTL = Duration.ofSeconds(5);

    Optional<MoveRecord> move() throws InterruptedException {
        return client.inspect(MoveRecord.KEY).flatMap(MoveRecord::in);
    }

    /** The record keeps a higher term if it has one. */
    void write(MoveRecord move, long term) throws InterruptedException {
        long present = client.inspect(MoveRecord.KEY).map(LeaseRecord::term).orElse(1L);
        client.acquire(spec(MoveRecord.KEY, Math.max(present, term), move.attributes()), TIMEOUT)
                .release();
    }

    /** It names its term, so no store refuses it as a client that has skipped a step. */
    LeaseSpec spec(String key, long term, Map<String, String> attributes) {
        Map<String, String> own = new HashMap<>(attributes);
        own.remove(LeaseSpec.MINIMUM_HOLD);
        return LeaseSpec.of(key)
                .holder(HOLDER)
                .ttl(Durations.max(SHORTEST_TTL, client.traits().smallestTtl()))
                .term(term)
                .attributes(own);
    }

    long lowestTerm() throws InterruptedException {
        return client.inspect(LeaseAdmin.CLEANUP).map(LeaseRecord::term).orElse(1L);
    }

    void raiseLowestTerm(long term) throws InterruptedException {
        long unused = client.admin().raiseLowestTerm(term, TIMEOUT, damaged -> {
            throw damaged;
        });
    }

    long highestTerm() throws InterruptedException {
        AtomicLong highest = new AtomicLong(lowestTerm());
        scan(record -> highest.accumulateAndGet(record.term(), Math::max));
        return highest.get();
    }

    /** The applications' records that match, by key. */
    List<LeaseRecord> find(Predicate<LeaseRecord> matches) throws InterruptedException {
        Map<String, LeaseRecord> found = new TreeMap<>();
        scan(record -> {
            if (matches.test(record)
                    && !record.key().equals(LeaseAdmin.CLEANUP)
                    && !record.key().equals(MoveRecord.KEY)) {
                found.put(record.key(), record);
            }
        });
        return List.copyOf(found.values());
    }

    /** A damaged record ends the move, because it may hide a holder or a term. */
    private void scan(Consumer<LeaseRecord> visitor) throws InterruptedException {
        client.admin().scan("", TIMEOUT, (records, damaged) -> {
            if (!damaged.isEmpty()) {
                throw damaged.get(0);
            }
            records.forEach(visitor);
        });
    }

    /** By the wall clocks. That only tells the operator whom to look for; the switch itself asks for proof. */
    boolean seemsAlive(LeaseRecord record) {
        return record.namesLease()
                && record.expiresAt().toEpochMilli() > client.clock().wallMillis();
    }

    /** Two URIs may name one store. Then the other client sees a lease of this one. */
    void requireOtherThan(MoveParty other) throws InterruptedException {
        String key = MoveRecord.KEY + "-probe";
        long term = Math.max(
                lowestTerm(), client.inspect(key).map(LeaseRecord::term).orElse(1L));
        try (Lease probe = client.acquire(spec(key, term, Map.of()).shortLived(), TIMEOUT)) {
            if (other.client()
                    .inspect(key)
                    .flatMap(LeaseRecord::leaseId)
                    .equals(Optional.of(probe.fence().leaseId()))) {
                throw new IllegalArgumentException("the old store and the new one are the same");
            }
        }
    }

    void pause(Duration time) throws InterruptedException {
        try {
            client.schedule(() -> {}, time).get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the client is closed", e);
        }
    }
}
