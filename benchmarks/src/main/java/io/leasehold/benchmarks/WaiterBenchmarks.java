package io.leasehold.benchmarks;

import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;

/** Measures clients that wait for a key. A method that returns figures is one workload. */
record WaiterBenchmarks(Sampler sampler) {

    private static final int WAITERS = 200;

    private static final int WARM_UP_TURNS = 5_000;
    private static final Duration SPAN_OF_PASS = Duration.ofMillis(500);

    /** An interrupted call of Redisson may still get its lock, which the watchdog then keeps for ever. So its waiters must end by themselves. */
    private static final Duration UNTIL_ALL_ARE_SERVED = Duration.ofSeconds(20);

    private static final int CLIENTS_OF_BUSY_KEY = 8;
    private static final Duration HOLD_OF_BUSY_KEY = Duration.ofMillis(20);

    /**
     * Runs the code for queues and notifications, which free keys do not reach. Seven threads share four clients, so most wait behind a thread of their
     * own client, and one is alone.
     */
    static void warmUp(SuiteRun run, List<Contender> contenders) throws InterruptedException {
        CountedWarmUp goal = new CountedWarmUp(WARM_UP_TURNS, run.warmUpLimits().waiters());
        run.warmUp("waiters", () -> Rounds.repeatUntilWarm(run.sampler(), goal, 4, contenders, WaiterBenchmarks::pass));
    }

    private static long pass(Contender unused, List<LockClient> clients, String unusedKey) throws Exception {
        try (Contention contention = new Contention(clients, 7)) {
            long turns = contention.countFor(SPAN_OF_PASS).total();
            contention.finish();
            return turns;
        }
    }

    /** Eight clients with two threads each want one key all the time, and hold it for 20 ms. Each grant counts, also one to the client that has just released the key. */
    List<Figure> busyKey(List<Contender> all) throws Exception {
        Duration span = sampler.pick(Duration.ofMillis(400), Duration.ofSeconds(2));
        Rounds rounds = new Rounds(CLIENTS_OF_BUSY_KEY, WarmUp.NONE, 3);
        return rounds.measure(sampler, waiting(all), (contender, clients, prefix) -> {
            try (Contention contention = new Contention(clients, 2 * clients.size(), HOLD_OF_BUSY_KEY)) {
                contention.awaitTurnOfEach(span.dividedBy(2));
                long start = System.nanoTime();
                HandOvers grants = contention.countFor(span);
                double millisOfTurn = (System.nanoTime() - start) / 1e6 / Math.max(1, grants.total());
                contention.finish(UNTIL_ALL_ARE_SERVED);
                String work = Workload.BUSY_KEY.title;
                return List.of(
                        new Sample(work, "ops/s", 1e3 / millisOfTurn),
                        new Sample(work + ": between two holders", "ms", millisOfTurn - HOLD_OF_BUSY_KEY.toMillis()),
                        new Sample(work + ": fairness", "Jain index", grants.fairness()));
            }
        });
    }

    /** 200 threads of several clients wait for one key. Then each takes it once. */
    List<Figure> crowd(List<Contender> all) throws Exception {
        int count = Contender.scheme(all.get(0).uri()).equals("jdbc") ? 5 : 3; // the rounds differ most there
        return crowd(all, new WarmUp(1, 1), count, sampler.pick(Duration.ofMillis(500), Duration.ofMillis(1_500)));
    }

    List<Figure> crowd(List<Contender> all, WarmUp warmUp, int count, Duration longestRound) throws Exception {
        Rounds rounds = new Rounds(sampler.pick(2, 8), warmUp, count);
        return rounds.measure(sampler, waiting(all), (contender, clients, prefix) -> {
            String key = LockBenchmarks.newKey();
            Held first = clients.get(0).acquire(key);
            LongAdder grants = new LongAdder();
            try (Callers callers = new Callers(WAITERS, thread -> {
                Held held = clients.get(thread % clients.size()).acquire(key);
                grants.increment();
                held.release();
            })) {
                TimeUnit.MILLISECONDS.sleep(400); // until they wait
                long start = System.nanoTime();
                first.release();
                callers.await(longestRound);
                double perSecond = Math.max(1, grants.sum()) * 1e9 / (System.nanoTime() - start);
                if (Contender.scheme(contender.uri()).equals("redis")) {
                    callers.await(UNTIL_ALL_ARE_SERVED);
                }
                return List.of(new Sample(Workload.WAITERS.title, "hand-overs/s", perSecond));
            }
        });
    }

    /**
     * 16 clients want the same key all the time. Each releases the key as soon as it has it. Grants count from when each client has had one: on a slow
     * store, that can take longer than the time that is measured.
     */
    List<Figure> contendedKey(List<Contender> all) throws Exception {
        Duration span = sampler.pick(Duration.ofMillis(400), Duration.ofSeconds(2));
        int count = sampler.pick(4, 16);
        return new Rounds(count, WarmUp.NONE, 3).measure(sampler, waiting(all), (contender, clients, prefix) -> {
            try (Contention contention = new Contention(clients, count)) {
                contention.awaitTurnOfEach(span.multipliedBy(2));
                long start = System.nanoTime();
                HandOvers handOvers = contention.countFor(span);
                double perSecond = Math.max(1, handOvers.count()) * 1e9 / (System.nanoTime() - start);
                contention.finish();
                String name = count + " clients, one key: ";
                return List.of(
                        new Sample(name + "hand-overs", "hand-overs/s", perSecond),
                        new Sample(name + "fairness", "Jain index", handOvers.fairness()));
            }
        });
    }

    static List<Contender> waiting(List<Contender> all) {
        return all.stream()
                .filter(contender -> contender.waits() && contender.role() != Role.LIMIT)
                .toList();
    }

    /** Counts the grants of each client, and those that follow the grant of another client. */
    static final class HandOvers {
        private final long[] grants;
        private int last = -1;
        private long count;

        HandOvers(int clients) {
            grants = new long[clients];
        }

        synchronized void granted(int client) {
            grants[client]++;
            if (last >= 0 && last != client) {
                count++;
            }
            last = client;
        }

        synchronized long count() {
            return count;
        }

        synchronized long total() {
            return LongStream.of(grants).sum();
        }

        /** Jain's index: 1 if all clients got the same number of grants, 1/n if one of n got all. */
        synchronized double fairness() {
            double sum = total();
            double squares = LongStream.of(grants)
                    .mapToDouble(each -> (double) each * each)
                    .sum();
            return sum == 0 ? 0 : sum * sum / (grants.length * squares);
        }
    }

    /** From the call of release to the grant of the one client that waits. */
    List<Figure> handOver(List<Contender> all) throws Exception {
        boolean pollsRarely =
                List.of("dynamodb", "s3").contains(Contender.scheme(all.get(0).uri()));
        int count = sampler.pick(1, pollsRarely ? 2 : 8);
        return new Rounds(2, WarmUp.NONE, 3).measure(sampler, waiting(all), (contender, clients, key) -> {
            Histogram nanos = handOvers(clients, key, count, Duration.ofMillis(60));
            return List.of(new Sample("hand-over to one waiter", "us", nanos.getValueAtPercentile(50) / 1e3));
        });
    }

    private record Grant(Held held, long nanoTime) {}

    /**
     * Two clients hand a key to each other. Each has a thread of its own, because some libraries release only on the thread that acquired.
     *
     * @param hold how long the next client has waited when the holder releases
     * @return nanoseconds
     */
    static Histogram handOvers(List<LockClient> clients, String key, int count, Duration hold) throws Exception {
        Histogram nanos = new Histogram(3);
        List<ExecutorService> threads = IntStream.range(0, 2)
                .mapToObj(i -> Executors.newSingleThreadExecutor())
                .toList();
        try {
            Grant grant = new Grant(
                    threads.get(0).submit(() -> clients.get(0).acquire(key)).get(), 0);
            for (int i = 1; i <= count; i++) {
                LockClient next = clients.get(i % 2);
                Future<Grant> waiting =
                        threads.get(i % 2).submit(() -> new Grant(next.acquire(key), System.nanoTime()));
                TimeUnit.NANOSECONDS.sleep(hold.toNanos());
                long released = release(threads.get((i + 1) % 2), grant.held());
                grant = waiting.get();
                nanos.recordValue(Math.max(0, grant.nanoTime() - released));
            }
            long unused = release(threads.get(count % 2), grant.held());
            return nanos;
        } finally {
            threads.forEach(ExecutorService::shutdownNow);
        }
    }

    /** Returns when release was called. */
    private static long release(ExecutorService thread, Held held) throws Exception {
        return thread.submit(() -> {
                    long called = System.nanoTime();
                    held.release();
                    return called;
                })
                .get();
    }
}
