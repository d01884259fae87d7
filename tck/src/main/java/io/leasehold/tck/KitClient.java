package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.history.Actor;
import io.leasehold.history.Entry;
import io.leasehold.history.Kind;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import io.leasehold.tck.internal.harness.QueuedNotifications;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/**
 * One process in a test: a provider of its own on the shared back end, behind a network that the test can break, with a clock that the
 * test can bend, and the production client over it. In virtual time everything runs on the test's thread.
 *
 * <p>Methods that take a key or a {@link LeaseGuard} ask the provider. {@link #lease} and {@link #waitFor} ask the production client.
 */
final class KitClient implements AutoCloseable {

    /** From how many leases on a client extends them together. With 1, the whole kit runs with shared heartbeats. */
    private static final int SHARED_FROM = Integer.getInteger("leasehold.tck.shared-from", 8);

    /** More than the other clients of one test ever win in a row. */
    private static final int ATTEMPTS = 1_000;

    private final Kit kit;
    private final HolderId holder;
    private final Actor direct;
    private final ClientClock clock;
    private final LeaseScheduler scheduler;
    private final WriteLeaseProvider opened;
    private final FlakyProvider provider;
    private final LeaseClient leases;
    private final List<LeaseEvent> events = new CopyOnWriteArrayList<>();
    private long term = 1;

    KitClient(Kit kit, String name) {
        this.kit = kit;
        this.holder = HolderId.of(name);
        this.direct = kit.newActor(holder);
        this.clock = new ClientClock(kit.time().clock());
        this.scheduler = clock.newScheduler("tck-" + name);
        this.opened = kit.fixture().open(new Context());
        this.provider = new FlakyProvider(
                kit.time().waitsForThreads()
                        ? new QueuedNotifications(opened, kit.time().clock())
                        : opened);
        LeaseClient.Builder builder = builder().listener(events::add).listener(kit.recorder(this));
        if (kit.time().isVirtual()) {
            builder.requestExecutor(Runnable::run).callbackExecutor(Runnable::run);
        }
        this.leases = kit.parts().engine(builder.open());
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
            Instant at = Instant.ofEpochMilli(clock.wallMillis());
            events.add(new LeaseEvent.CapabilityWithdrawn(capability, reason, at, clock.nanoTime()));
        }
    }

    private LeaseClient.Builder builder() {
        LeaseClock engineClock = kit.parts().clock(clock);
        return LeaseClient.builder()
                .provider(kit.parts().provider(provider, engineClock))
                .shareHeartbeatsFrom(SHARED_FROM)
                .clock(engineClock)
                .holder(holder)
                .keepLeasesAtShutdown();
    }

    /** Opens another production client of this process, with threads of its own in virtual time, too. The caller closes it. */
    LeaseClient newEngine() {
        return kit.parts().engine(builder().open());
    }

    /** The provider, with the script of its faults. */
    FlakyProvider provider() {
        return provider;
    }

    /** The provider as the fixture has opened it. Its calls meet no scripted fault, and are not part of the history. */
    WriteLeaseProvider bare() {
        return opened;
    }

    /** How many requests of these kinds the client sent, whatever became of them. */
    int requests(Verb... verbs) {
        return Stream.of(verbs).mapToInt(provider::requests).sum();
    }

    /** Sends a request that meets a fault, so that the client cannot know whether it was applied. */
    void requireNoAnswer(Verb verb, Fault fault, ThrowingCallable request) {
        provider.next(verb, fault);
        assertThatThrownBy(request, "a request without an answer (%s, %s)", verb, fault)
                .isInstanceOf(LeaseOutcomeUnknownException.class);
    }

    /** The production client over the provider. */
    LeaseClient leases() {
        return leases;
    }

    ClientClock clock() {
        return clock;
    }

    HolderId holder() {
        return holder;
    }

    /** What the production client and the provider reported so far. */
    <E extends LeaseEvent> List<E> events(Class<E> type) {
        return events.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Sets the term of the direct requests from now on. It is 1 at first. */
    KitClient inTerm(long next) {
        term = next;
        return this;
    }

    /** A request with a new lease id and the kit's ttl. */
    AcquireRequest request(String key, long seenGeneration) {
        return request(key, LeaseId.random(), seenGeneration);
    }

    AcquireRequest request(String key, LeaseId leaseId, long seenGeneration) {
        return new AcquireRequest(key, leaseId, seenGeneration, holder, kit.ttl(), term, Reclaim.NEVER, Map.of());
    }

    /** Sends one request. Like all direct requests it is part of the history; a caller without an engine never believes in its lease. */
    AcquireResult acquire(AcquireRequest request) {
        kit.record(direct, new Entry.AcquireCalled(request.key(), request.leaseId(), request.term()));
        long called = kit.nanoTime();
        AcquireResult result = Unchecked.call(() -> provider.acquire(request, kit.timeout()));
        if (result instanceof AcquireResult.Granted granted) {
            kit.record(direct, new Entry.Granted(granted.guard().fence(), called));
        }
        return result;
    }

    /** Tries to get the key as an engine does: with the generation seen, and again if another client was faster. */
    AcquireResult tryAcquire(String key) {
        return tryAcquire(key, kit.ttl());
    }

    AcquireResult tryAcquire(String key, Duration ttl) {
        try {
            return tryAcquireNow(key, ttl);
        } catch (LeaseUnavailableException e) { // an earlier fault may have begun a grace period
            kit.pass(InGracePeriod.causeOf(e).orElseThrow(() -> e).left().plus(ttl.dividedBy(10)));
            return tryAcquireNow(key, ttl);
        }
    }

    /** As {@link #tryAcquire}, but it throws during a grace period. */
    AcquireResult tryAcquireNow(String key, Duration ttl) {
        AcquireResult result = acquire(request(key, generation(key)).withTtl(ttl));
        for (int i = 0; i < ATTEMPTS && result instanceof AcquireResult.Spent spent; i++) {
            result = acquire(request(key, spent.record().generation()).withTtl(ttl));
        }
        return noted(result);
    }

    private AcquireResult noted(AcquireResult result) {
        if (result instanceof AcquireResult.Granted granted) {
            kit.granted(granted.guard().fence());
        }
        return result;
    }

    /** Tries to get a key that another client holds, and must be refused. */
    AcquireResult.HeldByOther requireRefused(String key, String story) {
        return assertInstanceOf(AcquireResult.HeldByOther.class, tryAcquire(key), story);
    }

    /** Gets the key, or the test fails. */
    LeaseGuard grant(String key) {
        return granted(key, tryAcquire(key));
    }

    /** Sends a request that must be granted. */
    LeaseGuard grant(AcquireRequest request) {
        return granted(request.key(), noted(acquire(request)));
    }

    private LeaseGuard granted(String key, AcquireResult result) {
        if (result instanceof AcquireResult.Granted granted) {
            return granted.guard();
        }
        throw new AssertionError("'" + key + "' should be granted to " + holder + ", but the answer is " + result);
    }

    /**
     * Gets a key whose holder sends no heartbeats, as soon as that is possible. The test fails if it takes longer than {@link
     * Kit#takeoverLimit()}. Time passes.
     */
    LeaseGuard takeOver(String key) {
        Duration left = kit.takeoverLimit();
        AcquireResult result = tryAcquire(key);
        while (result instanceof AcquireResult.HeldByOther held && !left.isZero()) {
            Duration pause = Durations.min(held.retryAfter(), left);
            kit.pass(pause);
            left = left.minus(pause);
            result = tryAcquire(key);
        }
        return granted(key, result);
    }

    HeartbeatResult heartbeat(LeaseGuard guard) {
        long called = kit.nanoTime();
        HeartbeatResult result = Unchecked.call(() -> provider.heartbeat(new Heartbeat(guard, term), kit.timeout()));
        if (result instanceof HeartbeatResult.StillHeld held) {
            kit.record(direct, new Entry.Extended(held.guard().fence(), called, called));
        }
        return result;
    }

    /** For a request that races the end of its lock. A lock service's driver may throw then, as in "no such lease", and a client just asks again. */
    Object racing(Supplier<Object> request) {
        try {
            return request.get();
        } catch (LeaseOutcomeUnknownException e) {
            if (!provider.isLockService()) {
                throw e;
            }
            return e;
        }
    }

    /** Sends a heartbeat that must extend the lease. */
    LeaseGuard requireKept(LeaseGuard guard, String story) {
        return assertInstanceOf(HeartbeatResult.StillHeld.class, heartbeat(guard), story)
                .guard();
    }

    /** Sends a heartbeat of a lease that is over, and must be told so. */
    void requireLost(LeaseGuard guard, String story) {
        assertInstanceOf(HeartbeatResult.Lost.class, heartbeat(guard), story);
    }

    ReleaseResult release(LeaseGuard guard) {
        return release(guard.key(), guard.leaseId());
    }

    ReleaseResult release(String key, LeaseId leaseId) {
        long called = kit.nanoTime();
        ReleaseResult result = Unchecked.call(() -> provider.release(new ReleaseRequest(key, leaseId), kit.timeout()));
        if (result instanceof ReleaseResult.Released) {
            kit.record(direct, new Entry.ReleaseAnswered(key, leaseId, called, Kind.OK, "released"));
        }
        return result;
    }

    /** Sends a release that may free nothing. */
    void requireNotHeld(String key, LeaseId leaseId, String story) {
        ReleaseResult result = release(key, leaseId);
        if (!provider.isLockService()) { // whose answer is always the same; the holder's next heartbeat tells
            assertInstanceOf(ReleaseResult.NotHeld.class, result, story);
        }
    }

    /** Reads the record. It has generation 0 if the key was never used. */
    LeaseRecord inspect(String key) {
        return Unchecked.call(() -> provider.inspect(key, kit.timeout())).orElseGet(() -> LeaseRecord.neverUsed(key));
    }

    /** What an attempt names as the generation that it has seen. A lock service has no use for it. */
    long generation(String key) {
        return provider.isLockService() ? 0 : inspect(key).generation();
    }

    /** A lock service tells this only by a grant. */
    boolean isFree(String key) {
        if (!provider.isLockService()) {
            return !inspect(key).namesLease();
        }
        AcquireRequest probe = request(key, 0);
        boolean isGranted = acquire(probe) instanceof AcquireResult.Granted;
        if (isGranted) {
            release(key, probe.leaseId());
        }
        return isGranted;
    }

    /** Deletes the records of all keys with the prefix that are not in use, as an operator does. */
    void forget(String prefix) {
        LeaseAdmin admin = provider.admin().orElseThrow();
        LeaseAdmin.Forgotten forgotten = Unchecked.call(() -> admin.forget(prefix, Duration.ZERO, kit.timeout()));
        if (!forgotten.retryAfter().isZero()) { // another client of the same server is deleting, too
            kit.pass(forgotten.retryAfter());
            forget(prefix);
        }
    }

    /** A spec with the kit's ttl. */
    LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(kit.ttl());
    }

    /** Gets a lease of the production client, which keeps it alive, or the test fails. */
    Lease lease(String key) {
        return lease(spec(key));
    }

    Lease lease(LeaseSpec spec) {
        return tryLease(spec)
                .orElseThrow(() -> new AssertionError("'" + spec.key() + "' should be granted to " + holder
                        + ", but it is held" + (provider.isLockService() ? "" : ": " + inspect(spec.key()))));
    }

    Optional<Lease> tryLease(LeaseSpec spec) {
        return Unchecked.call(() -> leases.tryAcquire(spec));
    }

    /** Lets the production client wait for the key, longer than any test takes. */
    CompletableFuture<Lease> waitFor(String key) {
        return waitFor(spec(key));
    }

    private CompletableFuture<Lease> waitFor(LeaseSpec spec) {
        return leases.acquireAsync(spec, Duration.ofHours(1));
    }

    /** As {@link #waitFor(String)}, for a key that is held. Returns once the back end has answered, so that later waiters arrive later. */
    CompletableFuture<Lease> queueFor(String key) {
        AtomicBoolean isAnswered = new AtomicBoolean();
        CompletableFuture<Lease> wait = waitFor(spec(key).onHeldByOther(record -> isAnswered.set(true)));
        kit.await("the answer that the key is held", kit.ttl(3), isAnswered::get);
        return wait;
    }

    /** Releases a lease of a production client. Unlike {@link Lease#close()}, this fails if the back end does not answer. */
    static void release(Lease lease) {
        Unchecked.call(() -> {
            lease.release();
            return lease;
        });
    }

    /** Closes the client, its provider and its timers. Repeatable. */
    @Override
    public void close() {
        leases.close();
        provider.close();
        scheduler.close();
    }
}
