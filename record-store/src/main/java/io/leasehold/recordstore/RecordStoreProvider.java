package io.leasehold.recordstore;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.internal.Caches;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.NotificationFilter.Interest;
import io.leasehold.spi.Sweeper;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * A complete provider over any {@link RecordStore}. A contender takes somebody else's lease only when it knows that the
 * holder has sent no heartbeat for the ttl, and then by compare-and-set on the version that it has seen. It knows this
 * from its own monotonic clock, and from how old the store says that the record is. So no clocks need to be
 * synchronised.
 *
 * <p>If the store does not know how old a record is, a new contender waits for one ttl after its first read.
 * {@link AcquireResult.HeldByOther#retryAfter()} says how much of it is left.
 *
 * <p>Requests: a heartbeat or a release is one write. An acquire of a free key is one write if this provider has seen the key last or the store
 * {@linkplain RecordStore#canGrantIfIdle can grant idle keys}, else a read and a write. The first grant of a key is one write if the store {@linkplain RecordStore#canCreate can create it}, else up to four requests. If somebody else was faster, a write is followed by a read and another write.
 *
 * <p>If a write gets no answer, the record is read to find out what became of it.
 *
 * <p>Has no thread of its own. Thread-safe.
 */
public final class RecordStoreProvider implements WriteLeaseProvider {

    private final RecordStore store;
    private final ProviderContext context;
    private final Protocol protocol;
    private final StoreAdmin admin;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Set<Capability> declared;
    private final OptionalInt maxConcurrentRequests;
    private volatile ProviderTraits traits;

    private RecordStoreProvider(Builder settings, ProviderTraits traits) {
        this.store = settings.store;
        this.context = settings.context;
        this.protocol = new Protocol(settings, this::traits);
        this.admin = new StoreAdmin(protocol, this::requireOpen, () -> keeps(Capability.FORGETS_KEYS));
        this.declared = traits.capabilities();
        this.maxConcurrentRequests = settings.maxConcurrentRequests;
        this.traits = traits;
    }

    /**
     * Starts a provider over a store. The provider closes the store, also if it is never used; if {@link Builder#build()} throws,
     * the store is left to the caller.
     *
     * @param context the clock to observe on, and where a capability that is withdrawn is reported
     * @return a builder with the defaults
     */
    public static Builder over(RecordStore store, ProviderContext context) {
        return new Builder(store, context);
    }

    @Override
    public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
        return protocol.acquire(checked(request), 1, timeout);
    }

    @Override
    public AcquireResult acquireFirst(AcquireRequest request, Duration timeout) throws InterruptedException {
        return protocol.acquireFirst(checked(request), timeout);
    }

    private AcquireRequest checked(AcquireRequest request) {
        requireOpen();
        Session.requireNoSession(request.key());
        boolean mayNotJoin = request.turn() == AcquireRequest.Turn.JOIN && !keeps(Capability.FAIR_QUEUE);
        return wholeMillis(mayNotJoin ? request.withTurn(AcquireRequest.Turn.NONE) : request);
    }

    private boolean keeps(Capability capability) {
        return traits.capabilities().contains(capability);
    }

    /** The record states the ttl in whole milliseconds; a ttl is only ever rounded up, and the guard tells. */
    private AcquireRequest wholeMillis(AcquireRequest request) {
        Duration ttl = request.ttl();
        if (ttl.compareTo(traits.smallestTtl()) < 0 || ttl.compareTo(traits.largestTtl()) > 0) {
            throw new IllegalArgumentException("ttl is " + Durations.text(ttl) + "; the limits are "
                    + Durations.text(traits.smallestTtl()) + " and " + Durations.text(traits.largestTtl()));
        }
        Duration rounded = Duration.ofMillis(ttl.plusNanos(999_999).toMillis());
        return rounded.equals(ttl) ? request : request.withTtl(rounded);
    }

    @Override
    public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
        requireOpen();
        boolean mayNotShare = beat.mayBeShared()
                && !(keeps(Capability.BATCHED_HEARTBEATS)
                        && store.allowsSession(beat.guard().key()));
        return protocol.heartbeat(mayNotShare ? new Heartbeat(beat.guard(), beat.currentTerm()) : beat, timeout);
    }

    @Override
    public ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
        requireOpen();
        return protocol.release(request, timeout);
    }

    @Override
    public boolean canReleaseAndJoin() {
        return keeps(Capability.FAIR_QUEUE);
    }

    @Override
    public ReleaseAndJoinResult releaseAndJoin(ReleaseRequest release, Join next, Duration timeout)
            throws InterruptedException {
        requireOpen();
        AcquireRequest request = next.request();
        if (!request.key().equals(release.key())
                || request.turn() != AcquireRequest.Turn.JOIN
                || request.reclaim() != AcquireRequest.Reclaim.NEVER) {
            throw new IllegalArgumentException("the next request is " + request
                    + "; needed: one that joins the queue of '" + release.key() + "' and reclaims nothing");
        }
        return protocol.releaseAndJoin(release, new Join(wholeMillis(request), next.overtakes()), timeout);
    }

    @Override
    public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
        requireOpen();
        return protocol.inspect(key, timeout);
    }

    @Override
    public List<LeaseRecord> inspectAll(List<String> keys, Duration timeout) throws InterruptedException {
        requireOpen();
        return new RecordScan(protocol).inspect(keys, timeout);
    }

    @Override
    public ProviderTraits traits() {
        return traits;
    }

    @Override
    public OptionalInt maxConcurrentRequests() {
        return maxConcurrentRequests;
    }

    /**
     * Withdraws a promise that the live back end turned out not to keep, and reports it once. The provider stops using
     * it. The author of a store calls this on any thread, at the opening or later. Does not block.
     *
     * @param capability what is not kept
     * @param reason the setting or version that prevents it
     */
    public synchronized void withdraw(Capability capability, String reason) {
        if (!traits.withdrawn().containsKey(capability)) {
            traits = traits.withdraw(capability, reason);
            if (capability == Capability.INSTANT_TAKEOVER) {
                protocol.expiry.dropWitness();
            }
            context.withdrawn(capability, reason);
        }
    }

    /**
     * Takes back a {@link #withdraw} whose reason has passed, and reports it once. Changes nothing if the provider was
     * built without the capability, nor for {@link Capability#INSTANT_TAKEOVER}, whose witness is gone. Does not block.
     */
    public synchronized void restore(Capability capability) {
        if (declared.contains(capability) && capability != Capability.INSTANT_TAKEOVER && !keeps(capability)) {
            traits = traits.restore(capability);
            context.restored(capability);
        }
    }

    /** If the store pushes records, the hint comes for everything but a heartbeat. */
    @Override
    public Watch watch(String key, Runnable mayHaveChanged) {
        return follow(key, Interest.CHANGES, mayHaveChanged);
    }

    /** If the store pushes records, no hint comes for a write that leaves the key with others. */
    @Override
    public Watch watchFree(String key, Runnable mayBeFree) {
        return follow(key, Interest.FREE, mayBeFree);
    }

    /** If the store has mailboxes, only the turns of this provider's own attempts are told. */
    @Override
    public Watch watchTurn(String key, Runnable mayBeMyTurn) {
        return follow(key, Interest.TURN, mayBeMyTurn);
    }

    private Watch follow(String key, Interest interest, Runnable hint) {
        requireOpen();
        NotificationFilter filter = new NotificationFilter(key, interest, hint, protocol);
        try {
            return interest == Interest.TURN ? store.watchMailbox(key, filter) : store.watch(key, filter);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new LeaseUnavailableException("'" + key + "' cannot be watched: " + e, e);
        }
    }

    /**
     * What operators may do.
     *
     * @return never empty
     */
    @Override
    public Optional<LeaseAdmin> admin() {
        return Optional.of(admin);
    }

    @Override
    public Optional<Sweeper> sweeper() {
        return Optional.of(protocol.shortLived);
    }

    int rememberedAttempts() {
        return protocol.attempts.size();
    }

    private void requireOpen() {
        if (closed.get()) {
            throw new IllegalStateException("the provider is closed");
        }
    }

    /** Closes the store, once. Blocks for a moment if sessions are to be deleted. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            if (keeps(Capability.FORGETS_KEYS)) {
                protocol.sessions.close();
            }
            store.close();
        }
    }

    /** Sets up a provider. Not thread-safe. */
    public static final class Builder {

        private static final Duration SMALLEST_TTL = Duration.ofMillis(500);
        private static final int REMEMBERED_LEASES = 262_144;
        private static final int REMEMBERED_KEYS = 10_000;

        /** The next waiter looks twice while a claim lasts, which is a quarter of the ttl, and once when the lease should be over. */
        private static final int LOOKS_PER_TTL = 9;

        final RecordStore store;
        final ProviderContext context;
        ProviderTraits traits = ProviderTraits.of(SMALLEST_TTL);
        HolderWitness witness = HolderWitness.NONE;
        Optional<Observations> observations = Optional.empty();
        int rememberedLeases = REMEMBERED_LEASES;
        int rememberedKeys = REMEMBERED_KEYS;
        double checksPerSecond = Double.POSITIVE_INFINITY;
        OptionalInt maxConcurrentRequests = OptionalInt.empty();
        boolean createsFirst;
        boolean hasOneServer;
        String incarnation = "";
        Predicate<Exception> mayRepeat = error -> false;

        private Builder(RecordStore store, ProviderContext context) {
            this.store = store;
            this.context = context;
        }

        /**
         * Sets all that the features say, in place of what was set before. Without this call, the provider repeats no request that has failed.
         *
         * @param features of the live back end
         */
        public Builder features(StoreFeatures features) {
            features.applyTo(this);
            return this;
        }

        /**
         * What the store keeps, and its bounds; by default a ttl of at least 500 ms and nothing more. Of a store without push, the
         * wake-up and takeover bounds are how often a waiter looks. {@link Capability#CLOCK_FREE_EXPIRY}, {@link Capability#FAIR_QUEUE} and
         * {@link Capability#BATCHED_HEARTBEATS} are added unless they are withdrawn, and {@link Capability#INSTANT_TAKEOVER} if there is a witness.
         *
         * @param traits of the live back end
         * @hidden
         */
        @Internal
        public Builder traits(ProviderTraits traits) {
            this.traits = traits;
            return this;
        }

        /**
         * How many own leases, other keys and observations are remembered, each. By default these are 262,144 leases, and 10,000 of the others.
         * Forgetting costs one read per heartbeat or acquire, or one ttl per takeover.
         *
         * @param rememberedKeys at least 1; above the number of leases this process holds at once
         * @throws IllegalArgumentException if it is below 1
         * @hidden
         */
        @Internal
        public Builder rememberedKeys(int rememberedKeys) {
            if (rememberedKeys < 1) {
                throw new IllegalArgumentException("rememberedKeys is " + rememberedKeys + "; the minimum is 1");
            }
            this.rememberedLeases = rememberedKeys;
            this.rememberedKeys = rememberedKeys;
            return this;
        }

        /**
         * The provider. Does no I/O, except that the witness is asked for this process's identity.
         *
         * @return a provider that the caller closes
         */
        public RecordStoreProvider build() {
            if (traits.withdrawn().containsKey(Capability.INSTANT_TAKEOVER)) {
                witness = HolderWitness.NONE;
            }
            boolean isIdentified = witness.identity().isPresent();
            RecordStoreProvider provider = new RecordStoreProvider(this, liveTraits(isIdentified));
            if (!isIdentified && !witness.equals(HolderWitness.NONE)) {
                provider.withdraw(Capability.INSTANT_TAKEOVER, "this process cannot be identified to others");
            }
            return provider;
        }

        private ProviderTraits liveTraits(boolean isIdentified) {
            Set<Capability> kept =
                    EnumSet.of(Capability.CLOCK_FREE_EXPIRY, Capability.FAIR_QUEUE, Capability.BATCHED_HEARTBEATS);
            kept.removeAll(traits.withdrawn().keySet());
            kept.addAll(traits.capabilities());
            if (isIdentified) {
                kept.add(Capability.INSTANT_TAKEOVER);
            }
            return new ProviderTraits(
                    kept,
                    traits.withdrawn(),
                    traits.smallestTtl(),
                    traits.largestTtl(),
                    traits.wakeUpBound(),
                    traits.takeoverBound(),
                    Math.max(traits.requestsPerTtlWaiting(), LOOKS_PER_TTL),
                    traits.pollInterval(),
                    traits.callsPerRequest());
        }
    }

    /**
     * Proves that a holder is gone without waiting for its ttl, where a back end allows such a proof. What cannot be proved is left
     * to the observed ttl.
     */
    public interface HolderWitness {

        /** A back end that can prove nothing. */
        HolderWitness NONE = new HolderWitness() {
            @Override
            public Optional<String> identity() {
                return Optional.empty();
            }

            @Override
            public boolean isProvablyGone(String identity) {
                return false;
            }
        };

        /**
         * What to publish in the record of a grant made here, for the witness of a contender.
         *
         * @return empty if this holder cannot be identified
         */
        Optional<String> identity();

        /**
         * Whether everything that the identity names has ended, for certain.
         *
         * @param identity from a record; possibly written elsewhere, by another version, or damaged
         * @return false whenever there is a doubt
         */
        boolean isProvablyGone(String identity);
    }

    /**
     * Remembers since when a contender has seen somebody else's lease without a change. A takeover depends on nothing
     * else: a contender may take a key when it has shown the same mark for the ttl that its record states.
     *
     * <p>The default keeps this in memory. A process that tries once and ends, such as a command that cron starts, would begin again each
     * time and never take over. It passes an implementation to {@link StoreFeatures.Builder#observations} that keeps key, mark and
     * the time since boot in a file.
     */
    @FunctionalInterface
    public interface Observations {

        /**
         * Notes that an answer which has just arrived showed this mark, and tells since when. Called on any thread.
         *
         * @param mark a short text that changes with each grant, heartbeat and reservation
         * @param age how long the store has had the record already; zero if it does not know
         * @return how long the key has shown this mark. It may be too short, but never too long
         */
        Duration unchangedFor(String key, String mark, Duration age);

        /**
         * Keeps observations in memory, by a monotonic clock.
         *
         * @param clock the contender's clock
         * @param keys how many keys are remembered, at least 1. If a key is forgotten, its contender waits for one more ttl
         * @return observations that end with this process
         */
        static Observations inMemory(LeaseClock clock, int keys) {
            record Sighting(String mark, long sinceNanos) {}

            Map<String, Sighting> sightings = Caches.bounded(keys);
            return (key, mark, age) -> {
                long now = clock.nanoTime();
                Sighting told = new Sighting(mark, now - age.toNanos());
                Sighting first = sightings.merge(key, told, (old, latest) -> {
                    boolean isOlder = old.mark().equals(mark) && old.sinceNanos() - latest.sinceNanos() <= 0;
                    return isOlder ? old : latest;
                });
                return Duration.ofNanos(Math.max(0, now - first.sinceNanos()));
            };
        }
    }
}
