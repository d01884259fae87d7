package io.leasehold.benchmarks;

import com.sun.management.ThreadMXBean;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Rounds.Round;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;

/** Measures clients that acquire and release keys without waiting. A method that returns figures is one workload. */
record LockBenchmarks(Sampler sampler) {

    static final String MANY_KEYS = "64 callers, 64 keys";

    static final String KEPT_NEW_KEY = "a new key that is kept";

    private static final Duration SPAN_OF_ONE = Duration.ofMillis(100);
    private static final Duration SPAN_OF_MANY = Duration.ofMillis(400);
    private static final Duration SPAN_OF_BURST = Duration.ofMillis(50);
    static final WarmUp SHORT_WARM_UP = new WarmUp(2, 5);

    /** Is enough for code that is compiled already: new clients only have to open their connections. */
    private static final WarmUp AFTER_COMPILING = new WarmUp(1, 2);

    private static final Rounds TWO_CLIENTS = new Rounds(2, AFTER_COMPILING, 7);

    static final Duration LONG_COMPILING = Duration.ofSeconds(30);
    static final Duration SHORT_COMPILING = Duration.ofSeconds(12);

    /** Their records stay, and those of {@code local:} would fill the heap. */
    private static final int MAX_UNSEEN_KEYS = 1_000;

    /** Runs all workloads on a server, also those with waiters. Baselines take part only where they can write the same keys again and again. */
    static void all(SuiteRun run, List<Contender> contenders) throws InterruptedException {
        LockBenchmarks locks = new LockBenchmarks(run.sampler());
        WaiterBenchmarks waiters = new WaiterBenchmarks(run.sampler());
        List<Contender> libraries = contenders.stream()
                .filter(contender -> contender.role() != Role.LIMIT)
                .toList();
        run.measure("warm-up on one thread", () -> locks.warmUp(contenders, LONG_COMPILING));
        run.measure("warm-up with bursts of threads", () -> locks.warmUpWithBursts(contenders));
        run.measure(MANY_KEYS, () -> locks.manyKeys(contenders)); // early: it warms up a server that is a JVM
        run.measure(Workload.NEW_KEY_32_THREADS.title, () -> locks.newKeys(libraries, 32));
        run.measure(Workload.SAME_KEY.title, () -> locks.sameKey(contenders));
        run.measure(Workload.NEW_KEY.title, () -> locks.newKeys(libraries, 1));
        run.measure(Workload.OTHER_CLIENTS_KEY.title, () -> locks.otherClientsKey(libraries));
        run.measure(Workload.UNSEEN_KEY.title, () -> locks.unseenKeys(libraries));
        run.measure(Workload.REFUSED.title, () -> locks.refused(libraries));
        if (run.isOfFreeKeysOnly()) {
            return;
        }
        run.measure("warm-up with waiters", () -> waiters.warmUp(libraries));
        run.measure("hand-over to one waiter", () -> waiters.handOver(libraries));
        run.measure("16 clients, one key", () -> waiters.contendedKey(libraries));
        // last: after its abandoned waiters, a waiter of jetcd can miss its turn
        run.measure(Workload.WAITERS.title, () -> waiters.crowd(libraries));
        if (run.isLong() && RequestCounter.counts(contenders.get(0).uri())) {
            run.measure("requests and allocation", () -> locks.costOfSameKey(contenders));
        }
    }

    static String newKey() {
        return "bench-" + UUID.randomUUID().toString().substring(0, 8);
    }

    /** Runs the workloads of one thread until the JIT compiler is idle. Returns no figures. */
    List<Figure> warmUp(List<Contender> contenders, Duration limit) throws Exception {
        return warmUp(TWO_CLIENTS, contenders, limit, LockBenchmarks::roundsOfOneThread);
    }

    /** Many threads take other branches, so the compiler starts again. Between the bursts, one thread leaves it a processor. */
    List<Figure> warmUpWithBursts(List<Contender> contenders) throws Exception {
        return warmUp(TWO_CLIENTS, contenders, SHORT_COMPILING, (contender, clients, key) -> {
            List<Sample> samples = new ArrayList<>(manyKeysRound(clients.get(0), key, SPAN_OF_BURST));
            if (contender.role() != Role.LIMIT) {
                samples.addAll(newKeysRound(clients.get(0), 32, SPAN_OF_BURST));
            }
            samples.addAll(roundsOfOneThread(contender, clients, key));
            return samples;
        });
    }

    private static List<Sample> roundsOfOneThread(Contender contender, List<LockClient> clients, String key)
            throws Exception {
        List<Sample> samples = new ArrayList<>(sameKeyRound(contender, clients, key + "-same"));
        if (contender.role() != Role.LIMIT) {
            samples.addAll(newKeysRound(clients.get(0), 1, SPAN_OF_ONE));
            samples.addAll(otherClientsKeyRound(contender, clients, key));
            samples.addAll(unseenKeysRound(contender, clients, key));
            samples.addAll(refusedRound(contender, clients, key));
        }
        return samples;
    }

    /** As {@link #warmUp(List, Duration)}, for contenders that can have only one client. */
    List<Figure> warmUpWithOneClient(List<Contender> contenders) throws Exception {
        return warmUp(new Rounds(1, AFTER_COMPILING, 1), contenders, LONG_COMPILING, LockBenchmarks::sameKeyRound);
    }

    List<Figure> warmUp(Rounds rounds, List<Contender> contenders, Duration limit, Round round) throws Exception {
        if (!sampler.quick() && !rounds.repeatUntilCompiled(contenders, limit, round)) {
            sampler.onUnstable().accept("the JIT compiler, after a warm-up of " + Durations.text(limit));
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
        List<Sample> samples = time(Workload.REFUSED.title, step -> {
            if (clients.get(0).attempt().orElseThrow().isGranted(key)) {
                throw new IllegalStateException(contender.name() + " granted a key that is held");
            }
        });
        held.release();
        return samples;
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
        String prefix = newKey() + "-";
        AtomicLong next = new AtomicLong();
        long start;
        long done;
        try (LockClient round = client.forNewKeys()) {
            start = System.nanoTime();
            done = repeat(
                    threads,
                    span,
                    thread -> round.acquire(prefix + next.incrementAndGet()).release());
        }
        double nanos = System.nanoTime() - start;
        return List.of(
                threads == 1
                        ? new Sample(Workload.NEW_KEY.title, "us", nanos / 1e3 / done)
                        : new Sample(Workload.NEW_KEY_32_THREADS.title, "ops/s", done * 1e9 / nanos));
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
        // Raft members are JVMs too, and share the processors with their compilers
        WarmUp warmUp = sampler.isOfRaft() ? new WarmUp(12, 8) : new WarmUp(1, 3);
        return new Rounds(1, warmUp, 5)
                .measure(
                        sampler,
                        contenders,
                        (contender, clients, key) -> manyKeysRound(clients.get(0), key, SPAN_OF_MANY));
    }

    private static List<Sample> manyKeysRound(LockClient client, String prefix, Duration span) throws Exception {
        long start = System.nanoTime();
        long done =
                repeat(64, span, thread -> client.acquire(prefix + "-" + thread).release());
        return List.of(new Sample(MANY_KEYS, "ops/s", done * 1e9 / (System.nanoTime() - start)));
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
