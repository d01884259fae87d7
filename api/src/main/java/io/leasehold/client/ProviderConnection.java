package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.internal.GracePeriods;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.internal.lockservice.NotOffered;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.Sweeper;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.Join;
import io.leasehold.spi.WriteLeaseProvider.ReleaseAndJoinResult;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends every request of the client to its provider. A failure that the contract does not name counts as an unknown outcome (rule 1.2). The
 * connection logs one line when the back end goes away, and one when it is back.
 *
 * <p>It can open the provider in the background. Until then the server looks unreachable to the client, so that waiters wait as they do in any
 * outage. They are woken as soon as the provider is open. A checkpoint closes the provider, and the restore opens a new one in the same way.
 */
final class ProviderConnection implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    /** A single lost answer is no outage. */
    private static final Duration OUTAGE = Duration.ofSeconds(1);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CONNECT_AGAIN = Duration.ofSeconds(1);

    private static final String READING = "reading who holds a key";

    /** Completes when the client sends its first release. */
    final CompletableFuture<Void> firstRelease = new CompletableFuture<>();

    private final Settings settings;
    private final ClientThreads threads;
    private volatile @Nullable WriteLeaseProvider provider; // null until it is open
    private volatile Throwable connectFailure = new LeaseUnavailableException("the first attempt is under way");
    private final Hints hints = new Hints(() -> Optional.ofNullable(provider));
    private volatile CountDownLatch firstAttempt = new CountDownLatch(1);

    /** An attempt to connect that began before the last checkpoint counts no more. Written under the monitor. */
    private volatile int checkpoints;

    private volatile boolean isRestored;
    private volatile boolean isLockService;

    private volatile boolean isClosed;
    private volatile @Nullable Long silentSince; // written under the monitor

    @GuardedBy("this")
    private boolean outage;

    private volatile long answeredAt;
    private volatile Runnable whenBack = () -> {};
    private volatile String lastFailure = "";
    private volatile Admission admission;

    /**
     * Says how the client gets its provider, and how it waits for it.
     *
     * @param storeName for messages
     * @param opener blocks, and runs again for each new connection
     * @param closesProvider whether the client opens the provider, and so closes it
     * @param namesLockService tells that before a provider is open
     * @param beforeFenced runs between a heartbeat that the store has fenced and the loss of its lease
     */
    record Settings(
            String storeName,
            Supplier<WriteLeaseProvider> opener,
            boolean closesProvider,
            BooleanSupplier namesLockService,
            Runnable beforeFenced,
            LeaseClock clock,
            Admission.Blocking blocking) {}

    ProviderConnection(Settings settings, ClientThreads threads) {
        this.settings = settings;
        this.threads = threads;
        this.answeredAt = settings.clock().nanoTime();
        this.admission = new Admission(OptionalInt.empty(), 1, settings.clock(), settings.blocking());
    }

    void connect() {
        connect(checkpoints);
    }

    private void connect(int since) {
        WriteLeaseProvider opened = settings.opener().get();
        if (adopt(opened, since)) {
            hints.connectedTo(opened);
        } else if (settings.closesProvider()) {
            opened.close();
        }
    }

    private synchronized boolean adopt(WriteLeaseProvider opened, int since) {
        if (isClosed || since != checkpoints) {
            return false;
        }
        admission = new Admission(
                Objects.requireNonNullElse(opened.maxConcurrentRequests(), OptionalInt.empty()),
                opened.traits().callsPerRequest(),
                settings.clock(),
                settings.blocking());
        threads.makeRoomFor(admission.places());
        isLockService = opened.isLockService();
        provider = opened;
        return true;
    }

    /** Sends nothing more until {@link #reconnect}, and gives the provider for the caller to close. A provider that the application opened stays. */
    synchronized Optional<WriteLeaseProvider> detach(String reason) {
        if (!settings.closesProvider()) {
            return Optional.empty();
        }
        checkpoints++;
        isRestored = false;
        connectFailure = new LeaseUnavailableException(reason);
        Optional<WriteLeaseProvider> opened = Optional.ofNullable(provider);
        provider = null;
        return opened;
    }

    /** Does not block, because the provider may need a pool that the application resumes only after this call. */
    void reconnect() {
        if (settings.closesProvider()) {
            detach("the client connects again")
                    .ifPresent(WriteLeaseProvider::close); // in case the checkpoint was not announced
            firstAttempt = new CountDownLatch(1);
            isRestored = true;
            connectInBackground();
        }
    }

    void connectInBackground() {
        if (settings.namesLockService().getAsBoolean()) {
            isLockService = true;
        }
        connectInBackground(checkpoints, firstAttempt);
    }

    private void connectInBackground(int since, CountDownLatch attempted) {
        if (since != checkpoints) {
            return;
        }
        threads.request(() -> {
            try {
                connect(since);
                LOG.info("connected to {}", settings.storeName());
            } catch (RuntimeException | Error e) {
                if (LinkageErrors.isCauseOf(e)) {
                    LOG.error("cannot connect to {}, and gives up: {}", settings.storeName(), e.getMessage());
                    connectFailure = e;
                    return;
                }
                if (!isClosed && !e.toString().equals(connectFailure.toString())) {
                    LOG.warn(
                            "cannot connect to {}; trying again every {}: {}",
                            settings.storeName(),
                            Durations.text(CONNECT_AGAIN),
                            e.toString());
                }
                connectFailure = e;
                LeaseScheduler.Timer unused =
                        threads.scheduler.schedule(() -> connectInBackground(since, attempted), CONNECT_AGAIN);
            } finally {
                attempted.countDown();
            }
        });
    }

    void awaitFirstAttempt(Duration longest) {
        try {
            boolean unused = firstAttempt.await(TimeUnit.NANOSECONDS.convert(longest), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The first requests after a restore wait for the connection, because the server is probably healthy. */
    private void awaitReconnection() {
        if (provider == null && isRestored) {
            awaitFirstAttempt(READ_TIMEOUT);
        }
    }

    private WriteLeaseProvider connected() {
        WriteLeaseProvider opened = provider;
        if (opened == null) {
            LinkageErrors.throwIfCauseOf(connectFailure);
            throw new LeaseUnavailableException(
                    "not connected to " + settings.storeName() + " yet: " + connectFailure.getMessage(),
                    connectFailure);
        }
        return opened;
    }

    /** Blocks until the caller may send an acquire. It closes the place before it makes another call. */
    Admission.Place admit(String key, Duration timeout, Duration waitLeft) throws InterruptedException {
        return admit(key, Admission.Kind.OTHER, timeout, Durations.max(timeout, waitLeft));
    }

    Admission.Place admitRelease(String key, Duration timeout) throws InterruptedException {
        return admit(key, Admission.Kind.RELEASE, timeout, timeout);
    }

    private Admission.Place admit(String key, Admission.Kind kind, Duration timeout, Duration limit)
            throws InterruptedException {
        awaitReconnection();
        Admission.Place place = admission.enter(key, kind, timeout, limit);
        if (place == null) {
            throw overloaded(key);
        }
        return place;
    }

    LeaseUnavailableException overloaded(String key) {
        return new LeaseUnavailableException("this client is overloaded, and has sent nothing for '" + key + "': "
                + admission + ", and " + queuedCalls() + " calls wait"
                + (isSilent() ? ". The last request has failed: " + lastFailure : ""));
    }

    int queuedCalls() {
        return admission.waiting() + threads.queuedRequests();
    }

    /** The client closes, so only releases still wait for a place. */
    void beginClose() {
        admission.beginClose();
    }

    /** See {@link WriteLeaseProvider#acquireFirst} for a request that is the first of its attempt. */
    AcquireResult acquire(AcquireRequest request, boolean isFirst, Admission.Place place) throws InterruptedException {
        return send("acquire of '" + request.key() + "'", () -> {
            // a wrong setting or an unsafe back end does not mend itself, so nobody waits for that
            if (provider == null && connectFailure instanceof UnsafeBackendException refusal) {
                throw refusal;
            } else if (provider == null && connectFailure instanceof IllegalArgumentException refusal) {
                throw refusal;
            }
            AcquireResult result = isFirst
                    ? connected().acquireFirst(request, place.timeout())
                    : connected().acquire(request, place.timeout());
            requireAnswerTo(request, result);
            return result;
        });
    }

    private static void requireAnswerTo(AcquireRequest request, AcquireResult result) {
        if (result instanceof AcquireResult.Granted granted
                && !(granted.guard().key().equals(request.key())
                        && granted.guard().leaseId().equals(request.leaseId()))) {
            throw new IllegalStateException(
                    "the provider granted " + granted.guard().fence() + " to " + request);
        }
    }

    HeartbeatResult heartbeat(Heartbeat heartbeat, Duration timeout) throws InterruptedException {
        HeartbeatResult result = send(
                "heartbeat of '" + heartbeat.guard().key() + "'",
                () -> connected().heartbeat(heartbeat, timeout));
        if (result instanceof HeartbeatResult.Fenced) {
            settings.beforeFenced().run();
        }
        return result;
    }

    Collection<LeaseId> heartbeat(SharedHeartbeat shared, Duration timeout) throws InterruptedException {
        return send("heartbeat of many leases", () -> shared.send(timeout));
    }

    ReleaseResult release(ReleaseRequest request, Admission.Kind kind, Duration timeout) throws InterruptedException {
        try (Admission.Place place = admit(request.key(), kind, timeout, timeout)) {
            firstRelease.complete(null);
            return send("release of '" + request.key() + "'", () -> {
                WriteLeaseProvider opened = provider;
                // before the connection no request was sent, so there is nothing to release
                return opened == null
                        ? new ReleaseResult.NotHeld(Optional.empty())
                        : opened.release(request, place.timeout());
            });
        }
    }

    boolean canReleaseAndJoin() {
        WriteLeaseProvider opened = provider;
        return opened != null && opened.canReleaseAndJoin();
    }

    ReleaseAndJoinResult releaseAndJoin(ReleaseRequest request, Join next, Duration timeout)
            throws InterruptedException {
        try (Admission.Place place = admitRelease(request.key(), timeout)) {
            return send("release of '" + request.key() + "'", () -> {
                ReleaseAndJoinResult result = connected().releaseAndJoin(request, next, place.timeout());
                requireAnswerTo(next.request(), result.next());
                return result;
            });
        }
    }

    Optional<LeaseRecord> inspect(String key) throws InterruptedException {
        return inspect(key, READ_TIMEOUT);
    }

    Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
        requireRecords(READING);
        try (Admission.Place place = admit(key, Admission.Kind.OTHER, timeout, timeout)) {
            return read("read of '" + key + "'", () -> connected().inspect(key, place.timeout()));
        }
    }

    List<LeaseRecord> inspectAll(List<String> keys) throws InterruptedException {
        requireRecords(READING);
        if (keys.isEmpty()) {
            return List.of();
        }
        try (Admission.Place place = admit(keys.get(0), Admission.Kind.OTHER, READ_TIMEOUT, READ_TIMEOUT)) {
            return read(
                    "read of " + keys.size() + " keys from '" + keys.get(0) + "'",
                    () -> connected().inspectAll(keys, place.timeout()));
        }
    }

    void ping() throws InterruptedException {
        try (Admission.Place place = admit(LeaseAdmin.CLEANUP, Admission.Kind.OTHER, READ_TIMEOUT, READ_TIMEOUT)) {
            Object unused = read("ping", () -> Ping.send(connected(), place.timeout()));
        }
    }

    private <R> R read(String read, Request<R> request) throws InterruptedException {
        try {
            return send(read, request);
        } catch (LeaseOutcomeUnknownException e) {
            throw new LeaseUnavailableException(read + " failed: " + e.getMessage(), e);
        }
    }

    private interface Request<R> {
        R send() throws InterruptedException;
    }

    private <R> R send(String operation, Request<R> request) throws InterruptedException {
        try {
            R result = Objects.requireNonNull(request.send(), "the provider answered null");
            answered();
            return result;
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
            LinkageErrors.throwIfCauseOf(e);
            if (InGracePeriod.causeOf(e).isPresent()) {
                answered();
            } else {
                noAnswer(e);
            }
            throw e;
        } catch (LeaseException | IllegalArgumentException e) {
            throw e;
        } catch (RuntimeException | Error e) {
            LinkageErrors.throwIfCauseOf(e);
            throw new LeaseOutcomeUnknownException(operation + " failed in a way that tells no outcome: " + e, e);
        }
    }

    /** Runs the task, which must not block, at the first answer after a failure and a second without any answer. The failures of single keys do not count. */
    void whenBack(Runnable task) {
        whenBack = task;
    }

    private void answered() {
        long now = settings.clock().nanoTime();
        boolean wasAway = silentSince != null && now - answeredAt >= OUTAGE.toNanos();
        answeredAt = now;
        if (silentSince != null) {
            answersAgain();
        }
        if (wasAway) {
            whenBack.run();
        }
    }

    private synchronized void answersAgain() {
        Long since = silentSince;
        if (outage && since != null) {
            Duration silent =
                    Duration.ofNanos(settings.clock().nanoTime() - since).truncatedTo(ChronoUnit.MILLIS);
            LOG.info("the store answers again, after {}", Durations.rounded(silent));
        }
        silentSince = null;
        outage = false;
    }

    private synchronized void noAnswer(LeaseException why) {
        lastFailure = String.valueOf(why.getMessage());
        long now = settings.clock().nanoTime();
        Long since = silentSince;
        if (since == null) {
            silentSince = now;
        } else if (!outage && now - since >= OUTAGE.toNanos()) {
            outage = true;
            if (AccessDenial.isCauseOf(why)) {
                LOG.warn("the store denies this client access; leases are lost if this lasts: {}", why.getMessage());
            } else {
                LOG.warn("the store does not answer; leases are lost if this lasts: {}", why.toString());
            }
        }
    }

    /** Sends a read past the queue. True also if there is no provider, or none that this client could open again. */
    boolean works() throws InterruptedException {
        WriteLeaseProvider opened = provider;
        try {
            if (opened != null && settings.closesProvider()) {
                Object unused = Ping.send(opened, READ_TIMEOUT);
            }
            return true;
        } catch (RuntimeException e) {
            LOG.debug("the provider does not answer", e);
            return isClosed;
        }
    }

    /** Whether the last request got no answer. */
    boolean isSilent() {
        return silentSince != null;
    }

    /** Asks for hints that a record may have changed. Never throws: hints are not needed, only welcome (rule 9.4). */
    Watch watch(String key, Runnable mayHaveChanged) {
        return hints.watch(key, opened -> opened.watch(key, mayHaveChanged), mayHaveChanged);
    }

    /** Asks for hints that the key may be free. */
    Watch watchFree(String key, Runnable mayBeFree) {
        return hints.watch(key, opened -> opened.watchFree(key, mayBeFree), mayBeFree);
    }

    /** Asks for hints that the turn of our waiter may have come. */
    Watch watchTurn(String key, Runnable mayBeMyTurn) {
        return hints.watch(key, opened -> opened.watchTurn(key, mayBeMyTurn), mayBeMyTurn);
    }

    /** Asks to be told when the server may have lost grants. The client then also learns of the grace period, and notes it for other clients. */
    void watchEpoch(Runnable mayBeNew) {
        Function<GracePeriods, Watch> watch = periods -> periods.watchEpoch(() -> {
            LeaseScheduler.Timer unused = threads.scheduler.schedule(
                    () -> {
                        mayBeNew.run();
                        threads.request(() -> learnGracePeriod(periods));
                    },
                    Duration.ZERO);
        });
        Watch unused = hints.watch(
                "the server's epoch",
                opened ->
                        opened.admin().orElse(null) instanceof GracePeriods periods ? watch.apply(periods) : Watch.NONE,
                () -> {});
    }

    private static void learnGracePeriod(GracePeriods periods) {
        try {
            GracePeriods.Status unused = periods.gracePeriod(READ_TIMEOUT);
        } catch (RuntimeException e) {
            LOG.debug("the next acquire or heartbeat asks for the grace period again", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Before the first connection, only a URI can tell. */
    boolean isLockService() {
        return isLockService;
    }

    void requireRecords(String feature) {
        if (isLockService) {
            throw NotOffered.error(feature);
        }
    }

    void requireOffered(LeaseSpec spec) {
        if (isLockService) {
            NotOffered.requirePlainLock(spec);
        }
    }

    ProviderTraits traits() {
        WriteLeaseProvider opened = provider;
        if (opened != null) {
            return opened.traits();
        }
        ProviderTraits unknown = ProviderTraits.of(Duration.ofMillis(1));
        for (Capability capability : Capability.values()) {
            unknown = unknown.withdraw(capability, "unknown until the client is connected to " + settings.storeName());
        }
        return unknown;
    }

    Optional<Sweeper> sweeper() {
        WriteLeaseProvider opened = provider;
        return opened == null ? Optional.empty() : opened.sweeper();
    }

    Optional<LeaseAdmin> admin() {
        awaitReconnection();
        return connected().admin();
    }

    /** Closes the provider, unless the application opened it. */
    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        WriteLeaseProvider opened = provider;
        if (opened != null && settings.closesProvider()) {
            opened.close();
        }
    }
}
