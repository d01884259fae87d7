package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.simulation.Network.Leg;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The batch of a {@link CreationInSteps} stalls before one of its statements, while the client waits or after it has lost its connection. */
class StalledFirstGrantTest {

    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);
    private static final Duration LONG = Duration.ofDays(1);
    private static final double STALL = 1.5;
    private static final double BREAKS_OFF = 0.5;

    private World world;

    @ParameterizedTest
    @CsvSource({
        "empty record, 100",
        "comparison, 100",
        "first grant, 100",
        "empty record, 0.5",
        "comparison, 0.5",
        "first grant, 0.5"
    })
    void tokensGrowIfTheKeyIsUsedAndDeletedMeanwhile(String statement, double longestCall) {
        play(longestCall, () -> {
            CompletableFuture<Lease> stalled = acquireStallingAt(statement);
            Node other = world.node("other");
            Lease between = other.client.tryAcquire(SPEC.shortLived()).orElseThrow();
            between.release();
            other.exit(); // deletes its short-lived keys
            world.time.pass(0.2);
            assertThat(world.server.row(World.KEY)).isEmpty();
            assertThat(stalled).isNotDone();
            world.time.pass(3 * STALL);
            assertThat(stalled.getNow(null).token()).isGreaterThan(between.token());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"empty record", "comparison", "first grant"})
    void aLostAnswerCostsNeitherTheCallNorTheKey(String statement) {
        play(BREAKS_OFF, () -> {
            CompletableFuture<Lease> stalled = acquireStallingAt(statement);
            world.time.pass(BREAKS_OFF + 0.3);
            assertThat(stalled).isCompleted();
            stalled.join().release();
            world.time.pass(STALL);
            assertThat(world.server.record(World.KEY).namesLease()).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"empty record", "comparison", "first grant"})
    void aCallThatIsFencedAfterItsLostAnswerLeavesNoGrant(String statement) {
        play(BREAKS_OFF, () -> {
            CompletableFuture<Lease> stalled = acquireStallingAt(statement);
            Server.Row cleanup = world.server.row(LeaseAdmin.CLEANUP).orElseThrow();
            LeaseRecord raised = cleanup.record().toBuilder().term(2).build();
            assertThat(world.server.write(Version.of(cleanup.version()), raised, 0))
                    .isPresent();
            world.time.pass(2 * STALL);
            assertThat(stalled).isCompletedExceptionally();
            assertThat(world.server.record(World.KEY).namesLease()).isFalse();
        });
    }

    private CompletableFuture<Lease> acquireStallingAt(String statement) {
        world.network.steer(message -> {
            if (message.leg() != Leg.STATEMENT || !message.what().equals(statement)) {
                return world.network.calm(message);
            }
            world.network.steer(world.network::calm);
            return new double[] {STALL};
        });
        CompletableFuture<Lease> lease = world.node("stalled").client.acquireAsync(SPEC.term(1), LONG);
        world.time.pass(0.1);
        return lease;
    }

    private void play(double longestCall, ThrowingCallable schedule) {
        Scenario scenario = new Scenario();
        scenario.canCreate = true;
        scenario.createsInSteps = true;
        scenario.refusalsShowRecord = false;
        scenario.longestCall = longestCall;
        world = World.of(scenario);
        world.progress.disturb(Scenario.FOREVER);
        assertThat(world.play(() -> assertThatNoException().isThrownBy(schedule)).failures)
                .isEmpty();
    }
}
