package io.leasehold.benchmarks;

import static io.leasehold.benchmarks.RecipeContenders.PERMITS;

import io.leasehold.benchmarks.LockClient.Acquire;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import io.leasehold.benchmarks.WaiterBenchmarks.HandOvers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Measures permits and read-write leases, free and contended. A method that returns figures is one workload. */
record RecipeBenchmarks(Sampler sampler) {

    private static final String FREE_PERMIT = "a free permit";
    private static final String FREE_READ = "a free read lease";
    private static final String FREE_WRITE = "a free write lease";

    private static final int CLIENTS = 8;
    private static final int TURNS_PER_WRITE = 5;
    private static final String CONTENDED_PERMITS = CLIENTS + " clients, " + PERMITS + " permits";
    private static final String CONTENDED_READ_WRITE = CLIENTS + " clients read and write";

    private static final Duration SPAN = Duration.ofMillis(600);

    /** Without any work, clients would seldom meet, and a library would gain nothing from letting several in. */
    private static final Duration WORK = Duration.ofMillis(2);

    /** The plain locks before have warmed up the client and the driver. */
    private static final CountedWarmUp WARM_UP = new CountedWarmUp(10_000, Duration.ofSeconds(20));

    private static final int FREE_TURNS_OF_PASS = 200;
    private static final int CONTENDED_TURNS_OF_PASS = 5;

    /** Runs all workloads, if another library has such locks on that server. */
    static void all(SuiteRun run, String uri) throws InterruptedException {
        RecipeBenchmarks recipes = new RecipeBenchmarks(run.sampler());
        List<Contender> permits = RecipeContenders.permits(uri, PERMITS);
        if (!permits.isEmpty()) {
            run.warmUp("permits", () -> recipes.warmUp(permits));
            run.measure(FREE_PERMIT, () -> recipes.free(FREE_PERMIT, permits, LockClient::library));
            run.measure(CONTENDED_PERMITS, () -> recipes.contendedPermits(permits));
        }
        List<Contender> readWrite = RecipeContenders.readWrite(uri);
        if (!readWrite.isEmpty()) {
            run.warmUp("read-write leases", () -> recipes.warmUp(readWrite));
            run.measure(FREE_READ, () -> recipes.free(FREE_READ, readWrite, RecipeBenchmarks::reader));
            run.measure(FREE_WRITE, () -> recipes.free(FREE_WRITE, readWrite, LockClient::library));
            run.measure(CONTENDED_READ_WRITE, () -> recipes.contendedReadWrite(readWrite));
        }
        RecipeBursts.all(run, uri);
    }

    /** In each pass, one client is alone with a name, and then all compete for another one. */
    private String warmUp(List<Contender> contenders) throws Exception {
        return Rounds.repeatUntilWarm(sampler, WARM_UP, CLIENTS, contenders, (contender, clients, name) -> {
            takeTurns(clients.get(0), name + "-free", FREE_TURNS_OF_PASS);
            try (Callers callers =
                    new Callers(CLIENTS, client -> takeTurns(clients.get(client), name, CONTENDED_TURNS_OF_PASS))) {
                callers.await(Duration.ofDays(1)); // the suite ends a warm-up that hangs
            }
            return FREE_TURNS_OF_PASS + (long) CLIENTS * CONTENDED_TURNS_OF_PASS;
        });
    }

    /** Every second turn reads, if this kind of lock has readers. */
    private static void takeTurns(LockClient client, String name, int turns) throws Exception {
        for (int turn = 0; turn < turns; turn++) {
            Acquire kind = turn % 2 == 0 ? client.reader().orElse(client.library()) : client.library();
            kind.acquire(name).release();
        }
    }

    private static Acquire reader(LockClient client) {
        return client.reader().orElseThrow();
    }

    /** One client acquires and releases again and again. Nobody else uses the name. */
    private List<Figure> free(String work, List<Contender> contenders, Function<LockClient, Acquire> kind)
            throws Exception {
        return new Rounds(1, LockBenchmarks.AFTER_COMPILING, 7)
                .measure(sampler, contenders, (contender, clients, name) -> {
                    Acquire acquire = kind.apply(clients.get(0));
                    return LockBenchmarks.time(
                            work, step -> acquire.acquire(name).release());
                });
    }

    private List<Figure> contendedPermits(List<Contender> contenders) throws Exception {
        return contended(CONTENDED_PERMITS, contenders, PERMITS, (client, number) -> new Turn(client.library(), 1));
    }

    private List<Figure> contendedReadWrite(List<Contender> contenders) throws Exception {
        return contended(
                CONTENDED_READ_WRITE,
                contenders,
                CLIENTS,
                (client, number) -> number % TURNS_PER_WRITE == 0
                        ? new Turn(client.library(), CLIENTS)
                        : new Turn(reader(client), 1));
    }

    /**
     * What a client asks for.
     *
     * @param places how much of the capacity it needs; a writer needs all
     */
    private record Turn(Acquire acquire, int places) {}

    /** Chooses each turn of a client. */
    private interface Turns {
        Turn of(LockClient client, int number);
    }

    /** Each client works for a moment, releases, and asks again. Only grants within the span count. A library that lets too many in fails. */
    private List<Figure> contended(String work, List<Contender> contenders, int capacity, Turns turns)
            throws Exception {
        return new Rounds(CLIENTS, new WarmUp(1, 3), 5).measure(sampler, contenders, (contender, clients, name) -> {
            Semaphore places = new Semaphore(capacity);
            HandOvers grants = new HandOvers(CLIENTS);
            long end = System.nanoTime() + SPAN.toNanos();
            try (Callers callers = new Callers(CLIENTS, client -> {
                for (int number = client; System.nanoTime() - end < 0; number++) {
                    Turn turn = turns.of(clients.get(client), number);
                    Held held = turn.acquire().acquire(name);
                    try {
                        if (System.nanoTime() - end < 0) {
                            grants.granted(client);
                        }
                        occupy(places, turn, contender);
                    } finally {
                        held.release();
                    }
                }
            })) {
                callers.await(Duration.ofDays(1)); // the suite ends a workload that hangs
            }
            return List.of(
                    new Sample(work + ": grants", "ops/s", grants.total() * 1e9 / SPAN.toNanos()),
                    new Sample(work + ": fairness", "Jain index", grants.fairness()));
        });
    }

    private static void occupy(Semaphore places, Turn turn, Contender contender) throws InterruptedException {
        if (!places.tryAcquire(turn.places())) {
            throw new IllegalStateException(contender.name() + " let a client in that had to wait");
        }
        TimeUnit.NANOSECONDS.sleep(WORK.toNanos());
        places.release(turn.places());
    }
}
