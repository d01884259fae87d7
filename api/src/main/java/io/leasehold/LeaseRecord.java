package io.leasehold;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The published state of a key. Its generation only grows. Free, released and expired are states of it. A record has no
 * ttl: it stays until it is deleted ({@link LeaseAdmin#forget}). A key that was never used is a record of generation 0.
 *
 * @param term the highest term ever published for the key, at least 1
 * @param grantedTerm the term of the current or last grant, at most {@code term}; 1 if never granted
 * @param generation the count of grants; 0 if never granted
 * @param leaseId the only proof of ownership; empty when the key is free
 * @param holder who was granted last, for people
 * @param ttl how long the current grant lasts without a heartbeat; {@link Duration#ZERO} if never granted
 * @param beat the count of heartbeats of the current grant
 * @param acquiredAt when the last grant was made, by a wall clock, for people
 * @param expiresAt when the grant ends without a further heartbeat, by a wall clock, for people
 * @param lastReleased the lease id released or given up last; makes a release repeatable
 * @param incarnation the server epoch in which this was written; empty if the store has no epochs
 * @param reservedFor the successor named by the last release, for whom the key stays reserved for one ttl. While the key is held: the successor
 *     that an operator has named
 * @param revoked that and by whom the current or last grant was taken away
 * @param process the holder's process, where the provider can prove that it is gone (file only)
 * @param attributes small texts published with the grant, such as the leader's address
 * @param queue who waits for the key, first come, first served. The write that releases the key grants it to the first
 * @param claim how long the current grant lasts until its first heartbeat, if a release made it; else zero
 * @param mailbox where the store notifies the holder of its grant, in the write that makes it; else empty
 * @param session what keeps the lease as well, together with others of its client, and its slot there; else empty
 */
public record LeaseRecord(
        String key,
        long term,
        long grantedTerm,
        long generation,
        Optional<LeaseId> leaseId,
        Optional<HolderId> holder,
        Duration ttl,
        long beat,
        Instant acquiredAt,
        Instant expiresAt,
        Optional<LeaseId> lastReleased,
        String incarnation,
        Optional<HolderId> reservedFor,
        Optional<Revocation> revoked,
        Optional<String> process,
        Map<String, String> attributes,
        List<Waiter> queue,
        Duration claim,
        String mailbox,
        String session) {

    /** Copies attributes and queue. */
    public LeaseRecord {
        attributes = Map.copyOf(attributes);
        queue = List.copyOf(queue);
    }

    /**
     * A place in the queue, with all that a grant needs. Its term is that of the record: a higher term empties the queue.
     *
     * @param leaseId of the attempt; the grant gets it
     * @param mailbox where the store notifies this waiter that its turn has come; empty if it notifies everybody
     */
    public record Waiter(
            LeaseId leaseId,
            HolderId holder,
            Duration ttl,
            Optional<String> process,
            String mailbox,
            Map<String, String> attributes) {

        /** Copies the attributes. */
        public Waiter {
            attributes = Map.copyOf(attributes);
        }
    }

    /**
     * How long the current grant lasts without a heartbeat: the claim until the first one, then the ttl. This is the time that a
     * contender has to see lease id and heartbeat unchanged.
     */
    public Duration lasts() {
        return claim.isZero() ? ttl : claim;
    }

    /** Tells how many waiters are in front of an attempt; empty if it is not in the queue. */
    public OptionalInt placeOf(LeaseId attempt) {
        for (int place = 0; place < queue.size(); place++) {
            if (queue.get(place).leaseId().equals(attempt)) {
                return OptionalInt.of(place);
            }
        }
        return OptionalInt.empty();
    }

    /**
     * An operator's act, kept until the grant after the next.
     *
     * @param leaseId the lease taken away
     * @param at when, by a wall clock
     */
    public record Revocation(LeaseId leaseId, String who, String why, Instant at) {}

    /** The state of a key that nobody ever acquired: a record of term 1 and generation 0. */
    public static LeaseRecord neverUsed(String key) {
        return new Builder(key).build();
    }

    /** Whether the record names a lease. It may have expired: that is decided by the provider, not by the record. */
    public boolean namesLease() {
        return leaseId.isPresent();
    }

    /** The token of the current or last grant; empty if never granted. */
    public Optional<FencingToken> token() {
        return generation == 0 ? Optional.empty() : Optional.of(new FencingToken(grantedTerm, generation));
    }

    /** A builder that starts from this record. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a record from a key that was never used, or from another record. Each method sets the field of its name. Not thread-safe. */
    public static final class Builder {
        private final String key;
        private long term = 1;
        private long grantedTerm = 1;
        private long generation;
        private Optional<LeaseId> leaseId = Optional.empty();
        private Optional<HolderId> holder = Optional.empty();
        private Duration ttl = Duration.ZERO;
        private long beat;
        private Instant acquiredAt = Instant.EPOCH;
        private Instant expiresAt = Instant.EPOCH;
        private Optional<LeaseId> lastReleased = Optional.empty();
        private String incarnation = "";
        private Optional<HolderId> reservedFor = Optional.empty();
        private Optional<Revocation> revoked = Optional.empty();
        private Optional<String> process = Optional.empty();
        private Map<String, String> attributes = Map.of();
        private List<Waiter> queue = List.of();
        private Duration claim = Duration.ZERO;
        private String mailbox = "";
        private String session = "";

        /** Starts from a key never used. */
        public Builder(String key) {
            this.key = key;
        }

        private Builder(LeaseRecord from) {
            this.key = from.key;
            this.term = from.term;
            this.grantedTerm = from.grantedTerm;
            this.generation = from.generation;
            this.leaseId = from.leaseId;
            this.holder = from.holder;
            this.ttl = from.ttl;
            this.beat = from.beat;
            this.acquiredAt = from.acquiredAt;
            this.expiresAt = from.expiresAt;
            this.lastReleased = from.lastReleased;
            this.incarnation = from.incarnation;
            this.reservedFor = from.reservedFor;
            this.revoked = from.revoked;
            this.process = from.process;
            this.attributes = from.attributes;
            this.queue = from.queue;
            this.claim = from.claim;
            this.mailbox = from.mailbox;
            this.session = from.session;
        }

        public Builder queue(List<Waiter> queue) {
            this.queue = queue;
            return this;
        }

        public Builder claim(Duration claim) {
            this.claim = claim;
            return this;
        }

        public Builder mailbox(String mailbox) {
            this.mailbox = mailbox;
            return this;
        }

        public Builder session(String session) {
            this.session = session;
            return this;
        }

        public Builder term(long term) {
            this.term = term;
            return this;
        }

        public Builder grantedTerm(long grantedTerm) {
            this.grantedTerm = grantedTerm;
            return this;
        }

        public Builder generation(long generation) {
            this.generation = generation;
            return this;
        }

        public Builder leaseId(LeaseId leaseId) {
            this.leaseId = Optional.of(leaseId);
            return this;
        }

        public Builder holder(HolderId holder) {
            this.holder = Optional.of(holder);
            return this;
        }

        public Builder ttl(Duration ttl) {
            this.ttl = ttl;
            return this;
        }

        public Builder beat(long beat) {
            this.beat = beat;
            return this;
        }

        public Builder acquiredAt(Instant acquiredAt) {
            this.acquiredAt = acquiredAt;
            return this;
        }

        public Builder expiresAt(Instant expiresAt) {
            this.expiresAt = expiresAt;
            return this;
        }

        public Builder lastReleased(LeaseId lastReleased) {
            this.lastReleased = Optional.of(lastReleased);
            return this;
        }

        public Builder incarnation(String incarnation) {
            this.incarnation = incarnation;
            return this;
        }

        public Builder reservedFor(HolderId reservedFor) {
            this.reservedFor = Optional.of(reservedFor);
            return this;
        }

        public Builder revoked(Revocation revoked) {
            this.revoked = Optional.of(revoked);
            return this;
        }

        public Builder process(String process) {
            this.process = Optional.of(process);
            return this;
        }

        /** Clears the lease id: the key is free. */
        public Builder free() {
            this.leaseId = Optional.empty();
            return this;
        }

        public Builder withoutLastReleased() {
            this.lastReleased = Optional.empty();
            return this;
        }

        public Builder unreserved() {
            this.reservedFor = Optional.empty();
            return this;
        }

        public Builder unrevoked() {
            this.revoked = Optional.empty();
            return this;
        }

        public Builder withoutProcess() {
            this.process = Optional.empty();
            return this;
        }

        public Builder attributes(Map<String, String> attributes) {
            this.attributes = attributes;
            return this;
        }

        public LeaseRecord build() {
            return new LeaseRecord(
                    key,
                    term,
                    grantedTerm,
                    generation,
                    leaseId,
                    holder,
                    ttl,
                    beat,
                    acquiredAt,
                    expiresAt,
                    lastReleased,
                    incarnation,
                    reservedFor,
                    revoked,
                    process,
                    attributes,
                    queue,
                    claim,
                    mailbox,
                    session);
        }
    }
}
