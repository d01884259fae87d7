package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a server's wall clock says about leases, and what is believed of it. */
@Tag("servers")
class ServerClockTest {

    private static final Duration SHORT = Duration.ofMillis(400);

    @TempDir
    private Path directory;

    private Shim shim;
    private RedisServer server;
    private Opened holder;

    @BeforeEach
    void start() {
        shim = Shim.in(directory);
        server = RedisServer.start(directory, RedisServer.DURABLE, shim.environment());
        holder = Opened.at(uri());
    }

    private String uri() {
        return "redis://127.0.0.1:" + server.port() + "?namespace=tck";
    }

    @AfterEach
    void end() {
        holder.close();
        server.close();
    }

    private LeaseGuard deadAfter(Duration ttl) throws InterruptedException {
        return ((AcquireResult.Granted) holder.provider().acquire(Opened.request("orders", 0, 1, ttl), Opened.TIMEOUT))
                .guard();
    }

    /** The server tells how old the lease is, so the first request is granted. */
    @Test
    void r5_4_aNewContenderTakesAnExpiredLeaseAtOnce() throws Exception {
        LeaseGuard dead = deadAfter(SHORT);
        SentinelServers.await(
                "the end of the ttl",
                () -> Instant.now().isAfter(dead.expiresAt().plus(SHORT)));
        try (Opened patient = Opened.at(uri() + "&server-clock=ignored");
                Opened newcomer = Opened.at(uri())) {
            assertThat(patient.tryAcquire("orders"))
                    .as("a contender that does not ask the server")
                    .isInstanceOf(AcquireResult.HeldByOther.class);
            assertThat(newcomer.acquire("orders").token()).isGreaterThan(dead.token());
        }
    }

    @Test
    void r11_4_aStepForwardEndsNoLeaseForAClientThatKnowsTheServer() throws Exception {
        try (Opened known = Opened.at(uri())) {
            known.release(known.acquire("another"));
            LeaseGuard guard = holder.acquire("orders");
            shim.stepBy(Duration.ofHours(1));
            assertThat(known.tryAcquire("orders")).isInstanceOf(AcquireResult.HeldByOther.class);
            assertThat(holder.beat(guard)).isInstanceOf(HeartbeatResult.StillHeld.class);
        }
    }

    @Test
    void r11_4_withoutTheClockNoStepEndsALeaseForAnybody() throws Exception {
        holder.acquire("orders");
        shim.stepBy(Duration.ofHours(1));
        try (Opened newcomer = Opened.at(uri() + "&server-clock=ignored")) {
            assertThat(newcomer.provider().traits().capabilities()).contains(Capability.CLOCK_FREE_EXPIRY);
            assertThat(newcomer.tryAcquire("orders")).isInstanceOf(AcquireResult.HeldByOther.class);
        }
    }

    @Test
    void r11_4_aStepForwardEndsNoLeaseForANewClient() throws Exception {
        LeaseGuard guard = holder.acquire("orders");
        shim.stepBy(Duration.ofHours(1));

        try (Opened newcomer = Opened.at(uri())) {
            assertThat(newcomer.provider().traits().withdrawn()).containsKey(Capability.CLOCK_FREE_EXPIRY);
            assertThat(newcomer.tryAcquire("orders")).isInstanceOf(AcquireResult.HeldByOther.class);
        }
        assertThat(holder.beat(guard)).isInstanceOf(HeartbeatResult.StillHeld.class);
    }

    /** The control. */
    @Test
    void r11_4_aNewClientCannotNoticeAStepOfBothClocks() throws Exception {
        holder.acquire("orders");
        shim.stepBy(Duration.ofHours(1));

        try (Opened newcomer = Opened.at(uri())) {
            newcomer.stepWallClock(Duration.ofHours(1));
            assertThat(newcomer.tryAcquire("orders")).isInstanceOf(AcquireResult.Granted.class);
        }
    }

    @Test
    void r11_4_aStepBackLocksNoKeyForLongerThanTheTtl() throws Exception {
        LeaseGuard dead = deadAfter(SHORT);
        shim.stepBy(Duration.ofHours(-1));
        try (Opened newcomer = Opened.at(uri())) {
            long before = System.nanoTime();
            assertThat(newcomer.acquireOnceFree("orders", 1).token()).isGreaterThan(dead.token());
            assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(15));
        }
    }
}
