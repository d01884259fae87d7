package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** A provider in real time, with the verbs as a test says them. */
final class Opened implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(5);
    static final Duration TTL = Duration.ofSeconds(30);

    private final LeaseScheduler scheduler = LeaseClock.system().newScheduler("test");
    private final Map<Capability, String> withdrawn = new ConcurrentHashMap<>();
    private final LaterClock clock = new LaterClock();
    private final WriteLeaseProvider provider;

    private Opened(Function<ProviderContext, WriteLeaseProvider> opening) {
        this.provider = opening.apply(new Context());
    }

    static Opened at(String uri) {
        return new Opened(context -> WriteLeaseProviderFactory.open(ProviderSettings.parse(uri), context));
    }

    static Opened with(RedisLeases builder) {
        return by(builder::open);
    }

    static Opened by(Function<ProviderContext, WriteLeaseProvider> opening) {
        return new Opened(opening);
    }

    private final class Context implements ProviderContext {
        @Override
        public LeaseClock clock() {
            return clock;
        }

        @Override
        public LeaseScheduler scheduler() {
            return scheduler;
        }

        @Override
        public void withdrawn(Capability capability, String reason) {
            withdrawn.put(capability, reason);
        }
    }

    /** The machine's clock, with what a test skips. */
    private static final class LaterClock implements LeaseClock {
        private volatile long skippedNanos;
        private volatile long steppedMillis;

        @Override
        public long nanoTime() {
            return LeaseClock.system().nanoTime() + skippedNanos;
        }

        @Override
        public long wallMillis() {
            return LeaseClock.system().wallMillis() + steppedMillis;
        }

        @Override
        public OptionalLong bootNanos() {
            return OptionalLong.empty();
        }

        @Override
        public LeaseScheduler newScheduler(String threadName) {
            return LeaseClock.system().newScheduler(threadName);
        }
    }

    /** So much time passes without a call. */
    void idle(Duration time) {
        clock.skippedNanos += time.toNanos();
    }

    void stepWallClock(Duration step) {
        clock.steppedMillis = step.toMillis();
    }

    WriteLeaseProvider provider() {
        return provider;
    }

    /** As reported to the context. */
    Map<Capability, String> withdrawn() {
        return withdrawn;
    }

    static AcquireRequest request(String key, long seenGeneration, long term) {
        return request(key, seenGeneration, term, TTL);
    }

    static AcquireRequest request(String key, long seenGeneration, long term, Duration ttl) {
        return new AcquireRequest(
                key,
                LeaseId.random(),
                seenGeneration,
                HolderId.of("test"),
                ttl,
                term,
                AcquireRequest.Reclaim.NEVER,
                Map.of());
    }

    long generation(String key) throws InterruptedException {
        return provider.inspect(key, TIMEOUT).map(record -> record.generation()).orElse(0L);
    }

    AcquireResult tryAcquire(String key) throws InterruptedException {
        return tryAcquire(key, 1);
    }

    AcquireResult tryAcquire(String key, long term) throws InterruptedException {
        return provider.acquire(request(key, generation(key), term), TIMEOUT);
    }

    /** Skips the time of a grace period, if there is one. */
    private AcquireResult tryAfterGracePeriod(String key, long term) throws InterruptedException {
        try {
            return tryAcquire(key, term);
        } catch (LeaseUnavailableException e) {
            idle(InGracePeriod.causeOf(e).orElseThrow(() -> e).left());
            return tryAcquire(key, term);
        }
    }

    /** The server lacks the grant, and the heartbeat brings it back. */
    void assertWritesBack(LeaseGuard lost) throws InterruptedException {
        assertThat(generation(lost.key())).isLessThan(lost.token().generation());
        assertThat(beat(lost)).isInstanceOf(HeartbeatResult.StillHeld.class);
        assertThat(generation(lost.key())).isEqualTo(lost.token().generation());
    }

    LeaseGuard acquire(String key) throws InterruptedException {
        return acquire(key, 1);
    }

    LeaseGuard acquire(String key, long term) throws InterruptedException {
        AcquireResult result = tryAfterGracePeriod(key, term);
        assertThat(result).isInstanceOf(AcquireResult.Granted.class);
        return ((AcquireResult.Granted) result).guard();
    }

    /** Tries again while somebody else's release, or a failover, is under way; a grant whose answer was lost in it lasts for a ttl. */
    LeaseGuard acquireOnceFree(String key, long term) {
        AtomicReference<AcquireResult> last = new AtomicReference<>();
        await().atMost(TTL.multipliedBy(3))
                .ignoreExceptionsMatching(Opened::isOfFailover)
                .until(() -> {
                    last.set(tryAfterGracePeriod(key, term));
                    return last.get() instanceof AcquireResult.Granted;
                });
        return ((AcquireResult.Granted) last.get()).guard();
    }

    /** A connection that breaks leaves what was on it unknown. */
    static boolean isOfFailover(Throwable failure) {
        return failure instanceof LeaseUnavailableException || failure instanceof LeaseOutcomeUnknownException;
    }

    HeartbeatResult beat(LeaseGuard guard) throws InterruptedException {
        return provider.heartbeat(new Heartbeat(guard, guard.token().term()), TIMEOUT);
    }

    /** What extends the lease from now on. */
    SharedHeartbeat share(LeaseGuard guard) throws InterruptedException {
        HeartbeatResult result =
                provider.heartbeat(new Heartbeat(guard, guard.token().term(), true), TIMEOUT);
        return ((HeartbeatResult.StillHeld) result).sharedBy().orElseThrow();
    }

    void release(LeaseGuard guard) throws InterruptedException {
        provider.release(new ReleaseRequest(guard.key(), guard.leaseId(), Optional.empty()), TIMEOUT);
    }

    @Override
    public void close() {
        provider.close();
        scheduler.close();
    }
}
