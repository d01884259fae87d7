package io.leasehold.zookeeper;

import static org.awaitility.Awaitility.await;

import io.leasehold.spi.DaemonThreads;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** Three real ZooKeeper servers that elect a leader. */
final class TestEnsemble implements AutoCloseable {

    private static final int MEMBERS = 3;
    /** A vote that was lost is cast again after this long, not after a minute. */
    private static final String VOTE_AGAIN = "-Dzookeeper.fastleader.maxNotificationInterval=2000";

    /** After three seconds. Until then no client can write if the leader is cut off. */
    private static final String MISS_THE_LEADER = "syncLimit=6";

    private static final Duration ELECTION = Duration.ofSeconds(60);

    /** A member is ready only among others, and the common pool may have a single thread. */
    static final Executor TOGETHER = task -> DaemonThreads.start("ensemble-member", task);

    private final List<TestServer> members;
    private final PeerNetwork network;

    private TestEnsemble(List<TestServer> members, PeerNetwork network) {
        this.members = members;
        this.network = network;
    }

    static TestEnsemble start(Path directory, String... jvmOptions) {
        PeerNetwork network = new PeerNetwork(MEMBERS);
        List<CompletableFuture<TestServer>> starting = IntStream.rangeClosed(1, MEMBERS)
                .mapToObj(i -> CompletableFuture.supplyAsync(
                        () -> start(directory.resolve("member-" + i), i, network, List.of(jvmOptions)), TOGETHER))
                .toList();
        TestEnsemble ensemble =
                new TestEnsemble(starting.stream().map(CompletableFuture::join).toList(), network);
        ensemble.awaitLeader();
        return ensemble;
    }

    private static TestServer start(Path directory, int id, PeerNetwork network, List<String> jvmOptions) {
        List<String> options = new ArrayList<>(jvmOptions);
        options.add(VOTE_AGAIN);
        try {
            Path data = Files.createDirectories(directory.resolve("data"));
            Files.writeString(data.resolve("myid"), id + "\n");
            options.add(
                    "-Djdk.net.hosts.file=" + Files.writeString(directory.resolve("hosts"), network.hostsFileOf(id)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> configuration = new ArrayList<>(network.configuration());
        configuration.add(MISS_THE_LEADER);
        return TestServer.start(directory, ServerProcess.freePort(), options, configuration);
    }

    private void awaitLeader() {
        await().atMost(ELECTION).until(() -> members.stream().anyMatch(TestServer::isLeader));
    }

    List<TestServer> members() {
        return members;
    }

    TestServer leader() {
        awaitLeader();
        return members.stream().filter(TestServer::isLeader).findFirst().orElseThrow();
    }

    /** Kills the leader; returns when another leads and the old one follows it. */
    void failOver() {
        TestServer old = leader();
        old.process().kill();
        awaitLeader();
        old.process().start();
    }

    /** Cuts a member from its peers. Clients still reach it. */
    void isolate(TestServer member) {
        network.isolate(members.indexOf(member) + 1);
    }

    /** Returns when the member is in the quorum again. Its own word is not enough: it may not have noticed yet that it was cut off. */
    void rejoin(TestServer member) {
        network.rejoin(members.indexOf(member) + 1);
        await().atMost(ELECTION)
                .ignoreExceptions()
                .until(() -> leader().counter("zk_synced_followers") == MEMBERS - 1
                        && members.stream()
                                .allMatch(any -> any.ask("srvr").matches("(?s).*Mode: (leader|follower).*")));
    }

    @Override
    public void close() {
        members.forEach(TestServer::close);
        network.close();
    }
}
