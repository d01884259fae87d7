package io.leasehold.raft.member;

import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.raft.RaftMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Members in this process, known by the numbers in their ids. */
final class LocalGroup implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final List<RaftMember> members;
    private final Map<String, String> settings;
    private final Map<Integer, RaftLeaseNode> nodes = new HashMap<>();

    LocalGroup(Path directory, int size, Map<String, String> settings) {
        this.directory = directory;
        this.members = Ports.members(size);
        this.settings = new HashMap<>(settings);
    }

    /** For members that start from now on. */
    void set(String name, String value) {
        settings.put(name, value);
    }

    RaftMember member(int number) {
        return members.get(number - 1);
    }

    Path data(int number) {
        return directory.resolve("n" + number);
    }

    RaftNodeConfig config(int number) {
        Map<String, String> values = new HashMap<>(settings);
        values.put("id", "n" + number);
        values.put("peers", members.stream().map(RaftMember::toString).collect(Collectors.joining(",")));
        values.put("directory", data(number).toString());
        return RaftNodeConfig.of(values);
    }

    MemberSettings settings(int number) {
        return config(number).memberSettings();
    }

    Consensus consensus(int number) {
        return node(number).consensus();
    }

    RaftLeaseNode node(int number) {
        return nodes.get(number);
    }

    void start(int... numbers) throws IOException {
        for (int number : numbers) {
            nodes.put(number, RaftLeaseNode.start(config(number)));
        }
    }

    void awaitReady(int... numbers) throws InterruptedException {
        for (int number : numbers) {
            node(number).awaitReady(TIMEOUT);
        }
    }

    void startReady(int... numbers) throws IOException, InterruptedException {
        start(numbers);
        awaitReady(numbers);
    }

    void stop(int... numbers) {
        for (int number : numbers) {
            nodes.remove(number).close();
        }
    }

    int leader() {
        return await().atMost(TIMEOUT)
                .until(
                        () -> nodes.keySet().stream()
                                .filter(n -> node(n).isLeader())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    void transfer(int to) throws InterruptedException {
        node(to).group().transfer("n" + to, TIMEOUT);
    }

    String uri() {
        return members.stream().map(RaftMember::address).collect(Collectors.joining(",", "raft://", ""));
    }

    /** Acquires a key with a new client, and releases it. */
    FencingToken grant(String key) throws InterruptedException {
        try (LeaseClient client = LeaseClient.open(uri() + "?connect-timeout=60s");
                Lease lease = client.acquire(LeaseSpec.of(key).ttl(Duration.ofSeconds(5)), TIMEOUT)) {
            return lease.token();
        }
    }

    @Override
    public void close() {
        nodes.values().forEach(RaftLeaseNode::close);
    }
}
