package io.leasehold.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.LeaseClient;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.raft.RaftGroup;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Measures what happens when a process starts or is killed. */
record ProcessBenchmarks(Sampler sampler) {

    private static final String HELD = "held";

    /** Acquires a key, prints that, and holds the key until the process is killed. */
    static void hold(Contender contender, String key, Duration ttl) throws Exception {
        try (LockClient client = contender.open(ttl)) {
            Held held = client.acquire(key);
            System.out.println(HELD + " " + held);
            Thread.currentThread().join();
        }
    }

    /** Returns when the process has the key. */
    private static Process startHolder(Contender contender, String key, Duration ttl) throws IOException {
        Process holder = ChildJvm.start("hold", contender.name(), contender.uri(), key, ttl.toString());
        if (holder.inputReader().lines().noneMatch(line -> line.startsWith(HELD))) {
            throw new IOException("process " + holder.pid() + " ended before it had the key");
        }
        return holder;
    }

    /** From the start of a JVM to its first grant. For a bare driver, to the answer of its first write. */
    List<Figure> coldStart(List<Contender> contenders) throws Exception {
        return sampler.measure(contenders, sampler.pick(1, 3), contender -> {
            long start = System.nanoTime();
            Process holder = startHolder(contender, LockBenchmarks.newKey(), Duration.ofSeconds(5));
            double millis = (System.nanoTime() - start) / 1e6;
            holder.destroyForcibly().onExit().join();
            return List.of(new Sample("cold start to first grant", "ms", millis));
        });
    }

    /** From the {@code kill -9} of a holder to the grant of a client that waits. The ttl is the same for all contenders. */
    List<Figure> takeover(List<Contender> contenders) throws Exception {
        Duration ttl = Duration.ofSeconds(3);
        Random random = new Random();
        return sampler.measure(contenders, sampler.pick(1, 4), contender -> {
            // at any time between two heartbeats, and before the ttl ends
            Duration held = Duration.ofMillis(1_000 + random.nextInt(sampler.pick(1, 1_000)));
            double millis = takeover(contender, LockBenchmarks.newKey(), ttl, held) / 1e6;
            return List.of(new Sample("takeover after kill -9, ttl 3 s", "ms", millis));
        });
    }

    /**
     * Kills a holder.
     *
     * @param held how long a client has waited when the holder is killed
     * @return after how many nanoseconds that client has the key
     */
    static long takeover(Contender contender, String key, Duration ttl, Duration held) throws Exception {
        ExecutorService waiter = Executors.newSingleThreadExecutor();
        Process holder = startHolder(contender, key, ttl);
        try (LockClient client = contender.open(ttl)) {
            Future<Long> granted = waiter.submit(() -> {
                Held taken = client.acquire(key);
                long now = System.nanoTime();
                taken.release();
                return now;
            });
            TimeUnit.NANOSECONDS.sleep(held.toNanos());
            long killed = System.nanoTime();
            holder.destroyForcibly();
            return granted.get() - killed;
        } finally {
            holder.destroyForcibly();
            waiter.shutdownNow();
        }
    }

    /** How long nobody gets a lease after the leader of a Raft group was killed. The leader starts again after each round. */
    List<Figure> raftLeaderKilled(Server group) throws Exception {
        try (LeaseClient client = LeaseClient.open(group.uri())) {
            client.acquire(LockBenchmarks.newKey()).release();
            return sampler.measure(List.of(Contender.leasehold(group.uri())), sampler.pick(1, 8), ours -> {
                ServerProcess leader = awaitLeader(group);
                long killed = System.nanoTime();
                leader.kill();
                client.acquire(LockBenchmarks.newKey(), Duration.ofMinutes(1)).release();
                double millis = (System.nanoTime() - killed) / 1e6;
                leader.start();
                return List.of(new Sample("kill -9 of the leader to the next grant", "ms", millis));
            });
        }
    }

    /** How long nobody gets a lease after all members of a Raft group were killed and are started at once. */
    List<Figure> raftRestarted(Server group) throws Exception {
        // a child ends with the thread that has started it, so these threads must outlast all rounds
        ExecutorService starters =
                Executors.newFixedThreadPool(group.processes().size());
        try {
            return raftRestarted(group, starters);
        } finally {
            starters.shutdown();
        }
    }

    private List<Figure> raftRestarted(Server group, ExecutorService starters) throws Exception {
        return sampler.measure(List.of(Contender.leasehold(group.uri())), sampler.pick(1, 3), ours -> {
            group.processes().forEach(ServerProcess::kill);
            long start = System.nanoTime();
            List<CompletableFuture<Void>> members = group.processes().stream()
                    .map(member -> CompletableFuture.runAsync(member::start, starters))
                    .toList();
            try (LeaseClient client = LeaseClient.open(group.uri() + "?connect-timeout=2m")) {
                client.acquire(LockBenchmarks.newKey(), Duration.ofMinutes(1)).release();
                double millis = (System.nanoTime() - start) / 1e6;
                members.forEach(CompletableFuture::join);
                return List.of(new Sample("restart of all members to the first grant", "ms", millis));
            }
        });
    }

    /** Waits until one member leads and all others follow it. */
    private static ServerProcess awaitLeader(Server group) {
        ObjectMapper json = new ObjectMapper();
        try (RaftGroup members = RaftGroup.open(group.uri())) {
            Callable<Optional<JsonNode>> leader = () -> {
                List<JsonNode> all = new ArrayList<>();
                for (String status : members.status(Duration.ofSeconds(1)).values()) {
                    all.add(json.readTree(status));
                }
                return all.stream()
                        .filter(member -> member.path("state").asText().equals("leading"))
                        .filter(any ->
                                all.stream().allMatch(each -> each.path("ready").asBoolean()))
                        .findFirst();
            };
            long pid = Awaitility.await("all members follow a leader")
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(leader, Optional::isPresent)
                    .orElseThrow()
                    .path("process")
                    .asLong();
            return group.processes().stream()
                    .filter(process -> process.pid() == pid)
                    .findFirst()
                    .orElseThrow();
        }
    }
}
