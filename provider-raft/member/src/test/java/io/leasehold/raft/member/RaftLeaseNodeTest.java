package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.Watch;
import io.leasehold.raft.RaftEvent;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.RaftProviderFactory;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.consensus.Connections;
import io.leasehold.raft.member.internal.consensus.Consensus;
import io.leasehold.raft.member.internal.consensus.Expiries;
import io.leasehold.raft.member.internal.consensus.Peers;
import io.leasehold.raft.member.internal.storage.DataDirectory;
import io.leasehold.raft.member.internal.storage.LogFiles;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Put;
import io.leasehold.spi.WriteLeaseProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members in this process, from their start to their end. */
class RaftLeaseNodeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SNAPSHOT = "snapshot\\.\\d+_\\d+";
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir
    private Path directory;

    private final List<RaftLeaseNode> nodes = new ArrayList<>();

    @AfterEach
    void closeAll() {
        nodes.forEach(RaftLeaseNode::close);
    }

    private RaftNodeConfig config(RaftMember self, List<RaftMember> peers, Map<String, String> more) {
        Map<String, String> values = new HashMap<>(more);
        values.put("id", self.id());
        values.put("peers", peers.stream().map(RaftMember::toString).collect(Collectors.joining(",")));
        values.put("directory", directory.resolve(self.id()).toString());
        return RaftNodeConfig.of(values);
    }

    private RaftLeaseNode start(RaftMember self, List<RaftMember> peers, Map<String, String> more) throws IOException {
        RaftLeaseNode node = RaftLeaseNode.start(config(self, peers, more));
        nodes.add(node);
        return node;
    }

    private void startAll(List<RaftMember> members, Map<String, String> more) throws Exception {
        for (RaftMember member : members) {
            start(member, members, more);
        }
        for (RaftLeaseNode node : nodes) {
            node.awaitReady(TIMEOUT);
        }
    }

    private static LeaseClient on(RaftLeaseNode node) {
        return LeaseClient.builder().provider(node.client()).open();
    }

    private static FencingToken grant(LeaseClient client, String key) throws InterruptedException {
        try (Lease lease = client.acquire(key, TIMEOUT)) {
            return lease.token();
        }
    }

    private RaftLeaseNode leader() {
        return await().atMost(TIMEOUT)
                .until(() -> nodes.stream().filter(RaftLeaseNode::isLeader).findFirst(), Optional::isPresent)
                .orElseThrow();
    }

    private RaftLeaseNode follower() {
        RaftLeaseNode leader = leader();
        return nodes.stream()
                .filter(node -> node != leader && !node.isClosed())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void oneMemberKeepsItsTokensAcrossARestart() throws Exception {
        List<RaftMember> members = Ports.members(1);
        RaftLeaseNode node = start(members.get(0), members, Map.of());
        assertThat(node.awaitReady(TIMEOUT).member()).isEqualTo(members.get(0));
        assertThat(node.isLeader()).isTrue();
        long first;
        try (LeaseClient client = on(node)) {
            first = grant(client, "orders").generation();
        }
        node.close();
        node.close();
        assertThat(node.isClosed()).isTrue();
        assertThat(node.isLeader()).isFalse();
        RaftLeaseNode again = start(members.get(0), members, Map.of());
        try (LeaseClient client = on(again);
                LeaseClient remote = LeaseClient.open("raft://" + members.get(0).address())) {
            assertThat(grant(client, "orders").generation()).isEqualTo(first + 1);
            assertThat(grant(remote, "orders").generation()).isEqualTo(first + 2);
        }
    }

    @Test
    void aSnapshotAndTheLogBehindItKeepEveryLease() throws Exception {
        List<RaftMember> members = Ports.members(1);
        RaftLeaseNode node = start(members.get(0), members, Map.of());
        Map<String, FencingToken> tokens = new HashMap<>();
        try (LeaseClient client = LeaseClient.builder()
                .provider(node.client())
                .keepLeasesAtShutdown()
                .open()) {
            for (String key : List.of("c", "a", "b")) {
                tokens.put(key, grant(client, key));
                if (key.equals("a")) {
                    assertThat(node.group().snapshot(TIMEOUT)).startsWith("snapshot at log index");
                }
            }
        }
        assertThat(hasFile(SNAPSHOT)).isTrue();
        node.close();
        RaftLeaseNode again = start(members.get(0), members, Map.of());
        try (LeaseClient client = on(again)) {
            for (Map.Entry<String, FencingToken> given : tokens.entrySet()) {
                assertThat(grant(client, given.getKey())).isGreaterThan(given.getValue());
            }
        }
    }

    @Test
    void aMemberThatClosesWhileItWritesASnapshotHasNotFailed() throws Exception {
        List<RaftMember> members = Ports.members(1);
        RaftLeaseNode node = start(members.get(0), members, Map.of("snapshot-every", "1000000"));
        node.awaitReady(TIMEOUT);
        ByteString record = ByteString.copyFrom(new byte[10_000]);
        for (int i = 0; i < 10_000; i++) {
            Put put = Put.newBuilder().setKey("key-" + i).setRecord(record).build();
            CompletableFuture<?> written =
                    node.consensus().submit(Command.newBuilder().setPut(put).build());
            if (i % 1_000 == 999) {
                written.join();
            }
        }
        CompletableFuture<?> snapshot = node.consensus().snapshot();
        awaitFile(SNAPSHOT + "\\.tmp");
        node.close();
        assertThat(snapshot).isNotCompleted();
        assertThat(node.status()).contains("\"reason\":\"\"");
        assertThat(hasFile("snapshot.*")).isFalse();
    }

    @Test
    void fewLongEntriesBringASnapshot() throws Exception {
        List<RaftMember> members = Ports.members(1);
        RaftLeaseNode node = start(members.get(0), members, Map.of());
        node.awaitReady(TIMEOUT);
        for (int i = 0; i < 60; i++) {
            Put put = Put.newBuilder()
                    .setKey("key-" + i)
                    .setRecord(ByteString.copyFrom(new byte[100_000]))
                    .build();
            node.consensus().submit(Command.newBuilder().setPut(put).build()).join();
        }
        awaitFile(SNAPSHOT);
    }

    private void awaitFile(String name) {
        await().atMost(TIMEOUT)
                .ignoreException(UncheckedIOException.class) // a file went away while it was looked at
                .until(() -> hasFile(name));
    }

    private boolean hasFile(String name) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.anyMatch(file -> file.getFileName().toString().matches(name));
        }
    }

    @Test
    void aSnapshotIsWrittenAfterAWhileWithoutBeingAskedFor() throws Exception {
        List<RaftMember> members = Ports.members(1);
        RaftLeaseNode node = start(members.get(0), members, Map.of("snapshot-interval", "1s"));
        try (LeaseClient client = on(node)) {
            FencingToken unused = grant(client, "k");
        }
        awaitFile(SNAPSHOT);
    }

    @Test
    void aFollowerServesItsClientAndSeesTheNextLeader() throws Exception {
        startAll(Ports.members(3), Map.of());
        RaftLeaseNode follower = follower();
        List<String> heard = new CopyOnWriteArrayList<>();
        follower.onLeaderChange(
                leader -> heard.add(leader.map(known -> known.member().id()).orElse("nobody")));
        RaftLeaseNode before = leader();
        try (LeaseClient client = on(follower)) {
            FencingToken first = grant(client, "k");
            before.close();
            assertThat(grant(client, "k")).isGreaterThan(first);
        }
        String next = leader().nodeId();
        assertThat(next).isNotEqualTo(before.nodeId());
        await().atMost(TIMEOUT).until(() -> heard.contains(next));
    }

    @Test
    void listenersHearThatNobodyLeads() throws Exception {
        startAll(Ports.members(2), Map.of());
        RaftLeaseNode follower = follower();
        List<Boolean> known = new CopyOnWriteArrayList<>();
        follower.onLeaderChange(leader -> known.add(leader.isPresent()));
        await().atMost(TIMEOUT).until(() -> known.contains(true));
        leader().close();
        await().atMost(TIMEOUT).until(() -> !known.get(known.size() - 1));
        assertThat(follower.isLeader()).isFalse();
        try (WriteLeaseProvider client = follower.client()) {
            assertThatThrownBy(() -> client.inspect("k", Duration.ofMillis(700)))
                    .isInstanceOf(LeaseUnavailableException.class);
        }
    }

    /** The client was opened with the address of the first member only. */
    @Test
    void aClientFollowsAGroupWhoseMembersAllChange() throws Exception {
        List<RaftMember> members = Ports.members(2);
        RaftLeaseNode first = start(members.get(0), members.subList(0, 1), Map.of());
        first.awaitReady(TIMEOUT);
        try (LeaseClient client = LeaseClient.open("raft://" + members.get(0).address())) {
            FencingToken before = grant(client, "k");
            RaftLeaseNode second = start(members.get(1), members, Map.of("start", "join"));
            assertThatThrownBy(() -> second.awaitReady(Duration.ofMillis(50)))
                    .isInstanceOf(RaftNotReadyException.class)
                    .hasMessageContaining("NO_LEADER");
            List<List<RaftMember>> seen = new CopyOnWriteArrayList<>();
            first.onMembershipChange(seen::add);
            assertThat(first.group().add(members.get(1), TIMEOUT)).isEqualTo(members.get(1) + " votes");
            second.awaitReady(TIMEOUT);
            await().atMost(TIMEOUT).until(() -> seen.stream().anyMatch(voters -> voters.size() == 2));
            assertThat(grant(client, "k")).isGreaterThan(before);
            assertThat(second.group().remove("n1", TIMEOUT)).isEqualTo("'n1' is removed");
            assertThat(second.members()).containsExactly(members.get(1));
            first.close();
            assertThat(grant(client, "k")).isGreaterThan(before);
        }
    }

    @Test
    void aMemberThatNeverCatchesUpNeverVotes() throws Exception {
        List<RaftMember> members = Ports.members(2);
        RaftLeaseNode node = start(members.get(0), members.subList(0, 1), Map.of());
        node.awaitReady(TIMEOUT);
        assertThatThrownBy(() -> node.group().add(members.get(1), Duration.ofSeconds(3)))
                .isInstanceOf(LeaseException.class);
        try (LeaseClient client = on(node)) {
            assertThat(grant(client, "k").generation()).isPositive();
        }
        assertThat(node.members()).containsExactly(members.get(0));
    }

    @Test
    @Tag("slow")
    void fiveMembersGoOnWithoutTheLeaderAndOneMore() throws Exception {
        startAll(Ports.members(5), Map.of());
        RaftLeaseNode stays = follower();
        try (LeaseClient client = on(stays)) {
            FencingToken before = grant(client, "five");
            leader().close();
            nodes.stream()
                    .filter(node -> node != stays && !node.isClosed())
                    .findFirst()
                    .orElseThrow()
                    .close();
            assertThat(grant(client, "five")).isGreaterThan(before);
        }
    }

    @Test
    void aDirectoryInUseAndThatOfAnotherGroupAreRefused() throws Exception {
        List<RaftMember> members = Ports.members(1);
        RaftLeaseNode node = start(members.get(0), members, Map.of());
        assertThatThrownBy(() -> start(members.get(0), members, Map.of()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(
                        "in use by process " + ProcessHandle.current().pid());
        node.close();
        assertThatThrownBy(() -> start(members.get(0), members, Map.of("group", "other")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("has the group 'leasehold'; this one is 'other'");
    }

    @Test
    void aWipedMemberIsRefusedUnderItsOldId() throws Exception {
        List<RaftMember> members = Ports.members(3);
        startAll(members, Map.of());
        RaftLeaseNode wiped = follower();
        RaftMember self = members.get(nodes.indexOf(wiped));
        wiped.close();
        delete(directory.resolve(self.id()));
        // the other members know the disk once they have applied what the member told the group at its start
        assertThatThrownBy(() -> start(self, members, Map.of()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("belongs to another disk");
    }

    @Test
    void aMemberWhoseNewestEntriesAreGoneIsRefused() throws Exception {
        Map<String, String> patient = Map.of("election-timeout", "2s", "smallest-ttl", "5s");
        List<RaftMember> members = Ports.members(3);
        startAll(members, patient);
        RaftLeaseNode follower = follower();
        RaftMember self = members.get(nodes.indexOf(follower));
        follower.close();
        Path data = directory.resolve(self.id());
        Path older = directory.resolve("older");
        LogFiles.copy(data, older);

        RaftLeaseNode again = start(self, members, patient);
        again.awaitReady(TIMEOUT);
        try (LeaseClient client = on(leader())) {
            FencingToken unused = grant(client, "orders");
        }
        long revision = Probe.number(members.get(nodes.indexOf(leader())), "revision");
        await().atMost(TIMEOUT).until(() -> Probe.number(self, "revision") == revision);
        again.close();
        delete(data);
        LogFiles.copy(older, data);
        assertThatThrownBy(() -> start(self, members, patient))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageMatching("the newest entries of member '" + self.id()
                        + "' are gone: it has acknowledged entry \\d+, and directory .* ends at entry \\d+\\..*");
    }

    private static void delete(Path tree) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** A lease whose holder vanished expires at a moment that everybody hears of, in the order of the ends. */
    @Test
    void watchersHearOfEachChangeInOrderAndOfExpiries() throws Exception {
        List<RaftMember> members = Ports.members(1);
        AtomicInteger indexes = new AtomicInteger();
        RaftLeaseNode node = RaftLeaseNode.start(config(members.get(0), members, Map.of()), () -> {
            indexes.incrementAndGet();
            return ExpiryIndex.create();
        });
        nodes.add(node);
        node.awaitReady(TIMEOUT);
        List<RaftEvent> heard = new CopyOnWriteArrayList<>();
        try (Watch watch = node.group().watch("jobs/", heard::add)) {
            await().atMost(TIMEOUT).until(() -> heard.size() == 1);
            LeaseScheduler scheduler = LeaseClock.system().newScheduler("vanishing");
            WriteLeaseProvider vanishing = new RaftProviderFactory()
                    .create(
                            ProviderSettings.parse("raft://" + members.get(0).address()),
                            ProviderContext.of(LeaseClock.system(), scheduler));
            LeaseClient client = LeaseClient.builder()
                    .provider(vanishing)
                    .shareHeartbeatsFrom(1_000)
                    .open();
            Lease late = client.acquire(LeaseSpec.of("jobs/late").ttl(Duration.ofSeconds(4)));
            Lease soon = client.acquire(LeaseSpec.of("jobs/soon").ttl(Duration.ofSeconds(2)));
            FencingToken other = grant(client, "other/key");
            assertThat(other.generation()).isPositive();
            vanishing.close();
            assertThat(List.of(late, soon)).allMatch(lease -> lease.token().generation() > 0);
            await().atMost(TIMEOUT).until(() -> expired(heard).size() == 2);
            client.close();
            scheduler.close();
        }
        assertThat(heard.get(0).kind()).isEqualTo(RaftEvent.Kind.BEGUN);
        assertThat(expired(heard)).containsExactly("jobs/soon", "jobs/late");
        assertThat(heard).extracting(RaftEvent::revision).isSorted();
        assertThat(heard).allMatch(event -> event.key().stream().allMatch(key -> key.startsWith("jobs/")));
        assertThat(indexes).hasValue(1);
    }

    private static List<String> expired(List<RaftEvent> heard) {
        return heard.stream()
                .filter(event -> event.kind() == RaftEvent.Kind.EXPIRED)
                .map(event -> event.key().orElseThrow())
                .toList();
    }

    private static int code(int port, String path) {
        try {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                    .timeout(TIMEOUT)
                    .build();
            return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static List<Integer> codes(int port) {
        return Stream.of("/primary", "/replica", "/live", "/ready")
                .map(path -> code(port, path))
                .toList();
    }

    @Test
    void healthPagesChangeWithTheLeader() throws Exception {
        List<RaftMember> members = Ports.members(2);
        List<Integer> health = Ports.free(2);
        for (int i = 0; i < 2; i++) {
            start(members.get(i), members, Map.of("health", "127.0.0.1:" + health.get(i)));
        }
        nodes.get(0).awaitReady(TIMEOUT);
        // on a busy machine, the first leader need not be the one that stays
        await().atMost(TIMEOUT).until(() -> leads(health, 0) || leads(health, 1));
        int leader = leads(health, 0) ? 0 : 1;
        String next = members.get(1 - leader).id();
        assertThat(nodes.get(0).group().transfer(next, TIMEOUT)).isEqualTo("the leader is " + next);
        assertThat(nodes.get(0).group().transfer(next, TIMEOUT)).isEqualTo("the leader is " + next);
        await().atMost(TIMEOUT).until(() -> leads(health, 1 - leader));
    }

    /** Whether that one of two says that it leads, and the other one that it does not. */
    private static boolean leads(List<Integer> health, int which) {
        return codes(health.get(which)).equals(List.of(200, 503, 200, 200))
                && codes(health.get(1 - which)).equals(List.of(503, 200, 200, 200));
    }

    /** By itself, gRPC waits twice as long after each failure, up to two minutes. A member that was away would be found that late. */
    @Test
    void everyRequestTriesToConnect() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                RaftGroup group = RaftGroup.open("raft://127.0.0.1:" + silent.getLocalPort())) {
            CompletableFuture<Void> unused = CompletableFuture.runAsync(() -> {
                while (!silent.isClosed()) {
                    try (Socket connection = silent.accept()) {
                        attempts.incrementAndGet();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            });
            await().atMost(Duration.ofSeconds(20)).until(() -> {
                Map<String, String> answers = group.status(Duration.ofSeconds(1));
                return !answers.isEmpty() && attempts.get() >= 8;
            });
        }
    }

    /** A client leaves a member that is silent. Until gRPC tells that the member's stream has ended, watches may begin and end. */
    @Test
    void watchesBeginAndEndWhileAMemberIsLeft() {
        RaftGroup.Channels silent = address ->
                InProcessChannelBuilder.forName(address).executor(answer -> {}).build();
        try (RaftGroup group =
                new RaftGroup(silent, List.of("n1:1", "n2:1"), LeaseClock.system(), Duration.ofMillis(50))) {
            Watch first = group.watch("first", event -> {});
            assertThatExceptionOfType(LeaseUnavailableException.class)
                    .isThrownBy(() -> group.snapshot(Duration.ofMillis(50)));
            Watch second = group.watch("second", event -> {});
            first.close();
            second.close();
        }
    }

    @Test
    void aMemberThatCannotLookAfterItsLibraryIsDead() throws Exception {
        List<RaftMember> members = Ports.members(1);
        MemberSettings settings = config(members.get(0), members, Map.of()).memberSettings();
        LeaseClock clock = LeaseClock.system();
        RecordTable table = new RecordTable(clock);
        Runnable failing = () -> {
            if (Thread.currentThread().getName().startsWith("leasehold-raft-keeper")) {
                throw new IllegalStateException("no thread is left");
            }
        };
        try (Expiries expiries = new Expiries(table, clock, ExpiryIndex::create, command -> new CompletableFuture<>());
                DataDirectory data = new DataDirectory(settings);
                Connections connections = new Connections(settings);
                Consensus consensus = new Consensus(
                        settings, data.identity(), table, expiries, new Peers("n1", connections), failing)) {
            consensus.start();
            await().atMost(TIMEOUT).until(() -> consensus.dead().equals(Optional.of("no thread is left")));
        }
    }
}
