package io.leasehold.benchmarks;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.leasehold.Durations;
import io.leasehold.benchmarks.DistantClient.Keys;
import io.leasehold.benchmarks.DistantClient.Result;
import io.leasehold.benchmarks.Sampler.Sample;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Stream;

/** Measures many virtual threads of one client that lock different free keys over a network. Finds the fastest pool of each library first. */
final class ManyCallers implements Closeable {

    /** The workload whose figure is the most connections that a contender has used in one round. */
    static final String CONNECTIONS = "connections used";

    static final List<Cell> CELLS = cellsOf(200, 2_000);

    static final int ROUNDS = 3;

    /** The cell that the README shows. */
    static final Cell HEADLINE = new Cell(Keys.UNSEEN, 2_000);

    /** About how long a round lasts, unless one lock for each thread takes longer. */
    private static final Duration SPAN = Duration.ofMillis(700);

    private static final int WARM_UP_LOCKS = 25_000;
    private static final int THREADS_OF_PASS = 64;
    private static final int LOCKS_OF_PASS = 256;

    /** More than the largest pool has connections. */
    private static final int THREADS_OF_TRIAL = 600;

    private static final int ROUNDS_OF_TRIAL = 2;

    private final SuiteRun run;
    private final Sampler sampler;
    private final Load load;
    private final Map<Contender, DistantClient> clients = new LinkedHashMap<>();
    private final List<UnseenKeys> unseenKeys = new ArrayList<>();

    /** For each library with a pool, the contenders that differ from its usual one in the size. */
    private final List<List<Contender>> otherPools = new ArrayList<>();

    /** Of each contender's last round that did not count. */
    private final Map<Contender, Double> rates = new HashMap<>();

    private final Map<Contender, Integer> connections = new HashMap<>();

    record Cell(Keys keys, int threads) {
        String title() {
            return String.format(Locale.ROOT, "%s, %,d threads", keys.title, threads);
        }
    }

    /**
     * What is measured.
     *
     * @param locks of each round; if empty, each contender takes as many as it can in about the same time
     */
    record Load(Duration roundTrip, List<Cell> cells, int rounds, OptionalInt locks) {}

    private ManyCallers(SuiteRun run, Load load) {
        this.run = run;
        this.sampler = run.sampler();
        this.load = load;
    }

    static List<Cell> cellsOf(Integer... threads) {
        return Stream.of(Keys.values())
                .flatMap(keys -> Stream.of(threads).map(count -> new Cell(keys, count)))
                .toList();
    }

    /** Adds the figures to the run. */
    static void measure(SuiteRun run, Server server, List<PooledLibrary> libraries, Load load) throws Exception {
        run.describe(Map.of("round trip of the proxy", Durations.text(load.roundTrip())));
        try (ManyCallers callers = new ManyCallers(run, load)) {
            for (PooledLibrary library : libraries) {
                callers.open(server, library);
            }
            callers.measure();
        }
    }

    private void open(Server server, PooledLibrary library) throws Exception {
        UnseenKeys keys = new UnseenKeys(library.usual().apply(server.uri()).open(Rounds.TTL));
        unseenKeys.add(keys);
        add(new DistantClient(server, library.usual(), keys));
        List<Contender> others = new ArrayList<>();
        for (Function<String, Contender> setUp : library.others()) {
            others.add(add(new DistantClient(server, setUp, keys)));
        }
        if (!others.isEmpty()) {
            otherPools.add(others);
        }
    }

    private Contender add(DistantClient client) {
        clients.put(client.contender(), client);
        return client.contender();
    }

    private void measure() throws InterruptedException {
        run.warmUp("many callers", this::warmUp);
        run.measure("trial of the pools", this::prepare);
        if (run.hasFailed()) {
            return;
        }
        for (Cell cell : load.cells()) {
            run.measure(cell.title(), () -> sampler.measure(contenders(), rounds(), each -> round(each, cell)));
        }
        run.measure(
                CONNECTIONS,
                () -> sampler.measure(
                        contenders(),
                        1,
                        each -> List.of(new Sample(CONNECTIONS, "connections", connections.getOrDefault(each, 0)))));
    }

    private String warmUp() throws Exception {
        Duration limit = sampler.pick(Duration.ZERO, run.warmUpLimits().manyCallers());
        return new CountedWarmUp(WARM_UP_LOCKS, limit).run(JitCompiler.OF_THIS_JVM, contenders(), contender -> {
            for (Keys keys : Keys.values()) {
                Result unused = client(contender).round(keys, THREADS_OF_PASS, LOCKS_OF_PASS);
            }
            return 3L * LOCKS_OF_PASS; // the other instance has taken the unseen keys too
        });
    }

    /** Runs the rounds that do not count, keeps the fastest of the further pools, and prepares the unseen keys. Returns no figures. */
    private List<Figure> prepare() throws Exception {
        for (Contender contender : contenders()) {
            openConnections(contender);
        }
        for (List<Contender> pools : otherPools) {
            keepFastest(pools);
        }
        for (Contender contender : contenders()) {
            int keys = load.cells().stream()
                    .filter(cell -> cell.keys() == Keys.UNSEEN)
                    .mapToInt(cell -> rounds() * locks(contender, cell.threads()))
                    .sum();
            client(contender).prepareUnseenKeys(keys);
        }
        return List.of();
    }

    /** Uses all connections, so that a database plans its statements on each. Then turns the delay on, and estimates the rate. */
    private void openConnections(Contender contender) throws Exception {
        DistantClient client = client(contender);
        int threads = threadsOfTrial();
        for (Keys keys : Keys.values()) {
            Result unused = client.round(keys, threads, threads);
        }
        client.roundTrip(load.roundTrip());
        rates.put(contender, client.round(Keys.NEW, threads, threads).locksPerSecond());
    }

    private void keepFastest(List<Contender> pools) throws Exception {
        int threads = threadsOfTrial();
        List<Figure> tried = sampler.measure(pools, sampler.pick(1, ROUNDS_OF_TRIAL), each -> {
            Result result = client(each).round(Keys.NEW, threads, locks(each, threads));
            return List.of(new Sample("trial", "ops/s", result.locksPerSecond()));
        });
        String fastest =
                Collections.min(tried, Comparator.comparingDouble(Figure::cost)).subject();
        for (Contender pool : pools) {
            if (!pool.name().equals(fastest)) {
                requireNonNull(clients.remove(pool)).close();
            }
        }
        run.describe(Map.of(
                "trial of " + Report.libraryOf(fastest) + ", in locks a second",
                tried.stream()
                        .map(pool -> Report.number(pool.median()) + " with a "
                                + pool.subject().replaceFirst(".*, ", ""))
                        .collect(joining("; "))));
    }

    private List<Sample> round(Contender contender, Cell cell) throws Exception {
        Result result = client(contender).round(cell.keys(), cell.threads(), locks(contender, cell.threads()));
        connections.merge(contender, result.connections(), Math::max);
        return List.of(new Sample(cell.title(), "ops/s", result.locksPerSecond()));
    }

    private int locks(Contender contender, int threads) {
        double inSpan = requireNonNull(rates.get(contender)) * SPAN.toNanos() / 1e9;
        return load.locks().orElse(Math.max(threads, sampler.pick(0, (int) inSpan)));
    }

    private int threadsOfTrial() {
        return Math.min(
                THREADS_OF_TRIAL,
                load.cells().stream().mapToInt(Cell::threads).max().orElseThrow());
    }

    private int rounds() {
        return sampler.pick(1, load.rounds());
    }

    private List<Contender> contenders() {
        return List.copyOf(clients.keySet());
    }

    private DistantClient client(Contender contender) {
        return requireNonNull(clients.get(contender));
    }

    @Override
    public void close() throws IOException {
        for (DistantClient client : clients.values()) {
            client.close();
        }
        for (UnseenKeys keys : unseenKeys) {
            keys.close();
        }
    }
}
