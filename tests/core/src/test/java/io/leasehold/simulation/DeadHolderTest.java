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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A holder has died, and a new process with the defaults of the system's clock asks once. The store tells no ages, as etcd. */
class DeadHolderTest {

    private static final double TTL = 15;
    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);

    private final RecipeWorld recipes = new RecipeWorld(new Scenario(), new Chance(1), new SimulatedRecipes());
    private final World world = recipes.world;
    private final List<AutoCloseable> handles = new ArrayList<>();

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
                            client, Stream.of("a", "b", "c").map(LeaseSpec::of).toList(), maxWait);
            };
        }
    }

    private interface Call {
        AutoCloseable acquire(LeaseClient client) throws InterruptedException;
    }

    @ParameterizedTest
    @CsvSource({"KEY, 0", "KEY, 5", "PERMIT, 0", "PERMIT, 5", "WRITER, 0", "SET, 0", "SET, 5"})
    void r9_2_theCallerGetsTheKeyAfterOneTtl(Way way, int maxWait) {
        play(() -> {
            dieHolding(client -> way.acquire(client, Duration.ZERO));
            assertThat(secondsOf(() -> way.acquire(newClient(), Duration.ofSeconds(maxWait))))
                    .isBetween(TTL, TTL + 1);
        });
    }

    @Test
    void r9_2_aWriterFollowsADeadReaderAndAReaderADeadWriter() {
        play(() -> {
            dieHolding(client -> ReadWriteLeases.of(client, SPEC).acquireRead(Duration.ZERO));
            dieHolding(client -> Way.WRITER.acquire(client, Duration.ZERO));
            assertThat(secondsOf(() -> ReadWriteLeases.of(newClient(), SPEC).acquireRead(Duration.ZERO)))
                    .isBetween(TTL, TTL + 1);
        });
    }

    @Test
    void r9_2_aPermitFollowsADeadHolderThatCountedOnAnotherNumber() {
        play(() -> {
            dieHolding(client -> Permits.of(client, SPEC, 2).acquire(Duration.ZERO));
            assertThat(secondsOf(() -> Way.PERMIT.acquire(newClient(), Duration.ZERO)))
                    .isBetween(TTL, TTL + 3);
        });
    }

    @ParameterizedTest
    @EnumSource
    void r9_5_aLivingHolderRefusesAtOnce(Way way) {
        play(() -> {
            handles.add(way.acquire(newClient(), Duration.ZERO));
            world.time.pass(2 * TTL);
            for (int seconds : new int[] {-5, 0, 10}) {
                requireRefusedAtOnce(() -> way.acquire(clientAheadBy(seconds), Duration.ZERO));
            }
        });
    }

    @ParameterizedTest
    @EnumSource
    void r9_5_aCallerWithAWrongClockLeavesAtTheNextHeartbeat(Way way) {
        play(() -> {
            handles.add(way.acquire(newClient(), Duration.ZERO));
            assertThat(secondsOf(() -> assertThatThrownBy(() -> way.acquire(clientAheadBy(7_200), Duration.ZERO))
                            .isInstanceOf(LeaseHeldByOtherException.class)))
                    .isLessThan(TTL / 3);
        });
    }

    @Test
    void r9_5_theCallerStaysForAMinuteAndNoLongerUnlessItsSpecSaysSo() {
        play(() -> {
            LeaseSpec minute = SPEC.ttl(Duration.ofSeconds(40)).lockDelay(Duration.ofSeconds(20));
            dieHolding(client -> client.acquire(minute, Duration.ZERO));
            dieHolding(client -> client.acquire(minute.lockDelay(Duration.ofSeconds(21)), Duration.ZERO));
            requireRefusedAtOnce(() -> newClient().acquire(SPEC, Duration.ZERO));
            assertThat(secondsOf(() -> newClient().acquire(SPEC.waitOutDeadHolder(), Duration.ZERO)))
                    .isBetween(61.0, 62.0);
        });
    }

    @Test
    void r17_2_aFastClockDoesNotCutAMinimumHoldShort() {
        play(() -> {
            newClient()
                    .acquire(SPEC.minimumHold(Duration.ofSeconds(50)), Duration.ZERO)
                    .close();
            requireRefusedAtOnce(() -> clientAheadBy(7_200).acquire(SPEC, Duration.ZERO));
        });
    }

    @Test
    void r9_5_neitherASpecWithAHoldNorATestsClockStays() {
        play(() -> {
            dieHolding(client -> client.acquire(SPEC, Duration.ZERO));
            requireRefusedAtOnce(() -> newClient().acquire(SPEC.minimumHold(Duration.ofSeconds(5)), Duration.ZERO));
            requireRefusedAtOnce(() -> recipes.start().client.acquire(SPEC, Duration.ZERO));
        });
    }

    /** Each run is a new process that ends with its work, as under cron. */
    @ParameterizedTest
    @CsvSource({"22, 0", "22, 20", "10, 0", "29, 0"})
    void r17_2_aFrequentJobSkipsNoRunAlthoughItWatchesItsLastHold(int hold, int maxWait) {
        play(() -> {
            double start = world.time.now();
            for (int run = 0; run < 4; run++) {
                world.time.pass(Math.max(0, start + 30 * run - world.time.now()));
                Participant process = processAheadBy(0);
                process.client
                        .acquire(SPEC.minimumHold(Duration.ofSeconds(hold)), Duration.ofSeconds(maxWait))
                        .close();
                process.node.crash();
                assertThat(world.time.now() - start).isLessThan(30 * run + TTL + 1);
                requireRefusedAtOnce(
                        () -> newClient().acquire(SPEC.minimumHold(Duration.ofSeconds(hold)), Duration.ZERO));
                assertThat(newClient().inspect(World.KEY).orElseThrow().ttl().toMillis() / 1_000.0)
                        .isLessThan(Math.max(1, start + 30 * run + hold - world.time.now()) + 0.5);
            }
        });
    }

    @Test
    void r17_2_aLateHostThatWatchesTheSameHoldDoesNotRepeatTheRun() {
        play(() -> {
            LeaseSpec job = SPEC.minimumHold(Duration.ofSeconds(10));
            dieHolding(client -> {
                client.acquire(job, Duration.ZERO).close();
                return () -> {};
            });
            CompletableFuture<Void> early =
                    newClient().acquireAsync(job, Duration.ZERO).thenAccept(Lease::close);
            world.time.pass(8);
            assertThatThrownBy(() -> newClient().acquire(job, Duration.ZERO))
                    .isInstanceOf(LeaseHeldByOtherException.class);
            world.time.pass(1);
            assertThat(early).isCompleted();
        });
    }

    private void dieHolding(Call call) throws InterruptedException {
        Participant holder = processAheadBy(0);
        handles.add(call.acquire(holder.client));
        holder.node.crash();
        world.time.pass(600);
    }

    private LeaseClient newClient() {
        return clientAheadBy(0);
    }

    private LeaseClient clientAheadBy(int seconds) {
        return processAheadBy(seconds).client;
    }

    private Participant processAheadBy(int seconds) {
        Machine machine = new Machine.Running(world.time, "process-" + world.counted("processes"), 0.002, 1, seconds);
        return new Participant(recipes, new Node(world, machine, builder -> builder));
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
