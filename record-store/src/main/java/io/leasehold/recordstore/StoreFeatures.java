package io.leasehold.recordstore;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.ProviderTraits;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.recordstore.RecordStoreProvider.Observations;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Everything in which one {@link RecordStore} differs from another, apart from its requests. A factory declares what its stores have at best. Each store
 * then says in {@link RecordStore#features} what its server and its settings change. Immutable.
 *
 * <pre>{@code
 * StoreFeatures.builder()
 *         .capabilities(Capability.SURVIVES_RESTART, Capability.FORGETS_KEYS)
 *         .pollInterval(Duration.ofMillis(20))
 *         .build();
 * }</pre>
 */
public final class StoreFeatures {

    private static final int POLLS_PER_TTL = 4;
    private static final WaitBound UNTIL_NEXT_POLL = new WaitBound(Duration.ofSeconds(1), 1.25 / POLLS_PER_TTL);

    /** A copy that nobody changes. */
    private final Builder values;

    private StoreFeatures(Builder values) {
        this.values = new Builder(values);
    }

    /** {@return a builder with the defaults, which suit a store that only reads, writes and lists} */
    public static Builder builder() {
        return new Builder();
    }

    /** {@return a builder that begins with these features} */
    public Builder toBuilder() {
        return new Builder(values);
    }

    /** {@return the capabilities and the bounds that a provider with these features reports} */
    public ProviderTraits traits() {
        ProviderTraits traits = ProviderTraits.of(values.minimumTtl, values.capabilities.toArray(Capability[]::new))
                .withPollInterval(values.pollInterval)
                .withCallsPerRequest(values.callsPerRequest);
        for (Map.Entry<Capability, String> missing : values.withdrawn.entrySet()) {
            traits = traits.withdraw(missing.getKey(), missing.getValue());
        }
        if (values.waiting.isPresent()) {
            Waiting waiting = values.waiting.get();
            return traits.withWaiting(waiting.wakeUp(), waiting.takeover(), waiting.requestsPerTtl());
        }
        return traits.capabilities().contains(Capability.PUSH_WATCH)
                ? traits
                : traits.withWaiting(UNTIL_NEXT_POLL, UNTIL_NEXT_POLL, POLLS_PER_TTL);
    }

    void applyTo(RecordStoreProvider.Builder provider) {
        provider.traits = traits();
        provider.checksPerSecond = values.checksPerSecond;
        provider.createsFirst = values.createsFirst;
        provider.maxConcurrentRequests = values.maxConcurrentRequests;
        provider.incarnation = values.serverEpoch;
        provider.hasOneServer = values.hasOneServer;
        provider.mayRepeat = values.mayRepeat;
        provider.witness = values.witness;
        provider.observations = values.observations;
    }

    private record Waiting(WaitBound wakeUp, WaitBound takeover, int requestsPerTtl) {}

    /** Collects the features. Not thread-safe. */
    public static final class Builder {

        private final Set<Capability> capabilities =
                EnumSet.of(Capability.CLOCK_FREE_EXPIRY, Capability.FAIR_QUEUE, Capability.BATCHED_HEARTBEATS);
        private final Map<Capability, String> withdrawn = new EnumMap<>(Capability.class);
        private Duration minimumTtl = Duration.ofMillis(500);
        private Duration pollInterval = Duration.ofSeconds(1);
        private Optional<Waiting> waiting = Optional.empty();
        private double checksPerSecond = Double.POSITIVE_INFINITY;
        private OptionalInt maxConcurrentRequests = OptionalInt.empty();
        private int callsPerRequest = 1;
        private boolean createsFirst;
        private boolean hasOneServer;
        private String serverEpoch = "";
        private Predicate<Exception> mayRepeat = error -> true;
        private HolderWitness witness = HolderWitness.NONE;
        private Optional<Observations> observations = Optional.empty();

        private Builder() {}

        private Builder(Builder other) {
            capabilities.addAll(other.capabilities);
            withdrawn.putAll(other.withdrawn);
            minimumTtl = other.minimumTtl;
            pollInterval = other.pollInterval;
            waiting = other.waiting;
            checksPerSecond = other.checksPerSecond;
            createsFirst = other.createsFirst;
            maxConcurrentRequests = other.maxConcurrentRequests;
            callsPerRequest = other.callsPerRequest;
            hasOneServer = other.hasOneServer;
            serverEpoch = other.serverEpoch;
            mayRepeat = other.mayRepeat;
            witness = other.witness;
            observations = other.observations;
        }

        /**
         * Adds guarantees of the store. {@link Capability#PUSH_WATCH} needs {@link RecordStore#watch}, and {@link Capability#FORGETS_KEYS} needs
         * {@link RecordStore#delete}. Every store has {@link Capability#FAIR_QUEUE}, {@link Capability#BATCHED_HEARTBEATS} and
         * {@link Capability#CLOCK_FREE_EXPIRY} already.
         */
        public Builder capabilities(Capability... added) {
            Collections.addAll(capabilities, added);
            return this;
        }

        /**
         * Withdraws a capability because of the user's own settings. Nothing is logged. What may surprise the user, or may change later, is reported
         * to {@link io.leasehold.ProviderContext#withdrawn} instead.
         *
         * @param reason shown by {@code leasehold doctor}; it names the setting
         */
        public Builder without(Capability capability, String reason) {
            withdrawn.put(capability, reason);
            return this;
        }

        /**
         * Sets the shortest ttl that the provider accepts; 500 ms if not set. A heartbeat has to fit into a third of it.
         *
         * @throws IllegalArgumentException if it is negative
         */
        public Builder minimumTtl(Duration minimumTtl) {
            if (minimumTtl.isNegative()) {
                throw new IllegalArgumentException(
                        "the minimum ttl is " + Durations.text(minimumTtl) + "; the minimum is 0");
            }
            this.minimumTtl = minimumTtl;
            return this;
        }

        /**
         * Sets the shortest time between two reads of a waiter that is not notified; 1 s if not set. Choose a shorter one if reads cost little.
         *
         * @throws IllegalArgumentException if it is negative
         */
        public Builder pollInterval(Duration pollInterval) {
            if (pollInterval.isNegative()) {
                throw new IllegalArgumentException(
                        "the poll interval is " + Durations.text(pollInterval) + "; the minimum is 0");
            }
            this.pollInterval = pollInterval;
            return this;
        }

        /**
         * States the bounds that the TCK holds waiters to, see {@link ProviderTraits}. If not set, both times are 1 s with
         * {@link Capability#PUSH_WATCH}, and else about a third of the ttl more.
         */
        public Builder waiting(WaitBound wakeUp, WaitBound takeover, int requestsPerTtl) {
            this.waiting = Optional.of(new Waiting(wakeUp, takeover, requestsPerTtl));
            return this;
        }

        /**
         * Limits the reads with which a client that holds many leases checks that their records are still there. If not set, it reads each record
         * once in 50 heartbeats.
         *
         * @param checksPerSecond 0 for none
         * @throws IllegalArgumentException if it is negative
         */
        public Builder maxChecksPerSecond(int checksPerSecond) {
            if (checksPerSecond < 0) {
                throw new IllegalArgumentException("checks per second are " + checksPerSecond + "; the minimum is 0");
            }
            this.checksPerSecond = checksPerSecond;
            return this;
        }

        /**
         * Lets an acquire write a key that the provider does not know, instead of reading it first. This saves a request if the store
         * answers a refused write with the present record ({@link RecordStore.Written#refusedFor}).
         */
        public Builder createFirst() {
            createsFirst = true;
            return this;
        }

        /**
         * Names the present server epoch of a store that gets a new identity when it is restored from a backup. A key whose record is of
         * another epoch is then granted only to a higher term, because its tokens may have been given before.
         *
         * @param serverEpoch an id; empty if it is not known
         */
        public Builder serverEpoch(String serverEpoch) {
            this.serverEpoch = serverEpoch;
            return this;
        }

        /**
         * Says how many requests the store takes at once, for example the size of its connection pool. The client then queues its calls itself, and
         * keeps a quarter of that number free for heartbeats. If not set, the client sends every call at once. A {@link RecordStore#readAll} counts as
         * one request, so leave room in the pool if it sends several.
         *
         * @throws IllegalArgumentException if it is below 2
         */
        public Builder maxConcurrentRequests(int requests) {
            if (requests < 2) {
                throw new IllegalArgumentException("maxConcurrentRequests is " + requests
                        + "; the minimum is 2, so that one is left for heartbeats");
            }
            this.maxConcurrentRequests = OptionalInt.of(requests);
            return this;
        }

        /**
         * Says that the store sends the requests of several calls together while all {@linkplain #maxConcurrentRequests its requests} are under way; 1 if not
         * set. See {@link ProviderTraits#callsPerRequest}.
         *
         * @throws IllegalArgumentException if it is below 1
         */
        public Builder callsPerRequest(int calls) {
            if (calls < 1) {
                throw new IllegalArgumentException("callsPerRequest is " + calls + "; the minimum is 1");
            }
            this.callsPerRequest = calls;
            return this;
        }

        /** Says whether {@link RecordStore#life} is the same for all keys; false if not set. That makes the heartbeat of many leases cheaper. */
        public Builder oneServer(boolean hasOneServer) {
            this.hasOneServer = hasOneServer;
            return this;
        }

        /**
         * Says after which errors of the store the provider repeats a read, or a write that grants and ends nothing. It repeats them within the
         * call's timeout. If not set, it does so after all errors. Leave out those that will not pass, such as a missing right, so that the caller
         * hears of them at once.
         *
         * <p>The provider never repeats a request if no connection could be made, if the record is damaged, or after an error in the program,
         * such as an {@link IllegalArgumentException}.
         */
        public Builder repeatAfter(Predicate<Exception> mayPass) {
            this.mayRepeat = mayPass;
            return this;
        }

        /** Lets a contender take over at once from a holder that is provably gone, see {@link Capability#INSTANT_TAKEOVER}. */
        public Builder witness(HolderWitness witness) {
            this.witness = witness;
            return this;
        }

        /** Keeps what contenders have seen of other holders beyond the end of the provider; in memory if not set. */
        public Builder observations(Observations observations) {
            this.observations = Optional.of(observations);
            return this;
        }

        /** {@return the features} The builder can be used again. */
        public StoreFeatures build() {
            return new StoreFeatures(this);
        }
    }
}
