package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.FencingToken;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.KillArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.internal.HostAndPort;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.MappingSocketAddressResolver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A managed service: one host name, and behind it a master that dies and is replaced by its replica. */
@Tag("slow")
class HostNameTest {

    private static final RedisURI URI = RedisURI.create("redis.example", 6379);

    @TempDir
    private Path directory;

    private RedisServer master;
    private RedisServer replica;
    private volatile RedisServer behindTheName;
    private ClientResources resources;
    private RedisClient driver;

    @BeforeEach
    void start() {
        master = RedisServer.start(directory.resolve("master"), RedisServer.DURABLE);
        List<String> options = new ArrayList<>(RedisServer.DURABLE);
        options.addAll(List.of("--replicaof", "127.0.0.1 " + master.port(), "--repl-ping-replica-period", "1"));
        replica = RedisServer.start(directory.resolve("replica"), options);
        awaitReplica();
        behindTheName = master;
        Function<HostAndPort, HostAndPort> addresses = name -> HostAndPort.of("127.0.0.1", behindTheName.port());
        resources = ClientResources.builder()
                .socketAddressResolver(MappingSocketAddressResolver.create(addresses))
                .build();
        driver = RedisClient.create(resources);
        driver.setOptions(ClientOptions.builder()
                .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                .build());
    }

    /** The client waits only for replicas that the master reaches. */
    private void awaitReplica() {
        SentinelServers.await(
                "the replica",
                () -> replica.info("master_link_status").equals("up")
                        && master.info("slave0").matches(".*state=online,.*lag=[01]"));
    }

    @AfterEach
    void end() {
        RedisServer.shutDown(driver);
        resources.shutdown(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
        replica.close();
        master.close();
    }

    private Opened open() {
        return Opened.with(RedisLeases.using(driver, URI).namespace("tck"));
    }

    /** From now on, the replica hears nothing of the master. */
    private void cutOffReplica() {
        replica.process().pause();
        master.run(0, redis -> redis.clientKill(KillArgs.Builder.typeSlave()));
    }

    private void takeOver() {
        master.process().kill();
        replica.process().resume();
        replica.run(0, redis -> redis.replicaofNoOne());
        behindTheName = replica;
    }

    @Test
    void r3_5_aTokenThatTheReplicaMissedIsNotGivenAgain() throws Exception {
        try (Opened holder = open();
                Opened contender = open()) {
            cutOffReplica();
            LeaseGuard lost = holder.acquire("orders");
            takeOver();
            holder.assertWritesBack(lost);
            holder.release(lost);
            assertThat(contender.acquire("orders").token()).isGreaterThan(lost.token());
        }
    }

    /** The control. */
    @Test
    void r3_5_withoutTheGuardTheSameTokenIsGivenTwice() {
        cutOffReplica();
        FencingToken lost = Unguarded.token(master, "orders");
        takeOver();
        assertThat(Unguarded.token(replica, "orders")).isEqualTo(lost);
    }

    /** This needs no clock: the record tells that another server granted it. */
    @Test
    void r3_5_aLaterTokenThatTheReplicaMissedIsNotGivenAgain() throws Exception {
        try (Opened client = open()) {
            client.release(client.acquire("orders"));
            SentinelServers.await(
                    "the record",
                    () -> Optional.ofNullable(replica.run(0, redis -> redis.get("tck:lease:{orders}")))
                            .filter(record -> record.contains("\"leaseId\":\"\""))
                            .isPresent());
            cutOffReplica();
            LeaseGuard lost = client.acquire("orders");
            client.release(lost);
            takeOver();
            assertThat(client.acquire("orders").token().generation())
                    .isGreaterThan(lost.token().generation() + 1);
        }
    }

    /** The next server knows the session, but not all leases that it keeps. */
    @Test
    void aSessionDoesNotExtendALeaseThatTheReplicaMissed() throws Exception {
        try (Opened holder = open()) {
            LeaseGuard known = holder.acquire("orders");
            SharedHeartbeat shared = holder.share(known);
            assertThat(shared.send(Opened.TIMEOUT)).isEmpty();
            SentinelServers.await("the session", () -> offset(replica).equals(offset(master)));
            cutOffReplica();
            LeaseGuard lost = holder.acquire("last");
            assertThat(holder.share(lost)).isEqualTo(shared);
            assertThat(shared.send(Opened.TIMEOUT)).isEmpty();
            takeOver();
            assertThat(shared.send(Opened.TIMEOUT))
                    .as("leases that ask for themselves")
                    .containsExactlyInAnyOrder(known.leaseId(), lost.leaseId());
            assertThat(holder.beat(known)).isInstanceOf(HeartbeatResult.StillHeld.class);
            holder.assertWritesBack(lost);
        }
    }

    private static String offset(RedisServer server) {
        return server.info("master_repl_offset");
    }

    @Test
    void aLeaseThatTheReplicaKnowsGoesOn() throws Exception {
        try (Opened holder = open();
                Opened contender = open()) {
            LeaseGuard guard = holder.acquire("orders");
            takeOver();
            assertThat(contender.tryAcquire("orders")).isInstanceOf(AcquireResult.HeldByOther.class);
            assertThat(holder.beat(guard))
                    .isInstanceOfSatisfying(
                            HeartbeatResult.StillHeld.class,
                            answer -> assertThat(answer.guard().token()).isEqualTo(guard.token()));
        }
    }
}
