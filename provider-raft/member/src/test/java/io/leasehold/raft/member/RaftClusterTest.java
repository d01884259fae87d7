package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.ManagedChannel;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseSpec;
import io.leasehold.raft.Access;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.Read;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
class RaftClusterTest {

    private static Cluster cluster;

    private final List<LeaseEvent> events = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startCluster(@TempDir Path directory) {
        cluster = new Cluster(directory, Map.of());
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @AfterEach
    void heal() {
        cluster.restoreAll();
    }

    private LeaseClient client() {
        return LeaseClient.builder().uri(cluster.uri()).listener(events::add).open();
    }

    /** {@code isHeld()} alone reads a local clock. Only a heartbeat that is sent from now on shows what the members know. */
    private void requireExtended(Lease lease) {
        long now = LeaseClock.system().nanoTime();
        await("a confirmed heartbeat")
                .atMost(Cluster.PATIENCE)
                .until(() -> events.stream()
                        .anyMatch(event -> event instanceof LeaseEvent.Extended extended
                                && extended.fence().equals(lease.fence())
                                && extended.nanoTime() - extended.took().toNanos() - now > 0));
        assertThat(lease.isHeld()).isTrue();
    }

    /** Longer than any failover takes, however slow the machine. */
    private static LeaseSpec lasting(String key) {
        return LeaseSpec.of(key).ttl(Duration.ofMinutes(2)).heartbeatPeriod(Duration.ofSeconds(1));
    }

    private static FencingToken grant(LeaseClient client, String key) throws InterruptedException {
        try (Lease lease = client.acquire(key, Cluster.PATIENCE)) {
            return lease.token();
        }
    }

    @Test
    void aLeaseOutlivesTheDeathOfTheLeader() throws Exception {
        try (LeaseClient client = client();
                Lease lease = client.acquire(lasting("outlives"), Cluster.PATIENCE)) {
            Cluster.Node leader = cluster.awaitLeader();
            leader.process().kill();
            cluster.awaitLeader(node -> node != leader);
            FencingToken other = grant(client, "other-key");
            assertThat(other.generation()).isPositive();
            requireExtended(lease);
        }
    }

    @Test
    void aPausedLeaderIsReplacedAndFollowsWhenItWakes() throws Exception {
        try (LeaseClient client = client()) {
            FencingToken before = grant(client, "paused");
            Cluster.Node leader = cluster.awaitLeader();
            leader.process().pause();
            FencingToken during = grant(client, "paused");
            assertThat(during).isGreaterThan(before);
            leader.process().resume();
            Cluster.Node now = cluster.awaitLeader(node -> node != leader);
            assertThat(now.member()).isNotEqualTo(leader.member());
            assertThat(grant(client, "paused")).isGreaterThan(during);
        }
    }

    @Test
    @Tag("slow")
    void killedAllAtOnceTheyRememberEveryGrant() throws Exception {
        try (LeaseClient client = client()) {
            FencingToken before = grant(client, "all");
            cluster.nodes().forEach(node -> node.process().kill());
            cluster.nodes().forEach(node -> node.process().start());
            assertThat(grant(client, "all").generation()).isEqualTo(before.generation() + 1);
        }
    }

    @Test
    void aFollowerPassesRequestsOn() throws Exception {
        try (LeaseClient client =
                LeaseClient.open("raft://" + cluster.follower().member().address())) {
            assertThat(grant(client, "follower").generation()).isPositive();
        }
    }

    @Test
    void leadershipIsTransferredWithoutLosingALease() throws Exception {
        Cluster.Node to = cluster.follower();
        try (LeaseClient client = client();
                Lease lease = client.acquire(lasting("transferred"), Cluster.PATIENCE)) {
            cluster.transfer(to);
            assertThat(cluster.awaitLeader()).isEqualTo(to);
            assertThat(grant(client, "after-transfer").generation()).isPositive();
            requireExtended(lease);
        }
    }

    /** The reads wait in the socket of the paused leader, so it gets them before it hears of its successor. */
    @Test
    void aLeaderThatWasPausedAnswersNoReadFromItsOldState() throws Exception {
        Cluster.Node leader = cluster.awaitLeader();
        Command read =
                Command.newBuilder().setRead(Read.newBuilder().addKeys("stale")).build();
        ManagedChannel channel =
                Access.channels(Optional.empty(), () -> "").open(leader.member().address());
        try (LeaseClient client = client()) {
            FencingToken before = grant(client, "stale");
            long oldVersion = MemberGrpc.newBlockingStub(channel)
                    .execute(read)
                    .getStored(0)
                    .getVersion();
            leader.process().pause();
            assertThat(grant(client, "stale")).isGreaterThan(before);
            List<ListenableFuture<Answer>> reads = Stream.generate(
                            () -> MemberGrpc.newFutureStub(channel).execute(read))
                    .limit(20)
                    .toList();
            leader.process().resume();
            assertThat(Futures.successfulAsList(reads).get())
                    .allMatch(
                            answer -> answer == null || answer.getStored(0).getVersion() > oldVersion,
                            "refused or current");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aMemberThatIsDownIsLoggedOnce() throws Exception {
        Cluster.Node leader = cluster.awaitLeader();
        Cluster.Node follower = cluster.follower();
        int before = leader.log().length();
        follower.process().kill();
        try (LeaseClient client = client()) {
            await().during(Duration.ofSeconds(2))
                    .atMost(Cluster.PATIENCE)
                    .until(() -> grant(client, "absent").generation() > 0);
        }
        String logged = leader.log().substring(before);
        assertThat(logged).doesNotContain("\tat ");
        assertThat(logged.lines().filter(line -> line.contains(" WARN "))).hasSizeLessThanOrEqualTo(1);
        assertThat(leader.log()).contains("member " + follower.member().id() + " takes no entries");
    }
}
