package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recipe.SimulatedRecipes;
import io.leasehold.simulation.Scenario.Notifies;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A process has ended during its minimum hold, and a new one wants the key. Unless a test says otherwise, the store tells no ages, as etcd. */
class FinishedHoldTest {

    private static final double TTL = 15;
    private static final Duration HOLD = Duration.ofMinutes(10);
    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY).minimumHold(HOLD);

    private final RecipeWorld recipes = new RecipeWorld(new Scenario(), new Chance(1), new SimulatedRecipes());
    private final World world = recipes.world;

    enum Way {
        KEY,
        PERMIT,
        WRITER,
        SET;

        AutoCloseable acquire(LeaseClient client, Duration maxWait) throws InterruptedException {
            return switch (this) {
                case KEY -> client.acquire(SPEC, maxWait);
                case PERMIT -> Permits.of(client, SPEC, 1).acquire(maxWait);
                case WRITER -> ReadWriteLeases.of(client, SPEC).acquireWrite(maxWait);
                case SET ->
                    LeaseSet.acquire(
                            client,
                            Stream.of("a", "b", "c")
                                    .map(key -> LeaseSpec.of(key).minimumHold(HOLD))
                                    .toList(),
                            maxWait);
            };
        }
    }

    @ParameterizedTest
    @CsvSource({
        "KEY, 0",
        "KEY, 5",
        "KEY, 3600",
        "PERMIT, 0",
        "PERMIT, 5",
        "PERMIT, 3600",
        "WRITER, 0",
        "WRITER, 3600",
        "SET, 0"
    })
    void r17_2_aNewClientGetsTheKeyAfterOneTtl(Way way, int maxWait) {
        play(() -> {
            leaveFinishedHold(way);
            assertThat(secondsOf(() -> way.acquire(newClient(), Duration.ofSeconds(maxWait))))
                    .isBetween(TTL, maxWait > TTL ? 1.3 * TTL : TTL + 1);
        });
    }

    @ParameterizedTest
    @EnumSource
    void r17_2_aRunningHoldRefusesAtOnce(Way way) {
        play(() -> {
            leaveHold(way);
            world.time.pass(HOLD.toSeconds() - 2);
            requireRefusedAtOnce(() -> way.acquire(newClient(), Duration.ZERO));
            requireRefusedAtOnce(() -> way.acquire(clientAheadBy(-7_200), Duration.ZERO));
        });
    }

    @ParameterizedTest
    @EnumSource
    void r9_5_aLivingHolderRefusesAtOnceWhateverTheClocksSay(Way way) {
        play(() -> {
            try (AutoCloseable held = way.acquire(newClient(), Duration.ZERO)) {
                for (int seconds : new int[] {-7_200, 0, 7_200}) {
                    requireRefusedAtOnce(() -> way.acquire(clientAheadBy(seconds), Duration.ZERO));
                }
            }
        });
    }

    @Test
    void r9_5_aSpecWithoutAHoldDoesNotStay() {
        play(() -> {
            leaveFinishedHold(Way.KEY);
            requireRefusedAtOnce(() -> newClient().acquire(SPEC.minimumHold(Duration.ZERO), Duration.ZERO));
        });
    }

    @Test
    void r17_2_aWaiterThatSawTheHoldBeginIgnoresItsWallClock() {
        play(() -> {
            Lease lease = newClient().acquire(SPEC, Duration.ZERO);
            CompletableFuture<Lease> next = clientAheadBy(7_200).acquireAsync(SPEC, Duration.ofDays(1));
            world.time.pass(1);
            lease.release();
            world.time.pass(HOLD.toSeconds() - 2);
            assertThat(next).isNotDone();
            world.time.pass(2);
            assertThat(next).isCompleted();
        });
    }

    @Test
    void r17_2_aReaderFollowsTheHoldOfAWriter() {
        play(() -> {
            leaveFinishedHold(Way.WRITER);
            assertThat(secondsOf(() -> ReadWriteLeases.of(newClient(), SPEC).acquireRead(Duration.ZERO)))
                    .isLessThan(TTL + 1);
        });
    }

    @Test
    void r17_2_theNumberOfPermitsMayChangeWithTheRestart() {
        play(() -> {
            leaveFinishedHold(Way.PERMIT);
            assertThat(secondsOf(() -> Permits.of(newClient(), SPEC, 2).acquire(Duration.ZERO)))
                    .isLessThan(TTL + 1);
        });
    }

    @Test
    void r17_2_newClientsThatComeTogetherGetAllPermits() {
        play(() -> {
            Participant last = recipes.start();
            for (int i = 0; i < 3; i++) {
                Permits.of(last.client, SPEC, 3).acquire(Duration.ZERO).release();
            }
            recipes.crash(last);
            world.time.pass(HOLD.toSeconds() + 1);
            List<CompletableFuture<Lease>> calls = IntStream.range(0, 4)
                    .mapToObj(i ->
                            Permits.of(world.node("new-" + i).client, SPEC, 3).acquireAsync(Duration.ZERO))
                    .toList();
            world.time.pass(TTL + 1);
            assertThat(calls)
                    .allMatch(CompletableFuture::isDone)
                    .filteredOn(CompletableFuture::isCompletedExceptionally)
                    .hasSize(1);
        });
    }

    @ParameterizedTest
    @EnumSource
    void r17_2_aRestartOfTheServerDoesNotBeginAHoldAgain(Way way) {
        play(() -> {
            leaveHoldAndRestartHalfway(way);
            world.time.pass(HOLD.toSeconds() / 2.0 - 2);
            requireRefusedAtOnce(() -> way.acquire(newClient(), Duration.ZERO));
            world.time.pass(3);
            assertThat(secondsOf(() -> way.acquire(newClient(), Duration.ZERO))).isLessThan(1);
        });
    }

    @Test
    void r17_2_aSpecWithoutAHoldCountsFromTheRestartWhateverItsClockSays() {
        play(() -> {
            leaveHoldAndRestartHalfway(Way.KEY);
            world.time.pass(HOLD.toSeconds() - 2);
            LeaseSpec plain = SPEC.minimumHold(Duration.ZERO);
            requireRefusedAtOnce(() -> clientAheadBy(7_200).acquire(plain, Duration.ZERO));
            world.time.pass(4);
            assertThat(newClient().tryAcquire(plain)).isPresent();
        });
    }

    @ParameterizedTest
    @EnumSource
    void r17_2_aFastClockEndsNoHoldWhoseAgeTheStoreKnows(Way way) {
        world.scenario.hasAges = true;
        play(() -> {
            leaveHold(way);
            world.time.pass(TTL + 2);
            LeaseClient ahead = clientAheadBy(3_600);
            for (int maxWait : new int[] {0, 2, 60}) {
                assertThatThrownBy(() -> way.acquire(ahead, Duration.ofSeconds(maxWait)))
                        .isInstanceOf(LeaseHeldByOtherException.class);
            }
        });
    }

    @Test
    void r17_2_aWaiterOnTheNextServerDoesNotBeginAHoldAgain() {
        world.scenario.hasAges = true;
        world.scenario.hasEpochs = true;
        play(() -> {
            leaveFinishedHold(Way.KEY);
            world.server.restart(1, 0);
            world.time.pass(2);
            assertThat(secondsOf(() -> newClient().acquire(SPEC, Duration.ofSeconds(2))))
                    .isBetween(TTL, TTL + 1);
        });
    }

    @Test
    void r17_2_aPlaceInTheQueueOnTheNextServerDoesNotBeginAHoldAgain() {
        world.scenario.hasAges = true;
        world.scenario.hasEpochs = true;
        play(() -> {
            leaveFinishedHold(Way.KEY);
            world.server.restart(1, 0);
            world.time.pass(2);
            CompletableFuture<Lease> call = newClient().acquireAsync(SPEC, Duration.ofHours(1));
            world.time.pass(1);
            // that write has given the record an age on this server
            assertThat(world.server.record(World.KEY).queue()).hasSize(1);
            world.time.pass(1.3 * TTL);
            assertThat(call).isCompleted();
        });
    }

    @ParameterizedTest
    @EnumSource
    void r17_2_aWaiterBehindAnotherDoesNotSleepThroughAFinishedHold(Notifies notifies) {
        world.scenario.notifies = notifies;
        play(() -> {
            leaveFinishedHold(Way.KEY);
            Participant first = recipes.start();
            CompletableFuture<Lease> unused = first.client.acquireAsync(SPEC, Duration.ofHours(1));
            world.time.pass(1);
            recipes.crash(first);
            assertThat(world.server.record(World.KEY).queue()).hasSize(1);
            LeaseClient second = newClient();
            assertThat(second.inspect(World.KEY)).isPresent();
            // if it joined on the record that it remembers, its next poll would come after a quarter of the hold
            assertThat(secondsOf(() -> second.acquire(SPEC, Duration.ofHours(1))))
                    .isBetween(TTL, 2 * TTL);
        });
    }

    private void leaveHoldAndRestartHalfway(Way way) throws Exception {
        world.scenario.hasAges = true;
        world.scenario.restartsAges = true;
        leaveHold(way);
        world.time.pass(HOLD.toSeconds() / 2.0);
        world.server.restart(1, 0);
    }

    private void leaveFinishedHold(Way way) throws Exception {
        leaveHold(way);
        world.time.pass(HOLD.toSeconds() + 1);
    }

    private void leaveHold(Way way) throws Exception {
        Participant last = recipes.start();
        way.acquire(last.client, Duration.ZERO).close();
        last.node.exit();
    }

    private LeaseClient newClient() {
        return recipes.start().client;
    }

    private LeaseClient clientAheadBy(int seconds) {
        Machine machine = new Machine(world.time, "ahead-" + seconds, 0.002, 1, seconds);
        return new Participant(recipes, new Node(world, machine, builder -> builder)).client;
    }

    private void requireRefusedAtOnce(ThrowingCallable call) throws Throwable {
        assertThat(secondsOf(() -> assertThatThrownBy(call).isInstanceOf(LeaseHeldByOtherException.class)))
                .isLessThan(0.1);
    }

    private double secondsOf(ThrowingCallable call) throws Throwable {
        double start = world.time.now();
        call.call();
        return world.time.now() - start;
    }

    private void play(ThrowingCallable schedule) {
        assertThat(world.play(() -> assertThatNoException().isThrownBy(schedule)).failures)
                .isEmpty();
    }
}
