package io.leasehold.benchmarks;

import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Locks as a web service takes them: many threads of a few clients each draw a key, of which some are hot, and hold it for a moment. */
final class WebService {

    private static final int CLIENTS = 8;
    private static final int THREADS_EACH = 16;
    private static final int KEYS = 10_000;

    private static final int WARM_UP_LOCKS = 10_000;
    private static final int LOCKS_OF_THREAD_IN_PASS = 10;

    private final Sampler sampler;
    private final Duration hold;

    /** For each key, its weight and that of all before it. */
    private final double[] weights;

    /** The key of rank n is drawn in proportion to 1 / n^skew (Zipf's law). With a skew of 0, all keys are alike. */
    WebService(Sampler sampler, Duration hold, double skew) {
        this.sampler = sampler;
        this.hold = hold;
        this.weights = IntStream.rangeClosed(1, KEYS)
                .mapToDouble(rank -> Math.pow(rank, -skew))
                .toArray();
        Arrays.parallelPrefix(weights, Double::sum);
    }

    /** The rank of a key, from 0. */
    int draw(SplittableRandom random) {
        int found = Arrays.binarySearch(weights, random.nextDouble(weights[KEYS - 1]));
        return found < 0 ? -found - 1 : found;
    }

    /** Runs with two clients, because more threads would starve the compiler. Returns how the warm-up has ended. */
    String warmUp(List<Contender> contenders, Duration limit) throws Exception {
        return Rounds.repeatUntilWarm(sampler, new CountedWarmUp(WARM_UP_LOCKS, limit), 2, contenders, this::pass);
    }

    private long pass(Contender unused, List<LockClient> clients, String prefix) throws Exception {
        int threads = clients.size() * THREADS_EACH;
        try (Callers callers = new Callers(threads, thread -> {
            SplittableRandom random = new SplittableRandom();
            for (int i = 0; i < LOCKS_OF_THREAD_IN_PASS; i++) {
                clients.get(thread % clients.size())
                        .acquire(prefix + "-" + draw(random))
                        .release();
            }
        })) {
            callers.await(Duration.ofDays(1)); // the suite ends a warm-up that hangs
        }
        return (long) threads * LOCKS_OF_THREAD_IN_PASS;
    }

    List<Figure> measure(List<Contender> all, int rounds) throws Exception {
        // a database also plans each statement several times on each new connection
        int uncounted = Contender.scheme(all.get(0).uri()).equals("jdbc") ? 3 : 1;
        return new Rounds(sampler.pick(2, CLIENTS), new WarmUp(uncounted, 1), rounds)
                .measure(sampler, WaiterBenchmarks.waiting(all), this::round);
    }

    /** The first third is not counted, because the queues of the hot keys still grow. A library that lets two threads in fails. */
    private List<Sample> round(Contender contender, List<LockClient> clients, String prefix) throws Exception {
        long span = sampler.pick(Duration.ofMillis(600), Duration.ofSeconds(3)).toNanos();
        long settled = span / 3;
        Set<String> inUse = ConcurrentHashMap.newKeySet();
        Histogram waits = new ConcurrentHistogram(3);
        LongAdder grants = new LongAdder();
        long start = System.nanoTime();
        try (Callers callers = new Callers(clients.size() * THREADS_EACH, thread -> {
            SplittableRandom random = new SplittableRandom(start + thread);
            for (long called = 0; called < span; called = System.nanoTime() - start) {
                String key = prefix + "-" + draw(random);
                Held held = clients.get(thread % clients.size()).acquire(key);
                long granted = System.nanoTime() - start;
                try {
                    work(key, inUse, contender);
                } finally {
                    held.release();
                }
                if (called >= settled) {
                    waits.recordValue(granted - called);
                }
                if (granted >= settled && granted < span) {
                    grants.increment();
                }
            }
        })) {
            callers.await(Duration.ofDays(1)); // the suite ends a workload that hangs
        }
        String work = Workload.WEB_SERVICE.title;
        return List.of(
                new Sample(work, "ops/s", grants.sum() * 1e9 / (span - settled)),
                new Sample(work + ": wait, p50", "ms", waits.getValueAtPercentile(50) / 1e6),
                new Sample(work + ": wait, p99", "ms", waits.getValueAtPercentile(99) / 1e6));
    }

    private void work(String key, Set<String> inUse, Contender contender) throws InterruptedException {
        if (!inUse.add(key)) {
            throw new IllegalStateException(contender.name() + " granted a key that is held");
        }
        TimeUnit.NANOSECONDS.sleep(hold.toNanos());
        inUse.remove(key);
    }
}
