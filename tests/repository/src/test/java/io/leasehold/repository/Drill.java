package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.StaleTokenException;
import io.leasehold.local.LocalProviderFactory;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.ManualClock;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Collectors;

/**
 * Runs two instances of a page's code through a busy key, outages and restarts, and counts their work. The leases are in memory, and their time is
 * virtual. The application has real threads, so the clock waits for them before each step.
 */
final class Drill implements AutoCloseable {

    private static final Duration TWO_TTLS = LeaseSpec.DEFAULT_TTL.multipliedBy(2);
    private static final Duration MAX_REAL_WAIT = Duration.ofSeconds(90);
    private static final Duration STEP = Duration.ofSeconds(2);
    private static final int ORDERS = 12;

    private final ManualClock clock = new ManualClock();
    private final ProviderSettings store = ProviderSettings.parse("local:" + UUID.randomUUID());
    private final DrillWork work = new DrillWork();
    private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> calls = new ArrayList<>();
    private final List<Long> expected = new ArrayList<>();
    private final AtomicInteger staleWrites = new AtomicInteger();
    private final Class<? extends DrillInstance> page;
    private final Path directory;
    private final List<Object> given;
    private volatile List<Node> nodes;
    private int started;
    private long lastOrder;
    private int holders = 1;
    private int sharedKeys;
    private boolean isFenced;
    private int millisPerStep = 1;

    /** @param requests each has the read lock, so that a shutdown waits for them as a web server does */
    private record Node(DrillInstance instance, FlakyProvider network, ReadWriteLock requests) {}

    Drill(PageCode code, Path directory, Object... given) throws Exception {
        this.page = code.compile(directory);
        this.directory = directory;
        this.given = List.of(given);
        nodes = List.of(start(), start());
    }

    /** Lets so many work on one order at a time. */
    Drill withHolders(int count) {
        holders = count;
        return this;
    }

    /** Lets so many keys stay, however many orders come. */
    Drill withSharedKeys(int count) {
        sharedKeys = count;
        return this;
    }

    /** Gives a broker the real time to deliver a message that it should not deliver. */
    Drill withBroker() {
        millisPerStep = 100;
        return this;
    }

    /** Requires that each order is done exactly once, if its caller repeats a request that has failed. Closes the drill. */
    void runOrders() throws Exception {
        try (this) {
            serveOrders(ORDERS);
            deployWhileAnOrderIsBusy();
            loseTheStoreDuringAnOrder(0);
            loseTheStoreDuringAnOrder(1);
            crash();
            serveOrders(ORDERS);
            requireNoKeysPileUp(() -> serveOrders(ORDERS + 2 * sharedKeys));
            if (isFenced) {
                assertThat(instances().get(0).read())
                        .as("the number of stored writes")
                        .hasToString("" + expected.size());
            }
        }
        requireEachDoneOnce();
    }

    /** As {@link #runOrders}, but the holder of each outage writes only after its successor, and a gate must refuse that. */
    void runFencedWrites() throws Exception {
        isFenced = true;
        runOrders();
    }

    private void serveOrders(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            request(++lastOrder);
        }
        awaitTheWork();
    }

    private void deployWhileAnOrderIsBusy() throws Exception {
        int begun = makeAnOrderBusy();
        pass(TWO_TTLS);
        assertThat(work.begun() - begun).as("work beside the holder").isZero();
        restart();
        request(lastOrder);
        pass(TWO_TTLS);
        assertThat(work.begun() - begun)
                .as("work beside a holder that shuts down")
                .isZero();
        work.letGo();
        awaitTheWork();
    }

    private void loseTheStoreDuringAnOrder(int firstToReturn) throws Exception {
        int begun = makeAnOrderBusy();
        int staleBefore = staleWrites.get();
        beginOutage();
        if (!isFenced) {
            work.letGo();
        }
        pass(LeaseSpec.DEFAULT_TTL);
        assertThat(work.begun() - begun).as("work that began during the outage").isZero();
        endOutage(firstToReturn);
        passUntil("the work resumes", () -> work.done().contains(lastOrder));
        work.letGo();
        awaitTheWork();
        if (isFenced) {
            assertThat(staleWrites).as("late writes that the gate has refused").hasValueGreaterThan(staleBefore);
        }
    }

    /** Holds up the work on a new order, and asks the other instance for it too. Returns how much work had begun before that. */
    private int makeAnOrderBusy() throws Exception {
        work.holdUpNext(holders);
        lastOrder++;
        for (int i = 0; i < holders; i++) {
            request(lastOrder);
        }
        passUntil("the work begins", work::isHeldUp);
        int begun = work.begun();
        request(lastOrder);
        return begun;
    }

    /** Tries the instances in turn, as a client behind a load balancer does. */
    private void request(long order) {
        int first = expected.size();
        expected.add(order);
        inBackground(() -> {
            for (int turn = first; !tryToServe(nodes.get(turn % 2), order); turn++) {
                CountDownLatch later = new CountDownLatch(1);
                var unused = clock.newScheduler("retry").schedule(later::countDown, Duration.ofSeconds(1));
                later.await();
            }
        });
    }

    private boolean tryToServe(Node node, long order) throws Exception {
        node.requests.readLock().lock();
        try {
            if (!nodes.contains(node)) {
                return false;
            }
            node.instance.serve(order);
            return true;
        } catch (LeaseException e) {
            if (e instanceof StaleTokenException || e.getCause() instanceof StaleTokenException) {
                staleWrites.incrementAndGet();
            }
            return e instanceof LeaseLostException && work.hasThisThreadFinished(order);
        } finally {
            node.requests.readLock().unlock();
        }
    }

    /** Requires that each run of a job at 03:00 is done once, although an instance is late. Only the run in an outage is left out. Closes the drill. */
    void runNightlyJob() throws Exception {
        try (this) {
            long slow = nextNight();
            expected.add(slow);
            work.holdUpNext(1);
            fire(0, slow);
            passUntil("the job begins", work::isHeldUp);
            fire(1, slow);
            pass(TWO_TTLS);
            work.letGo();
            awaitTheWork();

            long missed = nextNight();
            cutOff();
            for (DrillInstance instance : instances()) {
                inBackground(() -> assertThatThrownBy(() -> instance.serve(missed))
                        .isInstanceOfAny(LeaseUnavailableException.class, LeaseOutcomeUnknownException.class));
            }
            pass(TWO_TTLS);
            awaitTheWork();
            endOutage(0);

            runNight(0, this::restart);
            runNight(1, this::crash);
            requireNoKeysPileUp(() -> {
                for (int night = 0; night < ORDERS; night++) {
                    runNight(night % 2, () -> pass(STEP));
                }
            });
        }
    }

    private void runNight(int first, DrillWork.Task beforeTheLateInstance) throws Exception {
        long run = nextNight();
        expected.add(run);
        fire(first, run);
        awaitTheCalls();
        requireEachDoneOnce(); // a job runs inside its call, so a run that is missing now was skipped
        beforeTheLateInstance.run();
        fire(1 - first, run);
        awaitTheWork();
    }

    private long nextNight() {
        ZonedDateTime now = Instant.ofEpochMilli(clock.wallMillis()).atZone(ZoneId.systemDefault());
        ZonedDateTime next = now.plusDays(1).with(LocalTime.of(3, 0));
        clock.advance(Duration.between(now, next));
        return next.toEpochSecond();
    }

    /** Drills a job whose instances have no scheduled time in common: the second fires half a period after the first. */
    void runJobEvery(Duration period) throws Exception {
        runJobEvery(period, period.dividedBy(2));
    }

    /** Requires that a job is done once in each period, although the second instance fires later than the first. Closes the drill. */
    void runJobEvery(Duration period, Duration lateBy) throws Exception {
        try (this) {
            clock.advance(period.minusMillis(clock.wallMillis() % period.toMillis()));
            for (long run = 1; run <= ORDERS; run++) {
                expected.add(run);
                fireAndAdvance(0, run, lateBy);
                fireAndAdvance(1, run, period.minus(lateBy));
            }
        }
        requireEachDoneOnce();
    }

    private void fireAndAdvance(int node, long run, Duration time) throws Exception {
        instances().get(node).serve(run); // on this thread, so that no time passes during the call
        awaitIdleThreads();
        clock.advance(time);
    }

    private void fire(int node, long run) {
        DrillInstance instance = instances().get(node);
        inBackground(() -> instance.serve(run));
    }

    private void awaitTheWork() throws Exception {
        awaitTheCalls();
        passUntil("all work is done", () -> work.done().size() >= expected.size());
        requireEachDoneOnce();
    }

    private void requireEachDoneOnce() {
        assertThat(work.done()).as("the work that was done").containsExactlyInAnyOrderElementsOf(expected);
    }

    /** A few keys may come, such as that of the cleanup. */
    private void requireNoKeysPileUp(DrillWork.Task moreWork) throws Exception {
        Set<String> before = keys();
        moreWork.run();
        pass(TWO_TTLS);
        assertThat(keys().stream().filter(key -> !before.contains(key)))
                .as("keys that have piled up")
                .hasSizeLessThan(sharedKeys + ORDERS / 2);
    }

    private Set<String> keys() throws InterruptedException {
        return nodes.get(0).network.admin().orElseThrow().list("", TWO_TTLS).stream()
                .map(record -> record.key())
                .collect(Collectors.toSet());
    }

    List<DrillInstance> instances() {
        return nodes.stream().map(Node::instance).toList();
    }

    DrillWork work() {
        return work;
    }

    /** Begins a call, and returns when its work is held up. */
    void holdUp(DrillWork.Task call) throws Exception {
        work.holdUpNext(1);
        inBackground(call);
        passUntil("the work begins", work::isHeldUp);
    }

    /** Lets the work go on that was held up, and waits for all calls. */
    void letGo() throws Exception {
        work.letGo();
        awaitTheCalls();
    }

    /** Returns when all leases have expired. */
    void beginOutage() throws InterruptedException {
        cutOff();
        pass(TWO_TTLS);
    }

    /** One instance is back earlier, so that it gets the keys. */
    void endOutage(int firstToReturn) throws InterruptedException {
        nodes.get(firstToReturn).network.heal();
        pass(TWO_TTLS);
        nodes.get(1 - firstToReturn).network.heal();
    }

    private void cutOff() {
        nodes.forEach(node -> node.network.cut(FlakyProvider.Fault.DROP_REQUEST));
    }

    /** Starts two new instances, and begins to shut the old ones down. */
    void restart() throws Exception {
        List<Node> old = nodes;
        nodes = List.of(start(), start());
        old.forEach(this::shutDown);
    }

    /** Replaces both instances, which release nothing. */
    void crash() throws Exception {
        cutOff();
        restart();
        awaitTheCalls();
    }

    private Node start() throws Exception {
        String name = "instance-" + ++started;
        FlakyProvider network = new FlakyProvider(
                new LocalProviderFactory().create(store, ProviderContext.of(clock, clock.newScheduler(name))));
        LeaseClient leases = LeaseClient.builder()
                .provider(network)
                .clock(clock)
                .holder(HolderId.of(name))
                .requestExecutor(Runnable::run) // a busy machine must not cost a heartbeat
                .keepLeasesAtShutdown()
                .open();
        DrillInstance instance = page.getConstructor(DrillInstance.Setup.class)
                .newInstance(new DrillInstance.Setup(name, leases, work, directory, given));
        instance.start();
        return new Node(instance, network, new ReentrantReadWriteLock());
    }

    private void shutDown(Node node) {
        inBackground(() -> {
            node.requests.writeLock().lockInterruptibly();
            node.requests.writeLock().unlock();
            node.instance.shutDown();
        });
    }

    void inBackground(DrillWork.Task task) {
        calls.add(threads.submit(() -> {
            task.run();
            return null;
        }));
    }

    private void awaitTheCalls() throws Exception {
        passUntil("all calls return", calls::isEmpty);
    }

    void pass(Duration time) throws InterruptedException {
        for (long second = 0; second < time.toSeconds(); second += STEP.toSeconds()) {
            awaitIdleThreads();
            clock.advance(STEP);
        }
        awaitIdleThreads();
    }

    /** Fails at once if a call has failed. */
    void passUntil(String event, Callable<Boolean> hasHappened) throws Exception {
        long start = LeaseClock.system().nanoTime();
        while (true) {
            awaitIdleThreads();
            for (Future<?> call : calls.stream().filter(Future::isDone).toList()) {
                calls.remove(call);
                call.get();
            }
            if (hasHappened.call()) {
                return;
            }
            if (LeaseClock.system().nanoTime() - start > MAX_REAL_WAIT.toNanos()) {
                throw new AssertionError(
                        "waited in vain until " + event + "; of " + expected + ", these are done: " + work.done());
            }
            clock.advance(Duration.ofMillis(250));
        }
    }

    /** A thread that reads from a socket counts as idle. One that never rests delays each step by about a second. */
    private void awaitIdleThreads() throws InterruptedException {
        Thread.sleep(millisPerStep);
        for (int polls = 0; polls < 1_000 && isAnyThreadRunning(); polls++) {
            Thread.sleep(1);
        }
    }

    private boolean isAnyThreadRunning() {
        Thread[] all = new Thread[2 * Thread.activeCount()];
        return Arrays.stream(all, 0, Thread.enumerate(all))
                .filter(thread -> !earlierThreads.contains(thread) && thread.getState() == Thread.State.RUNNABLE)
                .map(thread -> ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId()))
                .anyMatch(state -> state != null && !state.isInNative());
    }

    @Override
    public void close() throws Exception {
        work.letGo();
        calls.forEach(call -> call.cancel(true));
        calls.clear();
        nodes.forEach(node -> node.network.heal());
        nodes.forEach(this::shutDown);
        threads.shutdown();
        awaitTheCalls();
    }
}
