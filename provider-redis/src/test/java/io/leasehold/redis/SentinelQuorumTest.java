package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A master that has lost replicas needs the quorum of real sentinels. */
@Tag("servers")
@Tag("slow")
class SentinelQuorumTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration TTL = Duration.ofSeconds(8);

    private SentinelServers servers;

    @BeforeEach
    void start(@TempDir Path directory) {
        servers = SentinelServers.start(directory, SentinelServers.SOON, List.of(), List.of());
        servers.awaitReplication();
    }

    @AfterEach
    void end() {
        servers.close();
    }

    /** Twenty leases share a session, and two send their own heartbeats. */
    private static List<Lease> hold(LeaseClient holder, int count) throws InterruptedException {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            leases.add(holder.acquire(LeaseSpec.of("key-" + i).ttl(TTL), LONG));
        }
        assertHeldFor(TTL.dividedBy(2), leases);
        return leases;
    }

    private static void assertHeldFor(Duration time, List<Lease> leases) {
        await().during(time).atMost(LONG).until(() -> leases.stream().allMatch(Lease::isHeld));
    }

    /** The master's side of a partition: it has one sentinel, and no replica. */
    private void isolateMaster() {
        servers.replicas().forEach(replica -> replica.process().pause());
        servers.sentinels().subList(1, 3).forEach(ServerProcess::kill);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 20})
    void aMasterWithoutReplicasAndQuorumExtendsAndGrantsNothing(int count) throws Exception {
        try (LeaseClient holder = LeaseClient.open(servers.uri())) {
            List<Lease> leases = hold(holder, count);
            isolateMaster();

            await().atMost(LONG).until(() -> leases.stream().noneMatch(Lease::isHeld));
            assertThatThrownBy(() -> holder.tryAcquire("another"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("no quorum");
            assertThat(holder.admin().advice(LONG)).singleElement().asString().contains("no quorum");
            try (LeaseClient newcomer = LeaseClient.open(servers.uri())) {
                assertThatThrownBy(() -> newcomer.tryAcquire("another")).hasMessageContaining("no quorum");
            }
            try (LeaseClient careless = LeaseClient.open(servers.uri() + "&grace-period=off")) {
                careless.tryAcquire("another").orElseThrow().close();
            }
        }
    }

    @Test
    void leasesStayIfOnlyTheReplicasDie() throws Exception {
        try (LeaseClient holder = LeaseClient.open(servers.uri())) {
            List<Lease> leases = hold(holder, 2);
            servers.replicas().forEach(replica -> replica.process().kill());
            servers.sentinels().get(2).kill();

            assertHeldFor(TTL.multipliedBy(2), leases);
            holder.tryAcquire("another").orElseThrow().close();
        }
    }

    @Test
    void leasesStayIfOnlyTheSentinelsDieAlsoWhenAReplicaThenStallsForAMoment() throws Exception {
        try (LeaseClient holder = LeaseClient.open(servers.uri())) {
            List<Lease> leases = hold(holder, 2);
            RedisServer replica = servers.replicas().get(0);
            servers.sentinels().forEach(ServerProcess::kill);
            assertHeldFor(TTL, leases);

            replica.process().pause();
            assertHeldFor(Duration.ofSeconds(4), leases);
            replica.process().resume();
            assertHeldFor(TTL, leases);
        }
    }

    @Test
    void aHealthyClientAsksTheSentinelsNothing() throws Exception {
        try (LeaseClient holder = LeaseClient.open(servers.uri())) {
            List<Lease> leases = hold(holder, 20);
            long before = servers.connectionsToSentinel();

            for (int i = 0; i < 20; i++) {
                holder.tryAcquire("short-" + i).orElseThrow().close();
            }
            assertHeldFor(TTL, leases);
            assertThat(servers.connectionsToSentinel() - before)
                    .as("with that of the question")
                    .isOne();
        }
    }

    @Test
    void aPlannedFailoverGivesNoKeyTwoHolders() throws Exception {
        try (LeaseClient holder = LeaseClient.open(servers.uri());
                LeaseClient rival = LeaseClient.open(servers.uri())) {
            RedisServer old = servers.master();
            holder.acquire("warm-up", LONG).close();
            List<Lease> leases = new ArrayList<>();
            servers.orderFailover();
            await().pollInterval(Duration.ofMillis(50)).atMost(LONG).until(() -> {
                try {
                    holder.tryAcquire("key-" + leases.size()).ifPresent(leases::add);
                } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                    // the grace period has begun
                }
                return servers.master() != old;
            });

            rival.acquire("another", LONG).close();
            for (Lease lease : leases) {
                assertThat(lease.isHeld()).isTrue();
                assertThat(rival.tryAcquire(lease.key())).isEmpty();
            }
        }
    }
}
