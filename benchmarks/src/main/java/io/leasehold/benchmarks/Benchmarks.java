package io.leasehold.benchmarks;

import io.leasehold.benchmarks.ManyCallers.Load;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Suites.Suite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code ./benchmark}. Without a subcommand it runs the suites and writes the page. */
@Command(
        name = "benchmark",
        description = {
            "Compares what locks cost: Leasehold's and those of other libraries, on the same servers.",
            "Without a subcommand: starts the servers, measures, and writes docs/PERFORMANCE.md and docs/benchmark-results.md, unless quick.",
            "The subcommands measure one thing, most of them on a server that runs already."
        },
        mixinStandardHelpOptions = true)
final class Benchmarks implements Callable<Integer> {

    private static final Path DOCS = Path.of("docs");
    private static final Path README = Path.of("README.md");

    private static final int SECONDS_OF_FREE_KEYS = 150;

    /** Between two suites, so that the disk has written what the former one left, and the load has fallen. */
    private static final int SECONDS_OF_REST = 60;

    /** The same in a run of only the many callers, which is meant to be short. */
    private static final int SECONDS_OF_SHORT_REST = 5;

    private static final String IN_THIS_JVM = "--in-this-jvm";

    private static final List<String> BEHIND_PROXY =
            List.of("redis", "redis-fsync", "postgresql", "mariadb", "mongodb", "etcd", "zookeeper");

    private static final Logger GRPC = Logger.getLogger("io.grpc"); // a logger that nobody refers to forgets its level

    @Option(
            names = "--provider",
            paramLabel = "NAME",
            description = "Run only this suite; repeatable. They run in that order, but those of one store together.")
    private List<String> providers = new ArrayList<>();

    @Option(
            names = "--quick",
            description = "Measure a few short rounds, to see that all works. The page stays as it is.")
    private boolean quick;

    @Option(
            names = "--long",
            description =
                    "Also measure bare drivers, requests, takeovers and held leases. Without --provider, run every suite.")
    private boolean isLong;

    @Option(
            names = "--free-keys",
            description =
                    "In the suites of locks, measure only the plain locks for which nobody waits. The other figures stay.")
    private boolean freeKeysOnly;

    @Option(
            names = "--many-callers",
            description = "Measure only many callers on different free keys, over a network. The other figures stay.")
    private boolean manyCallersOnly;

    @Option(names = "--report", description = "Measure nothing. Write the pages again from the stored figures.")
    private boolean reportOnly;

    @Option(
            names = "--docs",
            paramLabel = "DIRECTORY",
            description = "The directory of the two pages (${DEFAULT-VALUE}). With another one, the samples are in"
                    + " DIRECTORY/performance instead of benchmarks/results.")
    private Path docs = DOCS;

    @Option(names = IN_THIS_JVM, hidden = true, split = ",")
    private List<String> inThisJvm = new ArrayList<>();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    public static void main(String... arguments) {
        GRPC.setLevel(Level.WARNING);
        System.exit(new CommandLine(new Benchmarks()).execute(arguments));
    }

    @Override
    public Integer call() throws Exception {
        if (quick && (reportOnly || spec.commandLine().getParseResult().hasMatchedOption("--docs"))) {
            throw new ParameterException(spec.commandLine(), "--quick goes with neither --report nor --docs");
        }
        Path written = quick ? Path.of("benchmarks", "target", "quick-docs") : docs;
        Path results = resultsOf(written);
        if (!inThisJvm.isEmpty()) {
            return runHere(
                            chosenSuites().stream()
                                    .filter(suite -> inThisJvm.contains(suite.name()))
                                    .toList(),
                            written,
                            results)
                    ? 0
                    : 1;
        }
        List<String> failed = reportOnly ? List.of() : runAll(chosenSuites(), results);
        Report report = Report.of(written, results);
        report.write();
        if (results.equals(resultsOf(DOCS))) {
            Files.writeString(README, Headline.in(README, Report.runs(results)));
        }
        System.out.println(Report.comparison(Report.runs(results)));
        System.out.println(ManyCallersComparison.table(Report.runs(results)));
        report.pages().keySet().forEach(page -> System.out.println("written: " + page));
        failed.forEach(suite -> System.out.println("failed, wholly or in part: " + suite));
        return failed.isEmpty() ? 0 : 1;
    }

    /** A page elsewhere has samples of its own, so that it never replaces those of the project. */
    static Path resultsOf(Path docs) {
        boolean isOfProject = docs.toAbsolutePath().normalize().equals(DOCS.toAbsolutePath());
        return isOfProject ? Path.of("benchmarks", "results") : docs.resolve("performance");
    }

    List<Suite> chosenSuites() {
        if (freeKeysOnly && manyCallersOnly) {
            throw new ParameterException(spec.commandLine(), "--free-keys does not go with --many-callers");
        }
        if (providers.isEmpty()) {
            return (isLong ? Suites.ALL : Suites.PLAIN)
                    .stream().filter(this::isMeasured).toList();
        }
        return providers.stream()
                .flatMap(name -> partsOf(name).stream())
                .distinct()
                .toList();
    }

    private boolean isMeasured(Suite suite) {
        return suite.isOfManyCallers() ? !freeKeysOnly : !manyCallersOnly;
    }

    private List<Suite> partsOf(String name) {
        List<Suite> measured = Suites.ALL.stream().filter(this::isMeasured).toList();
        List<Suite> parts =
                measured.stream().filter(suite -> suite.isPartOf(name)).toList();
        if (parts.isEmpty()) {
            String names = measured.stream()
                    .map(suite -> suite.name().replace(Suites.MANY_CALLERS, ""))
                    .distinct()
                    .collect(Collectors.joining(", "));
            throw new ParameterException(spec.commandLine(), "no suite '" + name + "'; there are " + names);
        }
        return parts;
    }

    /** Gives each store a JVM that has compiled nothing for other stores. Returns the suites of each JVM that failed; the others run all the same. */
    private List<String> runAll(List<Suite> suites, Path results) throws IOException, InterruptedException {
        int seconds = suites.stream()
                .mapToInt(suite -> freeKeysOnly ? Math.min(suite.seconds(), SECONDS_OF_FREE_KEYS) : suite.seconds())
                .sum();
        System.out.printf(
                "%s: about %d minutes on an idle machine of two processors%n",
                suites.stream().map(Suite::name).collect(Collectors.joining(", ")),
                (seconds * (isLong ? 3 : 1) / (quick ? 4 : 1) + (suites.size() - 1) * secondsOfRest() + 59) / 60);
        if (replacesAll()) {
            for (Suite suite : Suites.ALL) { // the page shows one run
                Files.deleteIfExists(results.resolve(suite.name() + ".json"));
            }
        }
        List<String> failed = new ArrayList<>();
        for (List<String> ofStore :
                Suites.byStore(suites.stream().map(Suite::name).toList())) {
            if (!ofStore.contains(suites.get(0).name())) {
                TimeUnit.SECONDS.sleep(secondsOfRest());
            }
            List<String> arguments =
                    new ArrayList<>(spec.commandLine().getParseResult().originalArgs());
            arguments.add(0, IN_THIS_JVM + "=" + String.join(",", ofStore));
            if (ChildJvm.runSuites(arguments) != 0) {
                failed.add(String.join(" or ", ofStore));
            }
        }
        return failed;
    }

    private int secondsOfRest() {
        return quick ? 0 : manyCallersOnly ? SECONDS_OF_SHORT_REST : SECONDS_OF_REST;
    }

    private boolean replacesAll() {
        return providers.isEmpty() && !freeKeysOnly && !manyCallersOnly;
    }

    /** Runs the suites of one store, which share their warm-up. Writes the results and the page after each one, and returns whether none failed. */
    private boolean runHere(List<Suite> suites, Path docs, Path results) throws IOException, InterruptedException {
        String command = spec.commandLine().getParseResult().originalArgs().stream()
                .filter(argument -> !argument.startsWith(IN_THIS_JVM))
                .collect(Collectors.joining(" ", "./benchmark ", ""));
        Map<String, String> warmUps = new ConcurrentHashMap<>();
        boolean hasFailed = false;
        for (Suite suite : suites) {
            if (suites.indexOf(suite) > 0) {
                TimeUnit.SECONDS.sleep(secondsOfRest());
            }
            long start = System.nanoTime();
            Duration limit = Duration.ofSeconds(suite.seconds() * (isLong ? 10L : 3L));
            SuiteRun run = new SuiteRun(suite.name(), quick, isLong, limit, warmUps);
            run.freeKeysOnly(freeKeysOnly);
            run.describe(Run.machine());
            run.describe(Map.of("command", command.strip()));
            System.out.println(suite.name());
            try {
                suite.body().run(run);
            } catch (Exception | AssertionError e) {
                run.failed("the suite", e);
            }
            hasFailed |= run.hasFailed();
            Run result = run.result();
            if (!result.figures().isEmpty()
                    || replacesAll()) { // a suite alone that cannot start keeps its earlier figures
                Path earlier = results.resolve(suite.name() + ".json");
                (freeKeysOnly && Files.exists(earlier) ? result.completedBy(Run.read(earlier)) : result).write(results);
                Report.of(docs, results).write();
            }
            System.out.println(Report.table(result) + Report.warmUps(result));
            System.out.printf("%s took %d s%n", suite.name(), (System.nanoTime() - start) / 1_000_000_000);
        }
        return !hasFailed;
    }

    /** Leasehold's server that the subcommands measure. */
    static final class RunningServer {

        @Parameters(paramLabel = "URI", description = "The server, such as etcd://127.0.0.1:2379.")
        private String uri = "";

        @Option(
                names = "--keys",
                paramLabel = "NAME",
                description =
                        "The beginning of the keys, so that another process can take them over. It is random unless you set it.")
        private String keys = LockBenchmarks.newKey();
    }

    @Command(
            name = "hand-overs",
            description = "Measures from a release to the grant of the client that waits.",
            mixinStandardHelpOptions = true)
    void handOvers(
            @Mixin RunningServer server,
            @Option(names = "--rounds", defaultValue = "100", description = "Hand-overs to measure (${DEFAULT-VALUE}).")
                    int rounds,
            @Option(names = "--ttl", defaultValue = "PT10S", description = "The ttl of each lease (${DEFAULT-VALUE}).")
                    Duration ttl,
            @Option(
                            names = "--hold",
                            defaultValue = "PT0.3S",
                            description = "How long the client has waited when the holder releases (${DEFAULT-VALUE}).")
                    Duration hold)
            throws Exception {
        Contender leasehold = Contender.leasehold(server.uri);
        try (LockClient one = leasehold.open(ttl);
                LockClient other = leasehold.open(ttl)) {
            print(
                    "release to waiter granted",
                    WaiterBenchmarks.handOvers(List.of(one, other), server.keys + "-handed", rounds, hold));
        }
    }

    @Command(
            name = "takeovers",
            description = "Measures from kill -9 of a holder to the grant of the client that waits.",
            mixinStandardHelpOptions = true)
    void takeovers(
            @Mixin RunningServer server,
            @Option(names = "--rounds", defaultValue = "20", description = "Holders to kill (${DEFAULT-VALUE}).")
                    int rounds,
            @Option(names = "--ttl", defaultValue = "PT3S", description = "The ttl of each lease (${DEFAULT-VALUE}).")
                    Duration ttl)
            throws Exception {
        Histogram nanos = new Histogram(3);
        for (int round = 0; round < rounds; round++) {
            long took =
                    ProcessBenchmarks.takeover(Contender.leasehold(server.uri), server.keys + "-" + round, ttl, ttl);
            nanos.recordValue(Math.max(0, took));
        }
        print("kill -9 of the holder to waiter granted", nanos);
    }

    private static void print(String what, Histogram nanos) {
        System.out.printf(
                "%s: %d samples, median %.2f ms, p99 %.2f ms, max %.2f ms%n",
                what,
                nanos.getTotalCount(),
                nanos.getValueAtPercentile(50) / 1e6,
                nanos.getValueAtPercentile(99) / 1e6,
                nanos.getMaxValue() / 1e6);
    }

    @Command(
            name = "held",
            description = "Measures a process that keeps many leases alive.",
            mixinStandardHelpOptions = true)
    int held(
            @Mixin RunningServer server,
            @Option(names = "--leases", defaultValue = "10000", description = "How many (${DEFAULT-VALUE}).")
                    int leases,
            @Option(
                            names = "--periods",
                            defaultValue = "10",
                            description = "For how many heartbeat periods the process keeps them (${DEFAULT-VALUE}).")
                    int periods,
            @Option(
                            names = "--ttl",
                            defaultValue = "PT15S",
                            description =
                                    "The ttl of each lease; the heartbeat period is a fifth of it (${DEFAULT-VALUE}).")
                    Duration ttl,
            @Option(
                            names = "--requests",
                            defaultValue = "echo 0",
                            description = "A shell command that prints how many requests the server has got so far.")
                    String requests,
            @Option(
                            names = "--no-listener",
                            description =
                                    "Do not count heartbeats. With many leases, counting costs more than sending.")
                    boolean noListener)
            throws Exception {
        List<Sample> samples = new HeldKeyBenchmarks(
                        Contender.leasehold(server.uri), server.keys, leases, ttl, () -> numberFrom(requests))
                .keep(ttl.dividedBy(5).multipliedBy(periods), !noListener, List.of());
        samples.forEach(sample ->
                System.out.println(sample.work() + ": " + Report.number(sample.value()) + " " + sample.unit()));
        return samples.stream().anyMatch(sample -> sample.unit().equals("leases") && sample.value() > 0) ? 1 : 0;
    }

    @Command(
            name = "short-lived",
            description =
                    "Takes distinct short-lived keys. Prints the records of the store over time, and the heap that the client keeps."
                            + " In place of the URI, the name of a suite starts its server.",
            mixinStandardHelpOptions = true)
    void shortLived(
            @Mixin RunningServer server,
            @Option(names = "--count", defaultValue = "100000", description = "How many keys (${DEFAULT-VALUE}).")
                    long count,
            @Option(names = "--threads", defaultValue = "32", description = "How many callers (${DEFAULT-VALUE}).")
                    int threads,
            @Option(names = "--interval", defaultValue = "PT5S", description = "Between two counts (${DEFAULT-VALUE}).")
                    Duration interval,
            @Option(
                            names = "--rest",
                            defaultValue = "PT15S",
                            description = "From the last release to the last count (${DEFAULT-VALUE}).")
                    Duration rest)
            throws Exception {
        Callable<Server> start = Suites.SERVERS.get(server.uri);
        try (Server started = start == null ? null : start.call()) {
            new ShortLivedKeyBenchmarks(
                            started == null ? server.uri : started.uri(), server.keys, count, threads, interval, rest)
                    .print(spec.commandLine().getOut());
        }
    }

    @Command(
            name = "move",
            description = "Starts Redis and PostgreSQL, and measures a lease in each and in both, as during a move.",
            mixinStandardHelpOptions = true)
    void move() throws Exception {
        try (Server old = Objects.requireNonNull(Suites.SERVERS.get("redis")).call();
                Server next =
                        Objects.requireNonNull(Suites.SERVERS.get("postgresql")).call()) {
            String anotherTable = Contender.withParameter(next.uri(), "table=not_moved");
            MoveBenchmarks.print(
                    old.uri(), next.uri(), anotherTable, spec.commandLine().getOut());
        }
    }

    @Command(
            name = "busy-keys",
            description =
                    "Starts a server, and compares Leasehold with other libraries behind a proxy that delays. The page stays as it is.",
            mixinStandardHelpOptions = true)
    int busyKeys(
            @Parameters(
                            paramLabel = "NAME",
                            description = "redis, redis-fsync, postgresql, mariadb, mongodb, etcd or zookeeper.")
                    String name,
            @Option(
                            names = "--round-trip",
                            defaultValue = "PT0.01S",
                            description = "What the proxy adds (${DEFAULT-VALUE}).")
                    Duration roundTrip,
            @Option(
                            names = "--hold",
                            defaultValue = "PT0.002S",
                            description = "How long the web service holds a key (${DEFAULT-VALUE}).")
                    Duration hold,
            @Option(
                            names = "--skew",
                            defaultValue = "0.99",
                            description = "Zipf's exponent of its keys; 0 for none (${DEFAULT-VALUE}).")
                    double skew)
            throws Exception {
        requireBehindProxy(name);
        SuiteRun run = new SuiteRun(name, quick, false, Duration.ofHours(1));
        Suites.busyKeys(run, name, new BusyKeys(roundTrip, hold, skew));
        spec.commandLine().getOut().println(Report.table(run.result()) + Report.warmUps(run.result()));
        return run.hasFailed() ? 1 : 0;
    }

    @Command(
            name = "apis",
            description =
                    "Starts a server, and puts many callers on free keys through acquire, acquireAsync, @Leased, LeaseSet and permits."
                            + " Prints what a key costs beside acquire. The page stays as it is.",
            mixinStandardHelpOptions = true)
    int apis(
            @Parameters(paramLabel = "NAME", description = "As for busy-keys.") String name,
            @Option(
                            names = "--round-trip",
                            defaultValue = "PT0.01S",
                            description = "What the proxy adds (${DEFAULT-VALUE}).")
                    Duration roundTrip,
            @Option(names = "--threads", defaultValue = "337", description = "How many callers (${DEFAULT-VALUE}).")
                    int threads,
            @Option(
                            names = "--calls",
                            defaultValue = "1013",
                            description = "Calls in a round, each with keys of its own (${DEFAULT-VALUE}).")
                    int calls,
            @Option(names = "--rounds", defaultValue = "3", description = "Rounds that count (${DEFAULT-VALUE}).")
                    int rounds)
            throws Exception {
        requireBehindProxy(name);
        if (roundTrip.isNegative() || threads < 1 || calls < threads || rounds < 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "the minimum of --round-trip is 0, that of --threads and --rounds is 1, and that of --calls is the number of threads");
        }
        Load load = new Load(roundTrip, ManyCallers.cellsOf(threads), rounds, OptionalInt.of(calls));
        SuiteRun run = new SuiteRun(name, quick, false, Duration.ofHours(1));
        try (Server server = Suites.start(run, name)) {
            ApiBenchmarks.measure(run, server, load);
        }
        spec.commandLine()
                .getOut()
                .println(ApiBenchmarks.table(run.result(), load.cells()) + Report.warmUps(run.result()));
        return run.hasFailed() ? 1 : 0;
    }

    private void requireBehindProxy(String name) {
        if (!BEHIND_PROXY.contains(name)) {
            throw new ParameterException(
                    spec.commandLine(), "no server '" + name + "'; there are " + String.join(", ", BEHIND_PROXY));
        }
    }

    private static long numberFrom(String command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("sh", "-c", command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String answer = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException("'" + command + "' exited with " + process.exitValue());
        }
        return (long) Double.parseDouble(answer);
    }

    // What the JVMs run that the benchmarks start.

    @Command(name = "keep", hidden = true)
    void keep(String suite, String name, String uri, int keys, Duration ttl, String servers, String directory)
            throws Exception {
        List<Long> processes = Stream.of(servers.split(",", -1))
                .filter(pid -> !pid.isEmpty())
                .map(Long::valueOf)
                .toList();
        Contender contender = Contender.named(name, uri);
        HeldKeyBenchmarks benchmark = new HeldKeyBenchmarks(
                contender, LockBenchmarks.newKey(), keys, ttl, () -> RequestCounter.requests(uri));
        ChildJvm.finish(
                new Sampler(suite, false).measure(List.of(contender), 1, any -> benchmark.keep(ttl, true, processes)),
                directory);
    }

    @Command(name = "hold", hidden = true)
    void hold(String name, String uri, String key, Duration ttl) throws Exception {
        ProcessBenchmarks.hold(Contender.named(name, uri), key, ttl);
    }

    @Command(name = "raft-member", hidden = true)
    void raftMember(String library, int number, Path directory, @Parameters(index = "3..*") List<Integer> ports)
            throws Exception {
        RaftMembers.run(library, number, directory, ports);
    }
}
