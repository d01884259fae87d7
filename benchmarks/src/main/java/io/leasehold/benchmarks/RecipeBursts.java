package io.leasehold.benchmarks;

import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Measures what a burst leaves behind: permits after many callers have waited, and a writer after many readers. */
record RecipeBursts(Sampler sampler) {

    private static final int PERMITS = 32;
    private static final int CLIENTS = 4;
    private static final int STEADY_CALLERS = 24;
    private static final int BURST = 100;
    private static final int READERS = 600;
    private static final String PERMITS_AFTER_BURST = PERMITS + " permits after a burst";
    private static final String WRITE_AFTER_READERS = "a write lease after " + READERS + " readers";

    private static final Duration WORK = Duration.ofMillis(50);
    private static final Duration SPAN = Duration.ofMillis(600);

    /** The suite ends a workload that hangs. */
    private static final Duration NO_LIMIT = Duration.ofDays(1);

    /** Runs both workloads, if another library has such locks on that server. */
    static void all(SuiteRun run, String uri) throws InterruptedException {
        RecipeBursts bursts = new RecipeBursts(run.sampler());
        List<Contender> permits = RecipeContenders.permits(uri, PERMITS);
        if (!permits.isEmpty()) {
            run.measure(PERMITS_AFTER_BURST, () -> bursts.permitsAfterBurst(permits));
        }
        List<Contender> readWrite = RecipeContenders.readWrite(uri);
        if (!readWrite.isEmpty()) {
            run.measure(WRITE_AFTER_READERS, () -> bursts.writeAfterReaders(readWrite));
        }
    }

    /** Fewer callers than permits ask again and again. Their grants count from the moment when the callers of the burst have been served. */
    private List<Figure> permitsAfterBurst(List<Contender> contenders) throws Exception {
        return new Rounds(CLIENTS, new WarmUp(1, 1), 3).measure(sampler, contenders, (contender, clients, name) -> {
            AtomicLong grants = new AtomicLong();
            AtomicBoolean isOver = new AtomicBoolean();
            try (Callers steady = new Callers(STEADY_CALLERS, caller -> {
                        while (!isOver.get()) {
                            work(clients.get(caller % CLIENTS), name);
                            grants.incrementAndGet();
                        }
                    });
                    Callers burst = new Callers(BURST, caller -> work(clients.get(caller % CLIENTS), name))) {
                burst.await(NO_LIMIT);
                long start = System.nanoTime();
                long before = grants.get();
                TimeUnit.NANOSECONDS.sleep(SPAN.toNanos());
                double rate = (grants.get() - before) * 1e9 / (System.nanoTime() - start);
                isOver.set(true);
                steady.await(NO_LIMIT);
                return List.of(new Sample(PERMITS_AFTER_BURST, "ops/s", rate));
            }
        });
    }

    private static void work(LockClient client, String name) throws Exception {
        Held permit = client.acquire(name);
        try {
            TimeUnit.NANOSECONDS.sleep(WORK.toNanos());
        } finally {
            permit.release();
        }
    }

    /** The readers come once, before the first round. So the rounds are over before Leasehold's seats have shrunk, which is its worst case. */
    private List<Figure> writeAfterReaders(List<Contender> contenders) throws Exception {
        Set<String> wereRead = new HashSet<>();
        return new Rounds(1, new WarmUp(1, 3), 5).measure(sampler, contenders, (contender, clients, name) -> {
            LockClient client = clients.get(0);
            if (wereRead.add(name)) {
                readTogether(client, name);
            }
            return LockBenchmarks.time(
                    WRITE_AFTER_READERS, step -> client.acquire(name).release());
        });
    }

    /** They come one after the other, and leave when all are in. Each needs a thread, because the other libraries' locks belong to threads. */
    private void readTogether(LockClient client, String name) throws Exception {
        int readers = sampler.pick(READERS / 30, READERS);
        CountDownLatch allIn = new CountDownLatch(readers);
        Object door = new Object();
        try (Callers all = new Callers(readers, reader -> {
            Held read;
            try {
                synchronized (door) {
                    read = client.reader().orElseThrow().acquire(name);
                }
            } finally {
                allIn.countDown();
            }
            allIn.await();
            synchronized (door) {
                read.release();
            }
        })) {
            all.await(NO_LIMIT);
        }
    }
}
