package io.leasehold.tck;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.fencing.FencingGate;
import io.leasehold.history.Actor;
import io.leasehold.history.Entry;
import io.leasehold.history.Expectations;
import io.leasehold.history.FlightRecorder;
import io.leasehold.history.HistoryChecker;
import io.leasehold.history.HistoryRecorder;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.harness.OpenResources;
import io.leasehold.tck.internal.harness.RuleContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Gives the test of a rule its clients and stores on one back end, its time, and keys that belong to this test only. After the test
 * it checks what every test must leave behind: a history that keeps the promises, and no thread and no timer.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class Kit implements RuleContext, AutoCloseable {

    /** How many runs of one test may overlap. */
    private static final int MAX_PARALLEL_RUNS = 3;

    private final long began = LeaseClock.system().nanoTime();
    private final OpenResources before = OpenResources.now();
    private final LeaseProviderFixture fixture;
    private final Parts parts;

    /** Null unless other tests may run beside this one. */
    private @Nullable Supplier<LeaseProviderFixture> parallelFixtures;

    private KitTime time;
    private final long seed = Optional.ofNullable(Long.getLong("leasehold.tck.seed"))
            .orElseGet(() -> ThreadLocalRandom.current().nextLong());
    private final Random random = new Random(seed);
    private final String prefix;
    private final List<KitClient> clients = new ArrayList<>();
    private final List<KitStore> stores = new ArrayList<>();
    private final AtomicInteger actors = new AtomicInteger();
    private HistoryRecorder history;
    private final Map<String, Fence> lastGrants = new ConcurrentHashMap<>();
    private @Nullable ProviderTraits traits;
    private boolean randomUsed;
    private boolean needsRecords;
    private volatile boolean broken;

    /** Where the TCK's own tests put something broken in the place of something correct. */
    static class Parts {

        /** Checks the history after each test. */
        HistoryChecker history() {
            return HistoryChecker.standard();
        }

        /** How long work in the background may take: a notification, or the end of threads after everything was closed. */
        Duration backgroundTimeout() {
            return Duration.ofSeconds(15);
        }

        /** The ttl of the rules that watch a busy client in real time. */
        Duration usualTtl() {
            return LeaseSpec.DEFAULT_TTL;
        }

        /** The clock of the engine. */
        LeaseClock clock(ClientClock correct) {
            return correct;
        }

        /** The provider as the engine sees it; the clock is the engine's. */
        WriteLeaseProvider provider(WriteLeaseProvider correct, LeaseClock clock) {
            return correct;
        }

        /** The engine as tests see it. */
        LeaseClient engine(LeaseClient correct) {
            return correct;
        }

        /** A gate that has seen nothing. */
        FencingGate gate() {
            return FencingGate.inMemory();
        }
    }

    /** The test asks for more than the five duties of a provider over a server's own locks. */
    static final class NotOffered extends TestAbortedException {
        private static final long serialVersionUID = 1L;

        NotOffered() {
            super("not offered by a lock service");
        }
    }

    /** The TCK found something wrong after a test, whatever the test was about. */
    static final class Violation extends AssertionError {
        private static final long serialVersionUID = 1L;

        private final String rule;

        /** The rule is one of the contract such as 12.1, or a check of the history such as H3. */
        Violation(String rule, String message) {
            super(rule + ": " + message);
            this.rule = rule;
        }

        String rule() {
            return rule;
        }
    }

    Kit(LeaseProviderFixture fixture, Parts parts) {
        this.fixture = fixture;
        this.parts = parts;
        this.time = fixture.time();
        this.prefix = fixture.keyPrefix();
        this.history = HistoryRecorder.inMemory("tck", time.clock());
    }

    /** Opens the kit of a test that has others beside it. {@link ParallelRun} counts the threads for them all. */
    static Kit inParallel(Supplier<LeaseProviderFixture> fixtures, Parts parts) {
        Kit kit = new Kit(fixtures.get(), parts);
        kit.parallelFixtures = fixtures;
        return kit;
    }

    /**
     * Makes runs that are independent of each other, and returns their results. Each gets a kit and its number. If tests run in parallel,
     * so do the runs, on further kits.
     */
    <T> List<T> runAll(int count, BiFunction<Kit, Integer, T> run) {
        Supplier<LeaseProviderFixture> fixtures = parallelFixtures;
        if (fixtures == null || count < 2) {
            return IntStream.range(0, count).mapToObj(i -> run.apply(this, i)).toList();
        }
        Queue<Integer> numbers =
                new ConcurrentLinkedQueue<>(IntStream.range(0, count).boxed().toList());
        Queue<T> results = new ConcurrentLinkedQueue<>();
        Runnable worker = () -> {
            try (Kit own = inParallel(fixtures, parts)) {
                for (Integer number = numbers.poll(); number != null; number = numbers.poll()) {
                    results.add(run.apply(own, number));
                }
            } finally {
                numbers.clear(); // after a failure, the other workers begin no further run
            }
        };
        ConcurrentStart.runToTheEnd(Collections.nCopies(Math.min(count, MAX_PARALLEL_RUNS), worker));
        return List.copyOf(results);
    }

    /** How long the test has taken, in real time. */
    Duration age() {
        return Duration.ofNanos(LeaseClock.system().nanoTime() - began);
    }

    boolean hasUsedStores() {
        return !stores.isEmpty();
    }

    @Override
    public LeaseProviderFixture fixture() {
        return fixture;
    }

    Parts parts() {
        return parts;
    }

    @Override
    public Duration backgroundTimeout() {
        return parts.backgroundTimeout();
    }

    KitTime time() {
        return time;
    }

    /**
     * For rules about how long a server takes, which virtual time would not count. A back end without threads takes no time, and keeps its clock.
     *
     * @throws IllegalStateException if a client was opened before
     */
    @Override
    public void useRealTime() {
        if (!clients.isEmpty()) {
            throw new IllegalStateException("the time of a test cannot change after a client was opened");
        }
        if (time.waitsForThreads()) {
            time = KitTime.real();
            history.close();
            history = HistoryRecorder.inMemory("tck", time.clock());
        }
    }

    @Override
    public void pass(Duration duration) {
        time.pass(duration);
    }

    /** Reads the clock that all clients' clocks follow. */
    long nanoTime() {
        return time.clock().nanoTime();
    }

    Duration since(long nanoTime) {
        return Duration.ofNanos(nanoTime() - nanoTime);
    }

    /** Chooses how often to repeat what takes long in real time. */
    int times(int virtual, int real) {
        return time.isVirtual() ? virtual : real;
    }

    /** Waits for a condition. The test fails if it does not hold in time. */
    void await(String what, Duration timeout, BooleanSupplier condition) {
        requireFollowed(what, timeout, time.passUntil(timeout, condition));
    }

    /** Waits for what follows a release, of which the provider notifies if it declares that. */
    void awaitWakeUp(String what, Duration timeout, BooleanSupplier condition) {
        if (declares(Capability.PUSH_WATCH)) {
            requireFollowed(what, timeout, time.passUntilNotified(timeout, condition));
        } else {
            await(what, timeout, condition);
        }
    }

    private static void requireFollowed(String what, Duration timeout, boolean hasFollowed) {
        if (!hasFollowed) {
            throw new AssertionError(what + " should follow within " + Durations.text(timeout));
        }
    }

    /** Runs something while the back end does not answer. */
    void whilePaused(Runnable story) {
        fixture.pauseBackend();
        try {
            story.run();
        } finally {
            fixture.resumeBackend();
        }
    }

    @Override
    public void closeOpenConnections(FaultProxy proxy) {
        proxy.closeOpenConnections();
    }

    @Override
    public boolean hasArrived(ChosenMessage message) {
        return message.arrived.getCount() == 0;
    }

    Duration ttl() {
        return fixture.ttl();
    }

    Duration ttl(double share) {
        return Duration.ofNanos((long) (ttl().toNanos() * share));
    }

    /** For leases without heartbeats that must outlast their test, however busy the machine is. */
    Duration longTtl() {
        return Durations.min(traits().largestTtl(), Durations.max(ttl(), Duration.ofMinutes(10)));
    }

    /** How long one request may take. Rules about timeouts choose their own. */
    Duration timeout() {
        return Duration.ofSeconds(10);
    }

    /** How much later than at the end of its ttl an expired lease may be granted to the next client. */
    Duration takeoverBound() {
        return traits().takeoverBound().at(ttl());
    }

    /** When the key of a silent holder is granted to the next client at the latest, counted from the last heartbeat. */
    Duration takeoverLimit() {
        return ttl().plus(takeoverBound());
    }

    /** When a waiter is granted a released key at the latest. */
    Duration wakeUpBound() {
        return traits().wakeUpBound().at(ttl());
    }

    @Override
    public String key(String name) {
        return prefix + name;
    }

    /** The source of all random choices of a test. The report names its seed, and {@code -Dleasehold.tck.seed} repeats it. */
    @Override
    public Random random() {
        randomUsed = true;
        return random;
    }

    long seed() {
        randomUsed = true;
        return seed;
    }

    /** Empty if the test made no random choice. */
    Optional<Long> usedSeed() {
        return randomUsed ? Optional.of(seed) : Optional.empty();
    }

    /** What the provider of the first client declared when it was opened. */
    ProviderTraits traits() {
        if (traits == null) {
            client("traits");
        }
        return Objects.requireNonNull(traits);
    }

    /** Empty if the test opened no client. */
    Optional<ProviderTraits> knownTraits() {
        return Optional.ofNullable(traits);
    }

    /** Ends the test unless the provider declares the capability. */
    void require(Capability capability) {
        if (!declares(capability)) {
            throw new NotDeclared(capability.toString());
        }
    }

    @Override
    public boolean declares(Capability capability) {
        return traits().capabilities().contains(capability);
    }

    /** Opens a client if the test has none. */
    boolean isLockService() {
        return (clients.isEmpty() ? client("traits") : clients.get(0))
                .provider()
                .isLockService();
    }

    /** Ends the test as soon as one of its clients shows that the provider wraps a lock service. */
    void needRecords() {
        needsRecords = true;
        requireOffered();
    }

    private void requireOffered() {
        if (needsRecords && !clients.isEmpty() && isLockService()) {
            throw new NotOffered();
        }
    }

    /** Where other JVMs find the back end. The test is untested if the fixture does not say. */
    String uri() {
        return fixture.uri().orElseThrow(() -> new Untested("the fixture names no URI for other processes"));
    }

    /** Opens a client as another process would. The name is its holder id. */
    KitClient client(String name) {
        KitClient client = new KitClient(this, name);
        clients.add(client);
        if (traits == null) {
            traits = client.provider().traits();
        }
        requireOffered();
        return client;
    }

    List<KitClient> clients(String name, int count) {
        return IntStream.range(0, count).mapToObj(i -> client(name + "-" + i)).toList();
    }

    @Override
    public KitStore store() {
        KitStore store = new KitStore(fixture, time.clock());
        stores.add(store);
        return store;
    }

    /** Notes a grant. Its token must be above all that were granted before, whichever client got them. */
    void granted(Fence fence) {
        Fence last = lastGrants.put(fence.key(), fence);
        if (last != null
                && !last.leaseId().equals(fence.leaseId())
                && fence.token().compareTo(last.token()) <= 0) {
            throw new AssertionError("token " + fence.token() + " was granted after " + last.token()
                    + ": each token must be above all that were granted before, or the resource accepts an old holder");
        }
    }

    /** From now on the test breaks a promise on purpose, as a control. What follows is not recorded and not checked. */
    void breakOnPurpose() {
        broken = true;
    }

    Actor newActor(HolderId holder) {
        return new Actor(holder.text(), Integer.toString(actors.incrementAndGet()));
    }

    /** Adds to the history that is checked after the test. */
    void record(Actor actor, Entry entry) {
        if (!broken) {
            history.record(actor, entry);
        }
    }

    /** Adds the events of a client, on the common clock, to the history that is checked after the test. */
    LeaseListener recorder(KitClient client) {
        LeaseListener recorder = FlightRecorder.to(history, newActor(client.holder()));
        return event -> {
            if (!broken) {
                recorder.onEvent(client.clock().toCommon(event));
            }
        };
    }

    /** Closes everything and then checks what is left. Each step is made although another one fails. */
    @Override
    public void close() {
        List<Runnable> steps = new ArrayList<>();
        clients.forEach(client -> steps.add(client::close));
        stores.forEach(store -> steps.add(store::close));
        steps.add(fixture::close);
        steps.add(this::checkTimers);
        if (parallelFixtures == null && !hasUsedStores()) { // rule S12 alone says what a store leaves behind
            steps.add(this::checkThreads);
        }
        steps.add(history::close);
        List<Throwable> failures = new ArrayList<>();
        for (Runnable step : steps) {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                failures.add(e);
            }
        }
        parts.history()
                .check(history.history(), Expectations.none())
                .violations()
                .forEach(found -> failures.add(new Violation(found.check().name(), found.toString())));
        if (!failures.isEmpty()) {
            Throwable first = failures.get(0);
            failures.stream().filter(other -> other != first).forEach(first::addSuppressed);
            Kit.<RuntimeException>throwAsIs(first);
        }
    }

    private void checkTimers() {
        if (time.pendingTimers() > 0) {
            throw new Violation("12.1", time.pendingTimers() + " timers are left after everything was closed");
        }
    }

    private void checkThreads() {
        List<String> left = before.threadsLeft(parts.backgroundTimeout(), fixture.sharedThreads());
        if (!left.isEmpty()) {
            throw new Violation("12.1", "threads are left after everything was closed: " + left);
        }
    }

    /** Throws an exception, also a checked one, out of a method that declares none. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    static <E extends Throwable> void throwAsIs(Throwable failure) throws E {
        throw (E) failure;
    }
}
