package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.simulation.Scenario.Notifies;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client that wants a key now and then, beside clients that use it all the time. */
@Tag("integration")
class NeighbourTest {

    private final Scenario scenario = new Scenario();

    private static final class Counts {
        int grants;
        int timeouts;
    }

    private static void loop(World world, Node node, double maxWait, double work, double pause, Counts counts) {
        CompletableFuture<Lease> unused = node.client
                .acquireAsync(LeaseSpec.of(World.KEY), VirtualTime.seconds(maxWait))
                .whenComplete((lease, error) -> node.machine.task(work * world.chance.between(0.5, 1.5), () -> {
                    if (lease == null) {
                        counts.timeouts++;
                    } else {
                        counts.grants++;
                        lease.close();
                    }
                    node.machine.task(
                            pause * world.chance.between(0.5, 1.5),
                            () -> loop(world, node, maxWait, work, pause, counts));
                }));
    }

    private Counts play(int clients, int threads, double work, double distance, double maxWait) {
        World world = World.of(scenario);
        world.progress.disturb(Scenario.FOREVER);
        Counts counts = new Counts();
        world.play(() -> {
            for (int client = 0; client < clients; client++) {
                Node busy = world.node("busy-" + client);
                for (int thread = 0; thread < threads; thread++) {
                    loop(world, busy, 30, work, 0, new Counts());
                }
            }
            world.time.pass(1);
            Machine machine = new Machine(world.time, "neighbour", distance * scenario.roundTrip, 1, 0);
            loop(world, new Node(world, machine, builder -> builder), maxWait, work, maxWait / 10, counts);
            while (counts.grants + counts.timeouts < 30 && world.failures.isEmpty()) {
                world.time.pass(maxWait);
            }
        });
        assertThat(world.failures).isEmpty();

        return counts;
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aNeighbourThatIsSomewhatFurtherAwayGetsTheKey(Notifies notifies) {
        scenario.notifies = notifies;
        scenario.roundTrip = 0.01;
        for (boolean showsRecord : List.of(true, false)) {
            scenario.refusalsShowRecord = showsRecord;
            for (int clients = 1; clients <= 2; clients++) {
                assertThat(play(clients + 1, 1, 0.001, 1.5, 5).timeouts)
                        .as("timeouts beside %d clients of one thread", clients + 1)
                        .isLessThanOrEqualTo(3);
                assertThat(play(clients, 4, 0.001, 1.5, 5).timeouts)
                        .as("timeouts beside %d clients", clients)
                        .isLessThanOrEqualTo(1);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aWaitOfManyTurnsIsEnoughHoweverShortItIs(Notifies notifies) {
        scenario.notifies = notifies;
        scenario.roundTrip = 0.000_5;
        // where waiters poll, each turn takes a poll
        for (double maxWait : notifies == Notifies.NOBODY ? List.of(0.25, 0.5) : List.of(0.1, 0.25, 0.5)) {
            for (int clients = 1; clients <= 4; clients++) {
                assertThat(play(clients, 2, 0.005, 1, maxWait).timeouts)
                        .as("timeouts of %s s beside %d clients", maxWait, clients)
                        .isZero();
            }
        }
    }
}
