package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.simulation.Network.Leg;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The server is paused for longer than a ttl. Then it applies the grants and heartbeats that have waited in its sockets. */
class LongStallTest {

    /** A request that was lost just before the end of the stall has to time out first. */
    private static final double RECOVERY = 7.5;

    private World world;

    @ParameterizedTest
    @CsvSource({"true, 30", "false, 30", "true, 240"})
    void r10_6_lateGrantsAreGivenBack(boolean hasAges, int seconds) {
        play(hasAges, () -> {
            LeaseClient client = world.node("asks").client;
            List<String> keys =
                    IntStream.range(0, 20).mapToObj(i -> "order/" + i).toList();
            for (String key : keys) {
                client.tryAcquire(key).orElseThrow().release();
            }
            stallFor(seconds);
            List<CompletableFuture<Lease>> calls = keys.stream()
                    .map(key -> client.acquireAsync(LeaseSpec.of(key), Duration.ZERO))
                    .toList();
            world.time.pass(seconds + 0.001);
            assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
            assertThat(keys).allMatch(this::isTaken);
            world.time.pass(RECOVERY);
            assertThat(keys).noneMatch(this::isTaken);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 13})
    void r7_3_aLateHeartbeatDoesNotKeepAKeyThatWasReleased(int secondsOfWork) {
        play(true, () -> {
            Lease lease = world.node("holds").client.tryAcquire(World.KEY).orElseThrow();
            stallFor(45);
            world.time.pass(secondsOfWork);
            CompletableFuture<Void> unused = lease.releaseAsync();
            world.time.pass(45.001 - secondsOfWork);
            assertThat(world.server.record(World.KEY).beat()).isPositive();
            world.time.pass(RECOVERY);
            assertThat(isTaken(World.KEY)).isFalse();
        });
    }

    /** The attempts fail after 5 s and their releases after 10 s, which then would pause until 15 s have passed. */
    @Test
    void r10_6_releasesEndTheirPauseWhenTheStoreIsBack() {
        play(true, () -> {
            LeaseClient client = world.node("asks").client;
            List<String> keys =
                    IntStream.range(0, 20).mapToObj(i -> "order/" + i).toList();
            for (String key : keys) {
                client.tryAcquire(key).orElseThrow().release();
            }
            stallFor(11);
            keys.forEach(
                    key -> client.acquireAsync(LeaseSpec.of(key), Duration.ZERO).exceptionally(_ -> null));
            world.time.pass(11.001);
            assertThat(keys).allMatch(this::isTaken);

            assertThat(client.inspect("other")).isEmpty();
            world.time.pass(0.25);
            assertThat(keys).noneMatch(this::isTaken);
        });
    }

    @Test
    void r10_13_theAnswersForOtherKeysEndNoPause() {
        play(true, () -> {
            LeaseClient client = world.node("asks").client;
            List<Double> failedAt = new ArrayList<>();
            List<Double> sentAt = new ArrayList<>();
            Watch unusedWatch = client.listen(event -> {
                if (event instanceof LeaseEvent.ReleaseAnswered answer) {
                    failedAt.add(world.time.now());
                    sentAt.add(world.time.now() - VirtualTime.seconds(answer.took()));
                }
            });
            Lease lease = client.tryAcquire(LeaseSpec.of(World.KEY).ttl(Duration.ofHours(1)))
                    .orElseThrow();
            world.network.steer(
                    message -> message.what().equals("release") ? new double[0] : world.network.calm(message));
            CompletableFuture<Void> unused = lease.releaseAsync();
            while (world.time.now() < 40) {
                assertThat(client.inspect("other")).isEmpty();
                world.time.pass(0.1);
            }
            assertThat(sentAt.get(2) - failedAt.get(1)).as("the second pause").isGreaterThan(4);
        });
    }

    private boolean isTaken(String key) {
        return world.server.record(key).namesLease();
    }

    /** Only the requests of the first seconds find an open connection. */
    private void stallFor(double seconds) {
        double start = world.time.now();
        world.network.steer(message -> {
            double passed = world.time.now() - start;
            if (passed >= seconds || message.leg() != Leg.REQUEST) {
                return world.network.calm(message);
            }
            return passed < 3.5 ? new double[] {seconds - passed} : new double[0];
        });
    }

    private void play(boolean hasAges, ThrowingCallable schedule) {
        Scenario scenario = new Scenario();
        scenario.hasAges = hasAges;
        scenario.canCreate = true;
        scenario.addShortcuts();
        world = World.of(scenario);
        world.progress.disturb(Scenario.FOREVER);
        assertThat(world.play(() -> assertThatNoException().isThrownBy(schedule)).failures)
                .isEmpty();
    }
}
