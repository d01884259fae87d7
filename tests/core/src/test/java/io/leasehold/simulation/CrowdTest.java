package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.simulation.Scenario.Notifies;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many clients on one key, without faults: what a hand-over costs, and that everybody is served. */
class CrowdTest {

    private static void runUntil(World world, long grants) {
        while (world.counted("grants") < grants && world.failures.isEmpty()) {
            world.time.pass(0.05);
            world.progress.checkIdle();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "MAILBOX, 2", "MAILBOX, 16", "MAILBOX, 64", "MAILBOX, 200",
        "EVERYBODY, 2", "EVERYBODY, 16", "EVERYBODY, 64", "EVERYBODY, 200",
        "MAILBOX_WITH_HINTS, 2", "MAILBOX_WITH_HINTS, 16", "MAILBOX_WITH_HINTS, 64", "MAILBOX_WITH_HINTS, 200"
    })
    void r9_5_aHandOverTakesFewerThanTenRequestsAndEverybodyIsServed(Notifies notifies, int clients) {
        Scenario scenario = new Scenario();
        scenario.notifies = notifies;
        scenario.refusalsShowRecord = notifies == Notifies.MAILBOX;
        scenario.clients = clients;
        World world = World.of(scenario);
        world.play(() -> {
            world.startApplications();
            runUntil(world, 150 + clients);
            long requests = world.server.requests;
            long grants = world.counted("grants");
            world.applications.forEach(application -> application.grants = 0);
            runUntil(world, grants + 100 + 4L * clients);
            double each = (double) (world.server.requests - requests) / (world.counted("grants") - grants);
            System.out.printf("%s, %d clients: %.1f requests for a hand-over%n", notifies, clients, each);
            assertThat(each).as("requests for a hand-over").isLessThan(10);
            assertThat(world.applications).allMatch(application -> application.grants > 0);
        });
        assertThat(world.failures).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "4, 2", "16, 3"})
    void r9_5_waitersThatTimeOutBetweenTwoPollsUseTheKey(int clients, double timeout) {
        Scenario scenario = new Scenario();
        scenario.notifies = Notifies.NOBODY;
        scenario.pollInterval = 1;
        scenario.clients = clients;
        scenario.timeouts = List.of(timeout);
        scenario.work = 0.05;
        World world = World.of(scenario);
        world.play(() -> {
            world.startApplications();
            world.time.pass(60);
        });
        assertThat(world.failures).isEmpty();
        assertThat(world.counted("grants")).isGreaterThan(50);
    }

    @Test
    void r6_1_impatientWaitersDoNotOustADistantHolder() {
        Scenario scenario = new Scenario();
        scenario.clients = 30;
        scenario.timeouts = List.of(0.25);
        World world = World.of(scenario);
        world.play(() -> {
            Node far = new Node(world, new Machine(world.time, "far", 0.02, 1, 0), builder -> builder);
            CompletableFuture<Lease> lease = far.client.acquireAsync(World.KEY, Duration.ofSeconds(1));
            world.time.pass(1);
            world.startApplications();
            world.time.pass(40);
            assertThat(lease.join().isHeld()).isTrue();
        });
        assertThat(world.failures).doesNotContainKeys(Check.THROWN, Check.LOSS);
    }
}
