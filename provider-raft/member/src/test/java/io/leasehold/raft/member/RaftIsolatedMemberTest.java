package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.leasehold.LeaseClient;
import io.leasehold.Watch;
import io.leasehold.raft.RaftEvent;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.LeaseProviderTck;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.testkit.engine.EngineTestKit;

/** A member that clients reach is cut from its peers. Members and clients share one port, so each member needs a host of its own, and that needs root. */
@Tag("slow")
@Tag("root")
class RaftIsolatedMemberTest {

    @TempDir
    static Path directory;

    private static Lan lan;
    private static Cluster cluster;

    @BeforeAll
    static void start() {
        lan = new Lan(3);
        cluster = new Cluster(lan.members(), RaftIsolatedMemberTest::place, Map.of("unprotected", "allowed"));
    }

    private static MemberProcess.Place place(RaftMember member) {
        int host = Integer.parseInt(member.id().substring(1));
        return new MemberProcess.Place(directory.resolve(member.id()), lan.on(host), Map.of());
    }

    @AfterAll
    static void stop() {
        cluster.close();
        lan.close();
    }

    private static void rejoin(int host) {
        assertThat(lan.dropped(host)).isPositive();
        lan.heal(host);
        cluster.awaitAll();
    }

    @Test
    void r10_9_clientsAvoidIt() {
        EngineTestKit.engine("junit-jupiter")
                .selectors(selectMethod(
                        Tck.class, "r10_9_clientsAvoidAMemberThatIsCutFromItsPeers", "io.leasehold.tck.Kit"))
                .configurationParameter("leasehold.tck.directory", "target/tck-isolated")
                .configurationParameter("leasehold.tck.table.directory", "target/no-table")
                .execute()
                .testEvents()
                .assertStatistics(tests -> tests.succeeded(1));
    }

    static class Tck extends LeaseProviderTck {
        @Override
        protected LeaseProviderFixture newFixture() {
            return new RaftClusterFixture(cluster, RaftIsolatedMemberTest::place) {
                @Override
                public void isolateMember(int member) {
                    lan.isolate(member + 1);
                }

                @Override
                public void rejoinMember(int member) {
                    rejoin(member + 1);
                }
            };
        }
    }

    @Test
    void aWatchMovesFromItToTheLeader() throws Exception {
        Cluster.Node follower = cluster.follower();
        List<RaftEvent> events = new CopyOnWriteArrayList<>();
        try (RaftGroup group = RaftGroup.open("raft://" + follower.member().address());
                Watch unused = group.watch("watched/", events::add);
                LeaseClient client = LeaseClient.open(cluster.uri())) {
            await().atMost(Cluster.PATIENCE).until(() -> !events.isEmpty());
            lan.isolate(follower.number());
            try {
                assertThat(group.status(Duration.ofSeconds(5))).hasSize(3); // its answers name the leader
                await().atMost(Duration.ofSeconds(10)).until(() -> {
                    client.tryAcquire("watched/key").orElseThrow().release();
                    return events.stream().anyMatch(event -> event.key().equals(Optional.of("watched/key")));
                });
            } finally {
                rejoin(follower.number());
            }
        }
    }
}
