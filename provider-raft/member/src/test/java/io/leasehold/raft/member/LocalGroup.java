package io.leasehold.raft.member;

import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.consensus.Consensus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Members in this process, known by the numbers in their ids. */
public final class LocalGroup implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final List<RaftMember> members;
    private final Map<String, String> settings;
    private final Map<Integer, RaftLeaseNode> nodes = new HashMap<>();

    public LocalGroup(Path directory, int size, Map<String, String> settings) {
        this(directory, Ports.members(size), settings);
    }

    LocalGroup(Path directory, List<RaftMember> members, Map<String, String> settings) {
        this.directory = directory;
        this.members = members;
        this.settings = new HashMap<>(settings);
    }

    /** For members that start from now on. */
    void set(String name, String value) {
        settings.put(name, value);
    }

    public RaftMember member(int number) {
        return members.get(number - 1);
    }

    public Path data(int number) {
        return directory.resolve("n" + number);
    }

    public RaftNodeConfig config(int number) {
        Map<String, String> values = new HashMap<>(settings);
        values.put("id", "n" + number);
        values.putIfAbsent("peers", members.stream().map(RaftMember::toString).collect(Collectors.joining(",")));
        values.put("directory", data(number).toString());
        return RaftNodeConfig.of(values);
    }

    public MemberSettings settings(int number) {
        return config(number).memberSettings();
    }

    public Consensus consensus(int number) {
        return node(number).consensus();
    }

    public RaftLeaseNode node(int number) {
        return nodes.get(number);
    }

    public void start(int... numbers) throws IOException {
        for (int number : numbers) {
            nodes.put(number, RaftLeaseNode.start(config(number)));
        }
    }

    void awaitReady(int... numbers) throws InterruptedException {
        for (int number : numbers) {
            node(number).awaitReady(TIMEOUT);
        }
    }

    public void startReady(int... numbers) throws IOException, InterruptedException {
        start(numbers);
        awaitReady(numbers);
    }

    public void stop(int... numbers) {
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
    public FencingToken grant(String key) throws InterruptedException {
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
