package io.leasehold.benchmarks;

import com.sun.management.ThreadMXBean;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.stream.LongStream;

/** Measures clients that acquire and release keys without waiting. A method that returns figures is one workload. */
record LockBenchmarks(Sampler sampler) {

    static final String MANY_KEYS = "64 callers, 64 keys";

    static final String KEPT_NEW_KEY = "a new key that is kept";

    private static final Duration SPAN_OF_ONE = Duration.ofMillis(100);
    private static final Duration SPAN_OF_MANY = Duration.ofMillis(400);

    /** Is enough for code that is compiled already: new clients only have to open their connections. */
    static final WarmUp AFTER_COMPILING = new WarmUp(1, 2);

    private static final Rounds TWO_CLIENTS = new Rounds(2, AFTER_COMPILING, 7);

    /** The limit of a warm-up that has only one workload. */
    static final Duration LONG_COMPILING = Duration.ofSeconds(30);

    static final String FREE_KEYS = "free keys";

    private static final int WARM_UP_LOCKS = 25_000;
    private static final int STEPS_OF_PASS = 25;
    private static final CountedWarmUp BURSTS = new CountedWarmUp(5_000, Duration.ofSeconds(8));
    private static final Duration SPAN_OF_BURST = Duration.ofMillis(100);
    private static final Duration WARM_UP_OF_MEMBERS = Duration.ofSeconds(60);

    /** Their records stay, and those of {@code local:} would fill the heap. */
    private static final int MAX_UNSEEN_KEYS = 1_000;

    /** Runs all workloads on a server, also those with waiters. Baselines take part only where they can write the same keys again and again. */
    static void all(SuiteRun run, Lineup lineup) throws InterruptedException {
        List<Contender> contenders = lineup.freeKeys();
        LockBenchmarks locks = new LockBenchmarks(run.sampler());
        WaiterBenchmarks waiters = new WaiterBenchmarks(run.sampler());
        List<Contender> libraries = contenders.stream()
                .filter(contender -> contender.role() != Role.LIMIT)
                .toList();
        if (run.sampler().isOfRaft()) {
            run.measure("warm-up of the members", () -> locks.warmUpMembers(contenders.get(0)));
        }
        warmUpFreeKeys(run, contenders);
        run.measure(Workload.SAME_KEY.title, () -> locks.sameKey(contenders));
        run.measure(Workload.NEW_KEY.title, () -> locks.newKeys(libraries, 1));
        run.measure(Workload.OTHER_CLIENTS_KEY.title, () -> locks.otherClientsKey(libraries));
        run.measure(Workload.UNSEEN_KEY.title, () -> locks.unseenKeys(libraries));
        run.measure(Workload.REFUSED.title, () -> locks.refused(libraries));
        // after the workloads of one thread, because many threads give the compiler new work
        run.measure(MANY_KEYS, () -> locks.manyKeys(contenders));
        run.measure(Workload.NEW_KEY_32_THREADS.title, () -> locks.newKeys(libraries, 32));
        if (run.isOfFreeKeysOnly()) {
            return;
        }
        WaiterBenchmarks.warmUp(run, lineup.waitingThreads());
        run.measure("hand-over to one waiter", () -> waiters.handOver(lineup.waitingClients()));
        run.measure("16 clients, one key", () -> waiters.contendedKey(lineup.waitingClients()));
        // last: after its abandoned waiters, a waiter of jetcd can miss its turn
        run.measure(Workload.WAITERS.title, () -> waiters.crowd(lineup.waitingThreads()));
        if (run.isLong() && RequestCounter.counts(contenders.get(0).uri())) {
            run.measure("requests and allocation", () -> locks.costOfSameKey(contenders));
        }
    }

    static String newKey() {
        return "bench-" + UUID.randomUUID().toString().substring(0, 8);
    }

    static void warmUpFreeKeys(SuiteRun run, List<Contender> contenders) throws InterruptedException {
        LockBenchmarks locks = new LockBenchmarks(run.sampler());
        run.warmUp(FREE_KEYS, () -> {
            locks.warmUpWithBursts(contenders);
            return locks.warmUp(contenders, run.warmUpLimits().freeKeys());
        });
    }

    /** Shows the compiler the branches that only many threads take. If it met them later, it would throw its code away. */
    void warmUpWithBursts(List<Contender> contenders) throws Exception {
        String unused = Rounds.repeatUntilWarm(sampler, BURSTS, 1, contenders, (contender, clients, key) -> {
            LockClient client = clients.get(0);
            long taken = takeOwnKeys(client, key, SPAN_OF_BURST);
            if (contender.role() != Role.LIMIT) {
                try (LockClient once = client.forNewKeys()) {
                    taken += takeNewKeys(once, 32, SPAN_OF_BURST);
                }
            }
            return taken;
        });
    }

    /** Takes keys in all ways of the workloads of one thread, which leaves the compiler a processor. Returns how the warm-up has ended. */
    String warmUp(List<Contender> contenders, Duration limit) throws Exception {
        return Rounds.repeatUntilWarm(
                sampler, new CountedWarmUp(WARM_UP_LOCKS, limit), 2, contenders, LockBenchmarks::passOfOneThread);
    }

    static long passOfOneThread(Contender contender, List<LockClient> clients, String key) throws Exception {
        LockClient one = clients.get(0);
        LockClient other = clients.get(1);
        long taken = pass(one, step -> key + "-same");
        if (contender.role() == Role.LIMIT) {
            return taken;
        }
        String prefix = key + "-" + newKey();
        try (LockClient once = one.forNewKeys()) {
            taken += pass(once, step -> prefix + "-new-" + step);
        }
        taken += pass(other, step -> prefix + "-kept-" + step);
        taken += pass(one, step -> prefix + "-kept-" + step);
        for (int step = 0; step < STEPS_OF_PASS; step++) {
            clients.get(step % 2).acquire(key).release();
            taken++;
        }
        if (one.attempt().isPresent()) {
            Held held = other.acquire(key + "-held");
            for (int step = 0; step < STEPS_OF_PASS; step++) {
                expectRefusal(contender, one, key + "-held");
            }
            held.release();
            taken++;
        }
        return taken;
    }

    private static long pass(LockClient client, IntFunction<String> keyOfStep) throws Exception {
        for (int step = 0; step < STEPS_OF_PASS; step++) {
            client.acquire(keyOfStep.apply(step)).release();
        }
        return STEPS_OF_PASS;
    }

    /** As {@link #warmUp}, for contenders that can have only one client. */
    String warmUpWithOneClient(List<Contender> contenders) throws Exception {
        return Rounds.repeatUntilWarm(
                sampler,
                new CountedWarmUp(WARM_UP_LOCKS, LONG_COMPILING),
                1,
                contenders,
                (contender, clients, key) -> pass(clients.get(0), step -> key));
    }

    /** Raft members are JVMs too. Bursts give them many calls, and between the bursts their compilers get the processors. Returns no figures. */
    private List<Figure> warmUpMembers(Contender ours) throws Exception {
        long end = System.nanoTime()
                + sampler.pick(Duration.ZERO, WARM_UP_OF_MEMBERS).toNanos();
        String key = newKey();
        try (LockClient client = ours.open(Rounds.TTL)) {
            do {
                long unused = takeOwnKeys(client, key, SPAN_OF_MANY) + pass(client, step -> key);
            } while (System.nanoTime() - end < 0);
        }
        return List.of();
    }

    /** One client acquires and releases a key again and again. Nobody else wants the key. */
    List<Figure> sameKey(List<Contender> contenders) throws Exception {
        return new Rounds(1, AFTER_COMPILING, 7).measure(sampler, contenders, LockBenchmarks::sameKeyRound);
    }

    private static List<Sample> sameKeyRound(Contender unused, List<LockClient> clients, String key) throws Exception {
        return time(Workload.SAME_KEY.title, step -> clients.get(0).acquire(key).release());
    }

    /** Two clients take one key in turn. Neither has to wait. */
    List<Figure> otherClientsKey(List<Contender> contenders) throws Exception {
        return TWO_CLIENTS.measure(sampler, contenders, LockBenchmarks::otherClientsKeyRound);
    }

    private static List<Sample> otherClientsKeyRound(Contender unused, List<LockClient> clients, String key)
            throws Exception {
        clients.get(1).acquire(key).release(); // the round before may have ended with the client that begins this one
        return time(
                Workload.OTHER_CLIENTS_KEY.title,
                step -> clients.get(step % 2).acquire(key).release());
    }

    /** One client takes new keys, and their records stay. Then another client, which has never seen them, takes each once. Each half gives a figure. */
    List<Figure> unseenKeys(List<Contender> contenders) throws Exception {
        return TWO_CLIENTS.measure(sampler, contenders, LockBenchmarks::unseenKeysRound);
    }

    private static List<Sample> unseenKeysRound(Contender unused, List<LockClient> clients, String prefix)
            throws Exception {
        String ofRound = prefix + "-" + newKey() + "-";
        int keys = 0;
        long start = System.nanoTime();
        do {
            clients.get(1).acquire(ofRound + keys++).release();
        } while (keys < MAX_UNSEEN_KEYS && System.nanoTime() - start < SPAN_OF_ONE.toNanos());
        long created = System.nanoTime();
        for (int i = 0; i < keys; i++) {
            clients.get(0).acquire(ofRound + i).release();
        }
        return List.of(
                new Sample(Workload.UNSEEN_KEY.title, "us", (System.nanoTime() - created) / 1e3 / keys),
                new Sample(KEPT_NEW_KEY, "us", (created - start) / 1e3 / keys));
    }

    /** One client holds a key, and another one tries it again and again. */
    List<Figure> refused(List<Contender> contenders) throws Exception {
        return TWO_CLIENTS.measure(sampler, contenders, LockBenchmarks::refusedRound);
    }

    private static List<Sample> refusedRound(Contender contender, List<LockClient> clients, String key)
            throws Exception {
        if (clients.get(0).attempt().isEmpty()) {
            return List.of();
        }
        Held held = clients.get(1).acquire(key);
        List<Sample> samples = time(Workload.REFUSED.title, step -> expectRefusal(contender, clients.get(0), key));
        held.release();
        return samples;
    }

    private static void expectRefusal(Contender contender, LockClient client, String key) throws Exception {
        if (client.attempt().orElseThrow().isGranted(key)) {
            throw new IllegalStateException(contender.name() + " granted a key that is held");
        }
    }

    /** Repeats a step on this thread for a while. The step gets its number. */
    static List<Sample> time(String work, Callers.Task step) throws Exception {
        long start = System.nanoTime();
        int done = 0;
        do {
            step.run(done++);
        } while (System.nanoTime() - start < SPAN_OF_ONE.toNanos());
        return List.of(new Sample(work, "us", (System.nanoTime() - start) / 1e3 / done));
    }

    /** Each key is used once. The time of a round includes the deletions that a library has put off. */
    List<Figure> newKeys(List<Contender> contenders, int threads) throws Exception {
        Duration span = threads == 1 ? SPAN_OF_ONE : SPAN_OF_MANY;
        return new Rounds(1, AFTER_COMPILING, threads == 1 ? 7 : 5)
                .measure(sampler, contenders, (contender, clients, key) -> newKeysRound(clients.get(0), threads, span));
    }

    private static List<Sample> newKeysRound(LockClient client, int threads, Duration span) throws Exception {
        long start;
        long done;
        try (LockClient round = client.forNewKeys()) {
            start = System.nanoTime();
            done = takeNewKeys(round, threads, span);
        }
        double nanos = System.nanoTime() - start;
        return List.of(
                threads == 1
                        ? new Sample(Workload.NEW_KEY.title, "us", nanos / 1e3 / done)
                        : new Sample(Workload.NEW_KEY_32_THREADS.title, "ops/s", done * 1e9 / nanos));
    }

    private static long takeNewKeys(LockClient client, int threads, Duration span) throws Exception {
        String prefix = newKey() + "-";
        AtomicLong next = new AtomicLong();
        return repeat(
                threads,
                span,
                thread -> client.acquire(prefix + next.incrementAndGet()).release());
    }

    /** Counts the requests and the allocated bytes of an acquire and its release. They are the same on every machine. */
    private List<Figure> costOfSameKey(List<Contender> contenders) throws Exception {
        double operations = sampler.pick(100, 300);
        return new Rounds(1, new WarmUp(1, 1), 1).measure(sampler, contenders, (contender, clients, key) -> {
            long requests = RequestCounter.requests(contender.uri());
            long bytes = allocatedBytes();
            for (int i = 0; i < operations; i++) {
                clients.get(0).acquire(key).release();
            }
            bytes = allocatedBytes() - bytes;
            requests = RequestCounter.requests(contender.uri()) - requests;
            return List.of(
                    new Sample("the same key: requests", "requests/op", requests / operations),
                    new Sample("the same key: allocation", "B/op", bytes / operations));
        });
    }

    private static long allocatedBytes() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return LongStream.of(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                .filter(bytes -> bytes > 0)
                .sum();
    }

    /** 64 threads share a client. Each acquires and releases a free key of its own. */
    List<Figure> manyKeys(List<Contender> contenders) throws Exception {
        return manyKeys(contenders, new WarmUp(1, 3));
    }

    List<Figure> manyKeys(List<Contender> contenders, WarmUp warmUp) throws Exception {
        return new Rounds(1, warmUp, 5)
                .measure(
                        sampler,
                        contenders,
                        (contender, clients, key) -> manyKeysRound(clients.get(0), key, SPAN_OF_MANY));
    }

    private static List<Sample> manyKeysRound(LockClient client, String prefix, Duration span) throws Exception {
        long start = System.nanoTime();
        long done = takeOwnKeys(client, prefix, span);
        return List.of(new Sample(MANY_KEYS, "ops/s", done * 1e9 / (System.nanoTime() - start)));
    }

    private static long takeOwnKeys(LockClient client, String prefix, Duration span) throws Exception {
        return repeat(64, span, thread -> client.acquire(prefix + "-" + thread).release());
    }

    /** Repeats a step on several threads for a while. Returns how often it has run, when all threads have ended. */
    private static long repeat(int threads, Duration span, Callers.Task step) throws Exception {
        LongAdder done = new LongAdder();
        long start = System.nanoTime();
        try (Callers callers = new Callers(threads, thread -> {
            do {
                step.run(thread);
                done.increment();
            } while (System.nanoTime() - start < span.toNanos());
        })) {
            callers.await(Duration.ofDays(1)); // the suite ends a workload that hangs
        }
        return done.sum();
    }

    /**
     * Shows whether a request gets slower when the store has many records. One store is empty at first, the other one is full of leases
     * that others hold.
     */
    List<Figure> recordCount(String store, String emptyUri, String fullUri) throws Exception {
        int records = sampler.pick(2_000, 100_000);
        String full = String.format(Locale.ROOT, "leasehold, %,d records", records);
        Contender few = Contender.leasehold(emptyUri).as("leasehold, 1 record", Role.LIMIT);
        Contender many = Contender.leasehold(fullUri).as(full, Role.OURS);
        try (LeaseClient fewClient = LeaseClient.open(emptyUri);
                LeaseClient manyClient = LeaseClient.open(fullUri)) {
            fill(fullUri, records);
            return sampler.measureWarm(
                    List.of(many, few),
                    new WarmUp(1, 1),
                    sampler.pick(1, 7),
                    contender -> eachRequest(store, contender.equals(few) ? fewClient : manyClient));
        }
    }

    /** Acquires keys that nobody releases. */
    private static void fill(String uri, int records) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(64);
        try (LockClient client = Contender.lockClient(
                LeaseClient.builder().uri(uri).keepLeasesAtShutdown().open(), Duration.ofDays(1))) {
            List<Held> unused = HeldKeyBenchmarks.acquireAll(client, "filled", records, threads);
        } finally {
            threads.shutdownNow();
        }
    }

    private List<Sample> eachRequest(String store, LeaseClient client) throws InterruptedException {
        long end = System.nanoTime() + Duration.ofMillis(sampler.pick(150, 700)).toNanos();
        long acquire = 0;
        long inspect = 0;
        long release = 0;
        int done = 0;
        while (System.nanoTime() - end < 0) {
            String key = "own-" + done % 100;
            long start = System.nanoTime();
            Lease lease = client.acquire(LeaseSpec.of(key));
            long acquired = System.nanoTime();
            Optional<LeaseRecord> unused = client.inspect(key);
            long inspected = System.nanoTime();
            lease.release();
            acquire += acquired - start;
            inspect += inspected - acquired;
            release += System.nanoTime() - inspected;
            done++;
        }
        return List.of(
                new Sample(store + ", acquire", "us", acquire / 1e3 / done),
                new Sample(store + ", inspect", "us", inspect / 1e3 / done),
                new Sample(store + ", release", "us", release / 1e3 / done));
    }
}
