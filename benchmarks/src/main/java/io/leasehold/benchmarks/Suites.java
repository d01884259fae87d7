package io.leasehold.benchmarks;

import static java.util.Map.entry;
import static java.util.Objects.requireNonNull;

import io.leasehold.Durations;
import io.leasehold.benchmarks.ManyCallers.Load;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The suites that {@code ./benchmark} runs, in this order. */
final class Suites {

    /** Ends the names of the suites that have a network. */
    static final String DELAYED = "-10ms";

    /** Ends the name of the part of such a suite that measures {@link ManyCallers}. The part has results and a setting of its own, so it can run alone. */
    static final String MANY_CALLERS = "-many-callers";

    private static final int MANY_KEYS = 10_000;
    /** For DynamoDB Local, and for a database that forces each heartbeat to the disk. More keys are too many for them. */
    private static final int FEWER_KEYS = 2_000;

    /** The servers that a suite of the same name starts. */
    static final Map<String, Callable<Server>> SERVERS = Map.ofEntries(
            entry("redis", () -> Server.given("LEASEHOLD_REDIS_URI", Server::redis)),
            entry("redis-fsync", Server::redisWithFsync),
            entry("postgresql", () -> Server.given("LEASEHOLD_POSTGRESQL_URI", Server::postgresql)),
            entry("mariadb", () -> Server.given("LEASEHOLD_MARIADB_URI", Server::mariaDb)),
            entry("etcd", () -> Server.given("LEASEHOLD_ETCD_URI", () -> Server.etcd(1))),
            entry("etcd-3", () -> Server.given("LEASEHOLD_ETCD_CLUSTER_URI", () -> Server.etcd(3))),
            entry("zookeeper", () -> Server.given("LEASEHOLD_ZOOKEEPER_URI", Server::zooKeeper)),
            entry("dynamodb", () -> Server.given("LEASEHOLD_DYNAMODB_URI", Server::dynamoDb)),
            entry("mongodb", () -> MongoReplicaSet.start(1)),
            entry("mongodb-3", () -> MongoReplicaSet.start(3)),
            entry("s3", Server::s3),
            entry("kubernetes", Server::kubernetes),
            entry("file", Server::files),
            entry("local", Server::local));

    /** What {@code ./benchmark} runs without options. */
    static final List<Suite> PLAIN = List.of(
            server("redis", 275, MANY_KEYS),
            delayed("redis", 480),
            manyCallers("redis", 10, 70),
            server("postgresql", 325, FEWER_KEYS),
            delayed("postgresql", 700),
            manyCallers("postgresql", 10, 190),
            manyCallers("postgresql", 1, 90),
            server("mariadb", 370, FEWER_KEYS),
            delayed("mariadb", 820),
            manyCallers("mariadb", 10, 190),
            server("etcd", 225, MANY_KEYS),
            delayed("etcd", 440),
            manyCallers("etcd", 10, 70),
            server("zookeeper", 285, MANY_KEYS),
            delayed("zookeeper", 400),
            manyCallers("zookeeper", 10, 70),
            server("dynamodb", 225, FEWER_KEYS),
            server("mongodb", 150, FEWER_KEYS),
            delayed("mongodb", 150),
            manyCallers("mongodb", 10, 135),
            new Suite("raft-etcd", 340, Suites::raftBesideEtcd),
            new Suite("s3", 85, run -> locks(run, "s3")),
            new Suite("manifest", 30, Suites::manifest),
            new Suite("kubernetes", 65, Suites::electors),
            withoutServer("file", 85, JvmBenchmarks::file),
            withoutServer("local", 60, JvmBenchmarks::local));

    private static final List<Suite> ON_REQUEST = List.of(
            server("redis-fsync", 170, MANY_KEYS),
            new Suite("etcd-3", 200, run -> locks(run, "etcd-3")),
            new Suite("mongodb-3", 90, run -> locks(run, "mongodb-3")),
            new Suite("jvm", 40, run -> run.measure("isHeld()", () -> JvmBenchmarks.isHeld(run.sampler()))),
            new Suite("raft", 120, run -> raftLeader(run, 1)),
            new Suite("raft-3", 150, run -> raftLeader(run, 3)),
            new Suite("raft-client", 420, Suites::raftClient),
            new Suite("records", 300, Suites::records),
            new Suite("flood", 480, Suites::flood));

    static final List<Suite> ALL =
            Stream.concat(PLAIN.stream(), ON_REQUEST.stream()).toList();

    private Suites() {}

    /**
     * All benchmarks of one store.
     *
     * @param name as in {@code --provider NAME} and {@code benchmarks/results/NAME.json}
     * @param seconds how long it takes on an idle machine with two processors, without {@code --long}, and after the first suite of its store
     */
    record Suite(String name, int seconds, Body body) {

        boolean isOfManyCallers() {
            return name.endsWith(MANY_CALLERS);
        }

        /** Whether {@code --provider} with this name runs it. */
        boolean isPartOf(String suite) {
            return name.equals(suite) || name.equals(suite + MANY_CALLERS);
        }
    }

    /** Starts the servers, measures, and ends the servers. */
    interface Body {
        void run(SuiteRun run) throws Exception;
    }

    /** Measures with JMH. */
    private interface InJvm {
        List<Figure> measure(Sampler sampler) throws Exception;
    }

    /** The name that all suites share whose clients run the same code. */
    static String storeOf(String suite) {
        return suite.replaceFirst("(-\\d+ms|-3|-fsync)(" + MANY_CALLERS + ")?$", "");
    }

    /** Groups the names of suites by their store, in the order of each store's first suite. */
    static Collection<List<String>> byStore(List<String> suites) {
        return suites.stream()
                .collect(Collectors.groupingBy(Suites::storeOf, LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    private static void measureLocks(SuiteRun run, String uri) throws InterruptedException {
        LockBenchmarks.all(run, new Lineup(run.isLong() ? Contender.all(uri) : Contender.libraries(uri)));
        if (!run.isOfFreeKeysOnly()) {
            RecipeBenchmarks.all(run, uri);
        }
    }

    static Server start(SuiteRun run, String name) throws Exception {
        Server server = requireNonNull(SERVERS.get(name)).call();
        run.describe(server.setting());
        return server;
    }

    private static Suite server(String name, int seconds, int keys) {
        return new Suite(name, seconds, run -> {
            try (Server server = start(run, name)) {
                measureLocks(run, server.uri());
                if (run.isOfFreeKeysOnly()) {
                    return;
                }
                ProcessBenchmarks processes = new ProcessBenchmarks(run.sampler());
                run.measure(
                        "cold start",
                        () -> processes.coldStart(new Lineup(Contender.libraries(server.uri())).coldStart()));
                if (run.isLong()) {
                    List<Contender> keepingAlive = Contender.keepingAlive(server.uri());
                    run.measure("takeover", () -> processes.takeover(keepingAlive));
                    run.measure(
                            "held leases", () -> HeldKeyBenchmarks.measure(run.sampler(), keepingAlive, keys, server));
                }
            }
        });
    }

    private static Suite delayed(String name, int seconds) {
        return new Suite(name + DELAYED, seconds, run -> busyKeys(run, name, BusyKeys.USUAL));
    }

    private static Suite manyCallers(String store, int roundTripMillis, int seconds) {
        Load load = new Load(
                Duration.ofMillis(roundTripMillis), ManyCallers.CELLS, ManyCallers.ROUNDS, OptionalInt.empty());
        return new Suite(store + "-" + roundTripMillis + "ms" + MANY_CALLERS, seconds, run -> {
            try (Server server = start(run, store)) {
                ManyCallers.measure(run, server, PooledLibrary.on(server.uri()), load);
            }
        });
    }

    static void busyKeys(SuiteRun run, String name, BusyKeys workloads) throws Exception {
        try (Server server = start(run, name)) {
            workloads.measure(run, server);
        }
    }

    private static void locks(SuiteRun run, String name) throws Exception {
        try (Server server = start(run, name)) {
            measureLocks(run, server.uri());
        }
    }

    private static void flood(SuiteRun run) throws Exception {
        run.describe(Map.of(
                "workload",
                "each thread holds a new key for " + Durations.text(FloodBenchmarks.HOLD)
                        + "; one server of each store, with round trips of "
                        + Durations.text(FloodBenchmarks.ROUND_TRIP)));
        for (String store :
                List.of("redis", "postgresql", "etcd", "zookeeper", "mongodb", "dynamodb", "s3", "kubernetes")) {
            try (Server server = requireNonNull(SERVERS.get(store)).call()) {
                run.measure(store, () -> FloodBenchmarks.measure(run.sampler(), store, server));
            }
        }
    }

    private static void manifest(SuiteRun run) throws Exception {
        try (Server server = start(run, "s3")) {
            run.measure("commits", () -> ManifestBenchmarks.commits(run.sampler(), server.uri()));
            run.measure("updates", () -> ManifestBenchmarks.updates(run.sampler(), server));
        }
    }

    private static void electors(SuiteRun run) throws Exception {
        try (Server server = start(run, "kubernetes")) {
            ElectorBenchmarks elections = new ElectorBenchmarks(run.sampler(), server);
            run.measure("requests at rest", elections::atRest);
            run.measure("changes of the leader", elections::changesOfLeader);
        }
    }

    private static Suite withoutServer(String name, int seconds, InJvm jmh) {
        return new Suite(name, seconds, run -> {
            locks(run, name);
            if (run.isLong()) {
                run.measure("JMH", () -> jmh.measure(run.sampler()));
            }
        });
    }

    /** The client uses the leader in its own process. */
    private static void raftLeader(SuiteRun run, int members) throws Exception {
        run.describe(Map.of(
                "servers",
                members + " in each group; the leader is in the process of the client",
                "durability",
                "each entry is forced to the disks of a majority, for all contenders"));
        LockBenchmarks locks = new LockBenchmarks(run.sampler());
        List<Contender> contenders = RaftMembers.contenders(members);
        run.warmUp(LockBenchmarks.FREE_KEYS, () -> locks.warmUpWithOneClient(contenders));
        // the followers are JVMs too, and share the processors with their compilers
        run.measure(LockBenchmarks.MANY_KEYS, () -> locks.manyKeys(contenders, new WarmUp(12, 8)));
        run.measure(Workload.SAME_KEY.title, () -> locks.sameKey(contenders));
    }

    /** The client asks three members over the network. The rival is jetcd with three members of etcd. */
    private static void raftClient(SuiteRun run) throws Exception {
        ProcessBenchmarks processes = new ProcessBenchmarks(run.sampler());
        try (Server raft = Server.raft(3);
                Server etcd = Server.etcd(3)) {
            describe(run, raft, etcd);
            Contender ours = Contender.leasehold(raft.uri());
            List<Contender> keepingAlive = List.of(ours, Rivals.jetcdKeptAlive(etcd.uri()));
            measureLocks(run, raft.uri());
            run.measure("cold start", () -> processes.coldStart(List.of(ours, Rivals.jetcd(etcd.uri()))));
            run.measure("takeover", () -> processes.takeover(keepingAlive));
            run.measure(
                    "held leases", () -> HeldKeyBenchmarks.measure(run.sampler(), keepingAlive, MANY_KEYS, raft, etcd));
            run.measure("kill -9 of the leader", () -> processes.raftLeaderKilled(raft));
        }
    }

    /** Three of our members beside three of etcd, which serve our client and jetcd. */
    private static void raftBesideEtcd(SuiteRun run) throws Exception {
        try (Server raft = Server.raft(3);
                Server etcd = Server.etcd(3)) {
            describe(run, raft, etcd);
            LockBenchmarks.all(
                    run,
                    new Lineup(List.of(
                            Contender.leasehold(raft.uri()),
                            Contender.leasehold(etcd.uri()).as("leasehold on etcd", Figure.Role.LIMIT),
                            Rivals.jetcd(etcd.uri()),
                            Rivals.jetcdReusingLeases(etcd.uri()))));
            run.measure("restart of all members", () -> new ProcessBenchmarks(run.sampler()).raftRestarted(raft));
        }
    }

    private static void describe(SuiteRun run, Server raft, Server etcd) {
        run.describe(raft.setting());
        run.describe(Map.of("other servers", etcd.setting().getOrDefault("servers", "")));
    }

    private static void records(SuiteRun run) throws Exception {
        run.describe(Map.of("records", "leases that others hold for a day; the requests are for other keys"));
        LockBenchmarks locks = new LockBenchmarks(run.sampler());
        run.measure("local", () -> locks.recordCount("local", "local:empty", "local:full"));
        Map<String, Callable<Server>> stores =
                Map.of("raft, 1 member", () -> Server.raft(1), "redis", Server::redis, "etcd", () -> Server.etcd(1));
        for (Map.Entry<String, Callable<Server>> store : stores.entrySet()) {
            try (Server empty = store.getValue().call();
                    Server full = store.getValue().call()) {
                run.measure(store.getKey(), () -> locks.recordCount(store.getKey(), empty.uri(), full.uri()));
            }
        }
    }
}
