package io.leasehold.client;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.client.HeldLease.LeakDetector;
import io.leasehold.client.ValidityClock.ValidityWindow;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one client behind every provider. It knows the leases that are held, and its parts find each other here.
 *
 * <p>An acquire goes this way: the {@link Acquirer} sends the request, and the caller joins the {@link Waiters} if somebody else has the key. A grant becomes a {@link HeldLease}, the
 * {@link KeepAlive} sends its heartbeats, and the {@link Releaser} frees the key in the end.
 */
final class Engine implements LeaseClient {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    static final String CLOSED = "this lease client is closed, or its JVM shuts down";
    static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    static final Duration FOREVER = Duration.ofDays(36_500);

    /** How long {@link #tryAcquire} tries to get an answer, and {@link #close} to free every key. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(5);

    final ProviderConnection provider;
    final ClientThreads threads;
    final ValidityClock clock;
    final RandomGenerator random;
    final LeakDetector leaks = new LeakDetector();
    final Map<LeaseId, HeldLease> leases = new ConcurrentHashMap<>();
    final Releaser releaser = new Releaser(this);
    final Acquirer acquirer = new Acquirer(this);
    final Waiters waiters = new Waiters(this);
    private final KeepAlive keepAlive;
    final HolderId holder;
    private final Housekeeping housekeeping;
    private final Set<KeyWatch> watches = ConcurrentHashMap.newKeySet();
    private final Set<CompletableFuture<Void>> calls = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    Engine(EngineBuilder builder, ClientThreads threads, ProviderConnection provider) {
        this.provider = provider;
        this.threads = threads;
        this.clock = new ValidityClock(builder.clock());
        this.random = builder.random;
        this.holder = builder.holder == null ? HolderId.random() : builder.holder;
        this.keepAlive = new KeepAlive(this, builder.shareFrom);
        this.housekeeping = new Housekeeping(this, builder);
    }

    LeaseId newLeaseId() {
        return new LeaseId(random.nextLong(), random.nextLong());
    }

    @Override
    public Optional<Lease> tryAcquire(LeaseSpec spec) throws InterruptedException {
        PendingAcquire caller = new PendingAcquire(this, spec, LONGEST_CALL);
        HeldLease lease = waiters.tryAcquire(caller);
        return lease == null ? Optional.empty() : Optional.of(handle(lease, caller));
    }

    @Override
    public Lease acquire(LeaseSpec spec) throws InterruptedException {
        return acquire(spec, FOREVER);
    }

    @Override
    public Lease acquire(LeaseSpec spec, Duration timeout) throws InterruptedException {
        PendingAcquire caller = new PendingAcquire(this, spec, timeout);
        return handle(waiters.acquire(caller), caller);
    }

    @Override
    public CompletableFuture<Lease> acquireAsync(LeaseSpec spec, Duration timeout) {
        PendingAcquire caller = new PendingAcquire(this, spec, timeout);
        CompletableFuture<Lease> told = new CompletableFuture<>();
        enqueue(caller, told);
        return told;
    }

    private void enqueue(PendingAcquire caller, CompletableFuture<Lease> told) {
        CompletableFuture<HeldLease> unused = caller.result.whenComplete((lease, error) -> {
            Optional<PendingAcquire> stay = waiters.stayAfter(caller, error);
            if (stay.isPresent()) {
                enqueue(stay.get(), told);
            } else {
                threads.complete(() -> complete(told, caller, lease, error));
            }
        });
        // whoever ends the future, also by orTimeout or complete, waits no longer
        CompletableFuture<Lease> unusedToo = told.whenComplete((lease, error) -> caller.result.cancel(false));
        waiters.enqueue(caller);
    }

    private void complete(
            CompletableFuture<Lease> told,
            PendingAcquire caller,
            @Nullable HeldLease lease,
            @Nullable Throwable error) {
        if (lease == null) {
            told.completeExceptionally(error == null ? new CancellationException() : error);
        } else if (!lease.isHeld()) {
            giveBack(lease);
            told.completeExceptionally(new LeaseUnavailableException("'" + caller.spec.key()
                    + "' was granted, but no thread could tell the caller in time; the key was given back"));
        } else if (!told.complete(handle(lease, caller))) {
            giveBack(lease);
        }
    }

    void giveBack(HeldLease lease) {
        threads.request(() -> releaser.giveBack(lease));
    }

    /** The back end granted a key. Its heartbeats begin when the application gets the lease: a grant that nobody takes ends by itself. */
    HeldLease granted(PendingAcquire caller, LeaseGuard guard, ValidityWindow window) {
        HeldLease lease = new HeldLease(caller.spec, caller.timing, guard, window, clock, this::ended);
        KeyCache.granted(guard.leaseId());
        leases.put(guard.leaseId(), lease);
        threads.emit(() -> {
            long now = clock.nanoTime();
            Duration waited = Duration.ofNanos(now - caller.calledAt);
            return new LeaseEvent.Granted(lease.fence, guard.holder(), window.deadline(), waited, now);
        });
        if (isClosing.get()) {
            releaser.giveBack(lease);
            requireNotClosed();
        }
        keepAlive.watchExpiry(lease);
        return lease;
    }

    private Lease handle(HeldLease lease, PendingAcquire caller) {
        keepAlive.start(lease);
        HeldLease.Handle handle = new HeldLease.Handle(lease, releaser);
        leaks.track(handle, caller.callSite);
        return handle;
    }

    private void ended(HeldLease lease, LossReason reason) {
        long now = clock.nanoTime();
        Duration heldFor = Duration.ofNanos(now - lease.grantedAt);
        leases.remove(lease.fence.leaseId());
        KeyCache.ended(lease.fence.leaseId());
        keepAlive.stop(lease);
        synchronized (lease) { // so that the end is the last that the listeners hear of it
            threads.addEvent(() -> reason == LossReason.RESIGNED
                    ? new LeaseEvent.Released(lease.fence, heldFor, now)
                    : new LeaseEvent.Lost(lease.fence, reason, heldFor, now));
        }
        threads.deliverEvents();
        lease.tellEnded(threads::complete);
        if (reason != LossReason.RESIGNED && !lease.isForgotten) {
            LOG.warn(
                    "lost the lease of '{}' with token {}: {}; {}",
                    lease.fence.key(),
                    lease.fence.token(),
                    reason,
                    whatToCheck(reason));
        }
        // the work of a lost lease may still run, so its key waits for the release. But an old writer must not block a
        // failover (rule 4.3)
        boolean isNeverReleased = lease.isForgotten;
        if ((reason == LossReason.FENCED || isNeverReleased)
                && lease.timing.lockDelay().isZero()) {
            releaser.releaseLost(lease, Duration.ZERO);
        }
    }

    private static String whatToCheck(LossReason reason) {
        return switch (reason) {
            case EXPIRED ->
                "no heartbeat was confirmed in time; check the server, the network, and long pauses of this process";
            case TAKEN_OVER ->
                "somebody else was granted the key; check for a revocation, and for long pauses of this machine";
            case FENCED -> "a higher term was published; the database has another writer";
            case REVOKED -> "an operator revoked it; 'leasehold inspect' tells who and why";
            case MISSING -> "its record is gone; check whether the server lost or restored data";
            case FAILED_OVER ->
                "another server took over and does not know the grant; check why the former server failed, and its"
                        + " replication";
            case RESIGNED -> "it was released";
        };
    }

    /** After a restore from a checkpoint no clock of this process can be believed. */
    void loseAll() {
        clock.beginNewLife();
        List.copyOf(leases.values()).forEach(HeldLease::isHeld);
    }

    @Override
    public List<Lease> held() {
        return leases.values().stream()
                .filter(HeldLease::isHeld)
                .map(lease -> (Lease) new HeldLease.Handle(lease, releaser))
                .toList();
    }

    @Override
    public Optional<LeaseRecord> inspect(String key) throws InterruptedException {
        requireNotClosed();
        return provider.inspect(LeaseSpec.requireKey(key), READ_TIMEOUT);
    }

    @Override
    public Watch listen(LeaseListener listener) {
        return threads.addListener(listener);
    }

    @Override
    public LeaseAdmin admin() {
        requireNotClosed();
        return provider.admin()
                .orElseThrow(() -> new UnsupportedOperationException(
                        "this provider cannot list its keys, so there is nothing for operators to do"));
    }

    @Override
    public ProviderTraits traits() {
        return provider.traits();
    }

    @Override
    public Watch watch(String key, Consumer<LeaseRecord> listener) {
        requireNotClosed();
        KeyWatch watch = new KeyWatch(provider, threads, LeaseSpec.requireKey(key), listener, watches::remove);
        watches.add(watch);
        watch.look();
        return watch;
    }

    interface Call {
        @Nullable
        HeldLease run() throws InterruptedException;
    }

    /** Runs a call that may be granted a key, or has one to free. A client that closes waits for it, so that it owes nothing afterwards. */
    @SuppressWarnings("CollectionUndefinedEquality") // why: a call is only equal to itself
    @Nullable
    HeldLease call(Call call) throws InterruptedException {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        calls.add(ended);
        try {
            return call.run();
        } finally {
            calls.remove(ended);
            ended.complete(null);
        }
    }

    void requireNotClosed() {
        if (isClosing.get()) {
            throw new IllegalStateException(CLOSED);
        }
    }

    @Override
    public boolean isClosed() {
        return isClosing.get() || waiters.isOver();
    }

    @Override
    public void close() {
        boolean interrupted = Thread.interrupted();
        Optional<CompletableFuture<Void>> freed = beginClose();
        if (freed.isPresent()) {
            freed.get().join();
            interrupted |= Thread.interrupted(); // meanwhile; the wait went on, since it is bounded
            endClose();
        } else if (!threads.isInside()) {
            closed.join();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns when {@link #endClose} may follow; nothing if somebody else has begun. Does not block: a simulation calls it too. */
    Optional<CompletableFuture<Void>> beginClose() {
        if (!isClosing.compareAndSet(false, true)) {
            return Optional.empty();
        }
        waiters.stop();
        watches.forEach(KeyWatch::close);
        return Optional.of(freeEverything());
    }

    /** Completes when nothing is owed to the back end any more, or when it has not answered for too long. */
    private CompletableFuture<Void> freeEverything() {
        List<HeldLease> open = leases.values().stream()
                .filter(lease -> lease.end(LossReason.RESIGNED))
                .toList();
        CompletableFuture<Void> released = onRequestThreads(open.stream().map(lease -> () -> releaser.close(lease)));
        // asked for after the leases have ended: a release that began before is among them, a later one has nothing to
        // free
        CompletableFuture<?>[] underWay = threads.isInside()
                ? new CompletableFuture<?>[0] // this may be one of them
                : calls.toArray(CompletableFuture<?>[]::new);
        CompletableFuture<Void> all = CompletableFuture.allOf(released, CompletableFuture.allOf(underWay))
                .thenCompose(done -> onRequestThreads(releaser.retries()));
        // after the longest ttl the keys are free anyway
        Duration longest = open.stream()
                .map(lease -> lease.timing.publishedTtl())
                .max(Comparator.naturalOrder())
                .filter(ttl -> ttl.compareTo(LONGEST_CALL) < 0)
                .orElse(LONGEST_CALL);
        threads.scheduler.schedule(() -> all.complete(null), longest);
        return all;
    }

    private CompletableFuture<Void> onRequestThreads(Stream<Runnable> work) {
        return CompletableFuture.allOf(work.map(task -> CompletableFuture.runAsync(task, threads::request)
                        .exceptionally(e -> {
                            LOG.error("a task of the client failed", e);
                            return null;
                        }))
                .toArray(CompletableFuture<?>[]::new));
    }

    void endClose() {
        threads.close();
        housekeeping.close();
        try {
            provider.close();
        } catch (RuntimeException e) {
            LOG.warn("the provider did not close in order", e);
        }
        closed.complete(null);
    }
}
