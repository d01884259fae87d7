package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.FencingToken;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.lettuce.core.KillArgs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failovers to a replica that missed the last grants: with what guards the tokens, and without it as the control. */
@Tag("servers")
class SentinelFailoverTest {

    @TempDir
    private static Path directory;

    private static SentinelServers servers;

    @BeforeAll
    static void start() {
        servers = SentinelServers.start(directory, SentinelServers.SOON);
    }

    @AfterAll
    static void end() {
        servers.close();
    }

    @BeforeEach
    void settled() {
        servers.awaitReplication();
    }

    /** A client that does not wait for replicas, so that there can be a grant that they miss. */
    private static Opened hasty() {
        return Opened.at(servers.uri() + "&replicas=0");
    }

    /** The master alone has what is granted meanwhile; then it dies, and a replica is promoted that has never heard of it. */
    private static <T> T missedByReplicas(Supplier<T> grants) {
        RedisServer master = servers.master();
        servers.replicas().forEach(replica -> replica.process().pause());
        master.run(0, redis -> redis.clientKill(KillArgs.Builder.typeSlave()));
        T granted = grants.get();
        master.process().kill();
        servers.servers().stream()
                .filter(server -> server != master)
                .forEach(replica -> replica.process().resume());
        servers.awaitFailoverFrom(master);
        master.process().start();
        servers.awaitReplication();
        return granted;
    }

    private static LeaseGuard acquire(Opened client, String key) {
        try {
            return client.acquire(key);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    @Tag("slow")
    void r3_5_aFirstGrantThatThePromotedReplicaMissedIsNotRepeated() throws Exception {
        try (Opened client = hasty()) {
            LeaseGuard lost = missedByReplicas(() -> acquire(client, "first"));
            client.assertWritesBack(lost);
            client.release(lost);
            assertThat(client.acquireOnceFree("first", 1).token()).isGreaterThan(lost.token());
        }
    }

    @Test
    @Tag("slow")
    void r3_5_twoFailoversThatBothLoseAGrantRepeatNoToken() throws Exception {
        try (Opened client = hasty()) {
            LeaseGuard first = missedByReplicas(() -> acquire(client, "twice"));
            LeaseGuard second = missedByReplicas(() -> acquire(client, "twice"));
            assertThat(second.token()).isGreaterThan(first.token());
            assertThat(client.acquireOnceFree("twice", 1).token()).isGreaterThan(second.token());
        }
    }

    @Test
    @Tag("slow")
    void r3_5_aLaterGrantThatThePromotedReplicaMissedIsNotRepeated() throws Exception {
        try (Opened client = hasty()) {
            client.release(client.acquire("later"));
            servers.awaitReplication();
            LeaseGuard lost = missedByReplicas(() -> acquire(client, "later"));
            assertThat(client.acquireOnceFree("later", 1).token()).isGreaterThan(lost.token());
        }
    }

    /** The control. */
    @Test
    @Tag("slow")
    void r3_5_withoutTheGuardTheSameFailoverRepeatsAToken() {
        FencingToken lost = missedByReplicas(() -> Unguarded.token(servers.master(), "unguarded"));
        assertThat(Unguarded.token(servers.master(), "unguarded")).isEqualTo(lost);
    }

    /** The last server that is left has no replica, and must not wait for the dead ones. */
    @Test
    void aLeaseGoesOnAndOthersAreGrantedWhileTheFormerMasterIsDead() throws Exception {
        RedisServer master = servers.master();
        RedisServer other = servers.replicas().get(0);
        try (Opened client = Opened.at(servers.uri())) {
            LeaseGuard guard = client.acquireOnceFree("survived", 1);
            other.process().kill();
            master.process().kill();
            try {
                servers.awaitFailoverFrom(master);
                SentinelServers.await("a confirmed heartbeat", () -> isHeld(client, guard));
                assertThat(((HeartbeatResult.StillHeld) client.beat(guard))
                                .guard()
                                .token())
                        .isEqualTo(guard.token());
                try (Opened newcomer = Opened.at(servers.uri())) {
                    assertThat(newcomer.tryAcquire("survived")).isInstanceOf(AcquireResult.HeldByOther.class);
                    newcomer.release(newcomer.acquire("another"));
                }
            } finally {
                master.process().start();
                other.process().start();
            }
        }
    }

    static boolean isHeld(Opened client, LeaseGuard guard) {
        try {
            return client.beat(guard) instanceof HeartbeatResult.StillHeld;
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
            return false;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void r3_5_aGrantThatTooFewReplicasHaveIsTakenBackAndUnavailable() throws Exception {
        try (Opened client = Opened.at(servers.uri() + "&replicas=2")) {
            client.release(client.acquire("after the grace period"));
            assertThat(client.generation("confirmed")).isZero();
            RedisServer replica = servers.replicas().get(0);
            replica.process().pause();
            try {
                assertThatThrownBy(() ->
                                client.provider().acquire(Opened.request("confirmed", 0, 1), Duration.ofSeconds(6)))
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasMessageContaining("1 of 2 replicas");
                assertThat(record(client, "confirmed").generation()).isPositive();
                assertThat(record(client, "confirmed").namesLease()).isFalse();
            } finally {
                replica.process().resume();
            }
            servers.awaitReplication();
            assertThat(client.acquireOnceFree("confirmed", 1).token().generation())
                    .isGreaterThan(1);
        }
    }

    /** A replica that is silent is waited for only until it counts as unreachable. */
    @Test
    void aReplicaThatCannotBeReachedHoldsUpNoGrantForLong() throws Exception {
        try (Opened client = Opened.at(servers.uri())) {
            client.release(client.acquireOnceFree("patient", 1));
            RedisServer replica = servers.replicas().get(0);
            replica.process().pause();
            try {
                assertThat(client.provider().acquire(Opened.request("slow", 0, 1), Duration.ofSeconds(12)))
                        .isInstanceOf(AcquireResult.Granted.class);
            } finally {
                replica.process().resume();
            }
        }
    }

    private static LeaseRecord record(Opened client, String key) throws InterruptedException {
        return client.provider().inspect(key, Opened.TIMEOUT).orElseThrow();
    }

    /** Replicas that come later are learned of with the next grant, also if nothing is ever read. */
    @Test
    void r3_5_replicasThatComeLaterAreWaitedFor() throws Exception {
        List<RedisServer> replicas = servers.replicas();
        replicas.forEach(replica -> replica.process().pause());
        SentinelServers.await("no replica is reachable", () -> servers.reachable() == 0);
        try (Opened client = Opened.at(servers.uri())) {
            LeaseGuard alone = client.acquire("accompanied");
            client.release(alone);
            replicas.forEach(replica -> replica.process().resume());
            servers.awaitReplication();
            LeaseGuard learns = acquireWithoutRead(client, alone);
            client.release(learns);
            String before = waits();
            acquireWithoutRead(client, learns);
            assertThat(waits()).isNotEqualTo(before);
        }
    }

    private static LeaseGuard acquireWithoutRead(Opened client, LeaseGuard last) throws InterruptedException {
        AcquireRequest request = Opened.request(last.key(), last.token().generation(), 1);
        return ((AcquireResult.Granted) client.provider().acquire(request, Opened.TIMEOUT)).guard();
    }

    private static String waits() {
        return servers.master()
                .command("INFO", "commandstats")
                .lines()
                .filter(line -> line.startsWith("cmdstat_wait:"))
                .findFirst()
                .orElse("none");
    }

    /** An old master that was only paused goes on as a master for seconds. But it has lost its replicas, so clients look again. */
    @Test
    @Tag("slow")
    void r3_5_anOldMasterThatWakesUpGrantsNothing() throws Exception {
        try (Opened old = Opened.at(servers.uri());
                Opened other = Opened.at(servers.uri())) {
            LeaseGuard before = old.acquire("split");
            old.release(before);
            RedisServer master = servers.master();
            master.process().pause();
            LeaseGuard granted;
            try {
                servers.awaitFailoverFrom(master);
                granted = other.acquireOnceFree("split", 1);
            } finally {
                master.process().resume();
            }
            assertThat(granted.token()).isGreaterThan(before.token());
            LeaseGuard next = old.acquireOnceFree("split-brain", 1);
            servers.awaitReplication();
            assertThat(old.beat(next)).isInstanceOf(HeartbeatResult.StillHeld.class);
        }
    }
}
