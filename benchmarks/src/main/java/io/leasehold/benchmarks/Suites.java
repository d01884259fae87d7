package io.leasehold.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** The suites that {@code ./benchmark} runs, in this order. */
final class Suites {

    private static final int MANY_KEYS = 10_000;
    /** For DynamoDB Local, and for a database that forces each heartbeat to the disk. More keys are too many for them. */
    private static final int FEWER_KEYS = 2_000;

    static final List<Suite> ALL = List.of(
            server("redis", 330, "LEASEHOLD_REDIS_URI", Server::redis, MANY_KEYS),
            server("etcd", 330, "LEASEHOLD_ETCD_URI", () -> Server.etcd(1), MANY_KEYS),
            new Suite("etcd-3", 120, (sampler, setting) -> {
                try (Server etcd = Server.given("LEASEHOLD_ETCD_CLUSTER_URI", () -> Server.etcd(3))) {
                    setting.putAll(etcd.setting());
                    return new LockBenchmarks(sampler).allInChildJvm(etcd.uri());
                }
            }),
            server("zookeeper", 330, "LEASEHOLD_ZOOKEEPER_URI", Server::zooKeeper, MANY_KEYS),
            server("dynamodb", 330, "LEASEHOLD_DYNAMODB_URI", Server::dynamoDb, FEWER_KEYS),
            server("postgresql", 330, "LEASEHOLD_POSTGRESQL_URI", Server::postgresql, FEWER_KEYS),
            server("mariadb", 330, "LEASEHOLD_MARIADB_URI", Server::mariaDb, FEWER_KEYS),
            new Suite("jvm", 40, (sampler, setting) -> JvmBenchmarks.isHeld(sampler)),
            new Suite("local", 80, (sampler, setting) -> JvmBenchmarks.local(sampler)),
            new Suite("file", 60, (sampler, setting) -> JvmBenchmarks.file(sampler)),
            new Suite("raft", 60, (sampler, setting) -> raftLeader(sampler, setting, 1)),
            new Suite("raft-3", 90, (sampler, setting) -> raftLeader(sampler, setting, 3)),
            new Suite("raft-etcd", 240, Suites::raftBesideEtcd),
            new Suite("raft-client", 420, Suites::raftClient),
            new Suite("records", 300, Suites::records));

    private Suites() {}

    /**
     * All benchmarks of one store.
     *
     * @param name as in {@code --provider NAME} and {@code benchmarks/results/NAME.json}
     * @param seconds how long it takes on an idle machine with two processors
     */
    record Suite(String name, int seconds, Body body) {}

    /** Starts the servers, measures, and ends the servers. Adds to the setting what the figures depend on. */
    interface Body {
        List<Figure> run(Sampler sampler, Map<String, String> setting) throws Exception;
    }

    private static Suite server(String name, int seconds, String variable, Callable<Server> start, int keys) {
        return new Suite(name, seconds, (sampler, setting) -> {
            try (Server server = Server.given(variable, start)) {
                setting.putAll(server.setting());
                ProcessBenchmarks processes = new ProcessBenchmarks(sampler);
                List<Contender> keepingAlive = Contender.keepingAlive(server.uri());
                List<Figure> figures = new ArrayList<>(new LockBenchmarks(sampler).allInChildJvm(server.uri()));
                figures.addAll(processes.coldStart(Contender.all(server.uri())));
                figures.addAll(processes.takeover(keepingAlive));
                figures.addAll(HeldKeyBenchmarks.measure(sampler, keepingAlive, keys, server));
                return figures;
            }
        });
    }

    /** The client uses the leader in its own process. */
    private static List<Figure> raftLeader(Sampler sampler, Map<String, String> setting, int members) throws Exception {
        setting.put("servers", members + " in each group; the leader is in the process of the client");
        setting.put("durability", "each entry is forced to the disks of a majority, for all contenders");
        LockBenchmarks locks = new LockBenchmarks(sampler);
        List<Contender> contenders = RaftMembers.contenders(members);
        List<Figure> figures = new ArrayList<>(locks.manyKeys(contenders));
        figures.addAll(locks.freeKey(LockBenchmarks.FREE_KEY, contenders));
        return figures;
    }

    /** The client asks three members over the network. The rival is jetcd with three members of etcd. */
    private static List<Figure> raftClient(Sampler sampler, Map<String, String> setting) throws Exception {
        LockBenchmarks locks = new LockBenchmarks(sampler);
        ProcessBenchmarks processes = new ProcessBenchmarks(sampler);
        try (Server raft = Server.raft(3);
                Server etcd = Server.etcd(3)) {
            setting.putAll(raft.setting());
            setting.put("servers of the rival", etcd.setting().getOrDefault("servers", ""));
            Contender ours = Contender.leasehold(raft.uri());
            Contender jetcd = Rivals.jetcd(etcd.uri());
            List<Contender> keepingAlive = List.of(ours, Rivals.jetcdKeptAlive(etcd.uri()));
            List<Figure> figures = new ArrayList<>(locks.allInChildJvm(raft.uri()));

            figures.addAll(processes.coldStart(List.of(ours, jetcd)));
            figures.addAll(processes.takeover(keepingAlive));
            figures.addAll(HeldKeyBenchmarks.measure(sampler, keepingAlive, MANY_KEYS, raft, etcd));
            figures.addAll(processes.raftLeaderKilled(raft));
            return figures;
        }
    }

    /** The same client on three of our members and on three of etcd. */
    private static List<Figure> raftBesideEtcd(Sampler sampler, Map<String, String> setting) throws Exception {
        LockBenchmarks locks = new LockBenchmarks(sampler);
        try (Server raft = Server.raft(3);
                Server etcd = Server.etcd(3)) {
            setting.putAll(raft.setting());
            setting.put("servers of the rival", etcd.setting().getOrDefault("servers", ""));
            List<Contender> both = List.of(
                    Contender.leasehold(raft.uri()),
                    Contender.leasehold(etcd.uri()).as("leasehold on etcd", Figure.Role.RIVAL));
            List<Figure> figures = new ArrayList<>(locks.manyKeys(both));
            figures.addAll(locks.freeKey(LockBenchmarks.FREE_KEY, both));
            figures.addAll(new ProcessBenchmarks(sampler).raftRestarted(raft));
            return figures;
        }
    }

    private static List<Figure> records(Sampler sampler, Map<String, String> setting) throws Exception {
        setting.put("records", "leases that others hold for a day; the requests are for other keys");
        LockBenchmarks locks = new LockBenchmarks(sampler);
        List<Figure> figures = new ArrayList<>(locks.recordCount("local", "local:empty", "local:full"));
        Map<String, Callable<Server>> stores =
                Map.of("raft, 1 member", () -> Server.raft(1), "redis", Server::redis, "etcd", () -> Server.etcd(1));
        for (Map.Entry<String, Callable<Server>> store : stores.entrySet()) {
            try (Server empty = store.getValue().call();
                    Server full = store.getValue().call()) {
                figures.addAll(locks.recordCount(store.getKey(), empty.uri(), full.uri()));
            }
        }
        return figures;
    }
}
