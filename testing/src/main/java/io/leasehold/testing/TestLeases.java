package io.leasehold.testing;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Leases for an application's own tests: a client on a manual clock, over a back end in memory, and the ways to lose a
 * lease at exactly the wrong moment. "The lease dies between these two lines" is
 *
 * <pre>{@code
 * try (TestLeases leases = TestLeases.open()) {
 *     Lease lease = leases.client().tryAcquire("orders").orElseThrow();
 *     leases.afterLook(1, held -> gate.enter(leases.takeOver(held.key()).fence()));
 *
 *     assertThrows(StaleTokenException.class, () -> {
 *         lease.requireHeld(Duration.ofSeconds(1));                  // the first look: still held
 *         gate.write(lease.fence(), () -> orders.add(order));        // too late: refused
 *     });
 * }
 * }</pre>
 *
 * <p>A <em>look</em> is a call with which the application reads the state of a lease, such as {@code isHeld()}. To try
 * every place of a longer piece of code, repeat it with 1, 2, 3 ... until {@link #looks()} stays below.
 *
 * <p>No time passes but by {@link #advance}, {@link #pause} and what builds on them, and nothing sleeps: requests and callbacks run
 * on the thread that causes them. A call that waits, such as {@link LeaseClient#acquire}, therefore returns when the key is free
 * or another thread moves the clock.
 *
 * <p>If nobody does that, a wait with a timeout still ends: the clock advances to the timeout after five seconds of real time for a key of
 * {@link #takeOver}, and for any other key when the timeout has also passed in real time. That includes {@code awaitLeadership} and
 * {@code awaitPromotion}, which end that early only if all keys of the client's elections were taken over. Elections, partitions and watches of groups
 * never move the clock by themselves. Their tasks that are due already run after a second of real time, so that {@code close()} returns. Thread-safe.
 */
public final class TestLeases implements AutoCloseable {

    private static final HolderId APPLICATION = HolderId.of("application");
    private static final HolderId RIVAL = HolderId.of("rival");
    private static final Duration RIVAL_TTL = Duration.ofHours(1);
    private static final ProviderTraits WITH_CLEANUP = ProviderTraits.of(
            Duration.ofMillis(50), Capability.PUSH_WATCH, Capability.BATCHED_HEARTBEATS, Capability.FORGETS_KEYS);

    private final ManualClock clock = new ManualClock();
    private final ScriptedProvider provider;
    private final Map<Integer, Event> events = new ConcurrentHashMap<>();
    private final List<LeaseClient> opened = new ArrayList<>();
    private final StalledWaits waits;
    private final LeaseClient rival;
    private final LeaseClient client;

    /** Ends what the running tests have opened, the newest first. */
    private final Deque<Runnable> leftovers = new ConcurrentLinkedDeque<>();

    /** The keys that were asked for since the last reset, but not by an election or by partitions. */
    private final Set<String> usedKeys = ConcurrentHashMap.newKeySet();

    private final Object tests = new Object();
    private final AtomicInteger runningTests = new AtomicInteger();
    private int looksBeforeTests; // guarded by tests
    private int looks;

    TestLeases(LeaseClock realTime) {
        this(realTime, false);
    }

    private TestLeases(LeaseClock realTime, boolean sharesTokens) {
        // a cleanup raises the first token of other keys, which a test may compare with a constant
        provider = sharesTokens ? new ScriptedProvider(clock, WITH_CLEANUP, true) : new ScriptedProvider(clock);
        waits = new StalledWaits(clock, realTime);
        rival = newClient(RIVAL);
        client = Observed.client(newClient(APPLICATION), this::looked);
    }

    /** What happens between two lines of the application. */
    @FunctionalInterface
    public interface Event {

        /**
         * Runs on the application's thread, inside its look at this lease, after the answer was computed. What it
         * throws fails the look, as the cause of an {@link IllegalStateException}.
         */
        void happen(Lease lease) throws Exception;
    }

    /** A back end that has granted nothing yet, and a client of it. */
    public static TestLeases open() {
        return new TestLeases(LeaseClock.system());
    }

    /**
     * Does the same as {@link #open()}, for tests whose gate outlives this object, as in a shared database. Each grant has a higher token than all earlier
     * ones of objects that were opened in this way. The tokens follow the real time, and so differ from run to run. The leases are not shared.
     * Short-lived and unused keys are deleted, as in a real store.
     */
    public static TestLeases openWithSharedTokens() {
        return new TestLeases(LeaseClock.system(), true);
    }

    /** What the code under test is given, in place of the client that it opens in production. Closed with this object. */
    public LeaseClient client() {
        return client;
    }

    /** Another process, as far as leases go: a second candidate, a reader. Its looks are not counted. Closed with this object. */
    public LeaseClient another(String holder) {
        return newClient(HolderId.of(holder));
    }

    /**
     * The back end of all clients, for requests and answers that get lost: {@code provider().next(Verb.HEARTBEAT,
     * Fault.DROP_ANSWER)}.
     */
    public FlakyProvider provider() {
        return provider;
    }

    /** The one clock of all clients and of the back end, for what this class has no word for: steps, suspends. */
    public ManualClock clock() {
        return clock;
    }

    /** Lets time pass as it does in a healthy process: heartbeats are sent, losses noticed, waiters wake. */
    public void advance(Duration duration) {
        clock.advance(duration);
    }

    /**
     * Lets time pass while the process is paused, as in a long garbage collection or under SIGSTOP: no heartbeat is
     * sent. The application has not been notified when it goes on; its timers run at the next {@link #advance}.
     */
    public void pause(Duration duration) {
        clock.freeze(duration);
    }

    /**
     * Ends a lease by time: the process is paused until the ttl has passed, goes on, and notices. Nobody else has the
     * key.
     */
    public void expire(Lease lease) {
        standStillUntilFree(lease.key());
        advance(Duration.ZERO);
    }

    /**
     * Gives the key to somebody else for an hour, or until the returned lease is closed: the process is paused until
     * the ttl has passed, a rival is granted, and the process goes on without having noticed. Only the clock, which
     * {@link Lease#isHeld} reads, and the gate that the rival has entered know.
     */
    public Lease takeOver(String key) {
        standStillUntilFree(key);
        try {
            return rival.tryAcquire(LeaseSpec.of(key).ttl(RIVAL_TTL)).orElseThrow();
        } catch (InterruptedException e) {
            throw new IllegalStateException("the test was interrupted", e);
        }
    }

    private void standStillUntilFree(String key) {
        clock.freeze(provider.record(key).ttl().plusNanos(1));
    }

    /**
     * Lets something happen once, right after a look of the application at any of its leases; 1 is the first look since
     * this object was opened. A look is a call of {@link Lease#isHeld}, {@link Lease#state}, {@link Lease#remaining},
     * {@link Lease#requireHeld}, {@link Lease#token} or {@link Lease#fence} that returns, made by the application or by
     * a recipe on its behalf; what it returns was true before the event. Fails with {@link IllegalArgumentException} if
     * that many looks are over already.
     */
    public void afterLook(int look, Event event) {
        int sofar = looks();
        if (look <= sofar) {
            throw new IllegalArgumentException("look is " + look + "; the next one is " + (sofar + 1));
        }
        events.put(look, event);
    }

    /** How often the application has looked at its leases. */
    public synchronized int looks() {
        return looks;
    }

    private void looked(Lease lease) {
        Event event = events.remove(countLook());
        if (event != null) {
            try {
                event.happen(lease);
            } catch (Exception e) {
                throw new IllegalStateException("what was to happen between two lines failed: " + e, e);
            }
        }
    }

    private synchronized int countLook() {
        return ++looks;
    }

    private LeaseClient newClient(HolderId holder) {
        LeaseClient made = LeaseClient.builder()
                .provider(provider)
                .clock(clock)
                .holder(holder)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .keepLeasesAtShutdown()
                .open();
        synchronized (opened) {
            opened.add(made);
        }
        return new TrackedClient(
                        made, waits, this::isTakenOver, usedKeys::add, this::endWithTest, ConcurrentHashMap.newKeySet())
                .proxy();
    }

    private boolean isTakenOver(String key) {
        return rival.held().stream().anyMatch(lease -> lease.key().equals(key));
    }

    private void endWithTest(Runnable end) {
        if (runningTests.get() > 0) {
            leftovers.push(end);
        }
    }

    /**
     * Begins one of several tests that share this object. Closing the result undoes that test: it releases the leases that were acquired since, ends
     * minimum holds, forgets scheduled runs, drops the faults and events that have not happened, and sets {@link #looks()} back.
     *
     * <p>Earlier leases stay, and so do elections and partitions. Tokens go on growing, and the clock does not go back. If tests overlap, all are undone
     * when the last one ends.
     */
    public AutoCloseable beginTest() {
        synchronized (tests) {
            if (runningTests.getAndIncrement() == 0) {
                looksBeforeTests = looks();
            }
        }
        AtomicBoolean isOpen = new AtomicBoolean(true);
        return () -> {
            synchronized (tests) {
                if (isOpen.getAndSet(false) && runningTests.decrementAndGet() == 0) {
                    reset();
                }
            }
        };
    }

    private void reset() {
        events.clear();
        provider.reset();
        while (!leftovers.isEmpty()) {
            leftovers.pop().run();
        }
        advance(Duration.ZERO); // the holders of lost leases are told
        freeKeysThatNobodyHolds();
        waits.reset();
        synchronized (this) {
            looks = looksBeforeTests;
        }
    }

    /** Such a key has a minimum hold, the note of a scheduled run, a reservation, or a lease whose release was lost. */
    private void freeKeysThatNobodyHolds() {
        Set<String> keys = new HashSet<>(usedKeys);
        usedKeys.removeAll(keys);
        List<LeaseClient> clients;
        synchronized (opened) {
            clients = List.copyOf(opened);
        }
        clients.forEach(each -> each.held().forEach(lease -> keys.remove(lease.key())));
        keys.forEach(provider::free);
    }

    /** Closes all clients, after healing the back end. */
    @Override
    public void close() {
        waits.close();
        provider.heal();
        synchronized (opened) {
            opened.forEach(LeaseClient::close);
        }
    }
}
