package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.simulation.Scenario.Notifies;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many clients on one key, without faults: what a hand-over costs, and that everybody is served. */
@Tag("integration")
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
        assertThat(takeTurns(notifies, clients, Builds.TODAY).failures).isEmpty();
    }

    private static World takeTurns(Notifies notifies, int clients, ClientCode code) {
        Scenario scenario = new Scenario();
        scenario.notifies = notifies;
        scenario.refusalsShowRecord = notifies == Notifies.MAILBOX;
        scenario.clients = clients;
        World world = World.of(scenario, code);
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
        return world;
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "4, 2", "16, 3"})
    void r9_5_waitersThatTimeOutBetweenTwoPollsUseTheKey(int clients, double timeout) {
        assertThat(timeOutBetweenPolls(clients, timeout, Builds.TODAY).failures).isEmpty();
    }

    private static World timeOutBetweenPolls(int clients, double timeout, ClientCode code) {
        Scenario scenario = new Scenario();
        scenario.notifies = Notifies.NOBODY;
        scenario.pollInterval = 1;
        scenario.clients = clients;
        scenario.timeouts = List.of(timeout);
        scenario.work = 0.05;
        World world = World.of(scenario, code);
        world.play(() -> {
            world.startApplications();
            world.time.pass(60);
            assertThat(world.counted("grants")).isGreaterThan(50);
        });
        return world;
    }

    @Test
    void r6_1_impatientWaitersDoNotOustADistantHolder() {
        assertThat(crowdDistantHolder(Builds.TODAY).failures).doesNotContainKeys(Check.THROWN, Check.LOSS);
    }

    private static World crowdDistantHolder(ClientCode code) {
        Scenario scenario = new Scenario();
        scenario.clients = 30;
        scenario.timeouts = List.of(0.25);
        World world = World.of(scenario, code);
        world.play(() -> {
            Node far = new Node(world, new Machine(world.time, "far", 0.1, 1, 0), builder -> builder);
            CompletableFuture<Lease> lease = far.client.acquireAsync(World.KEY, Duration.ofSeconds(1));
            world.time.pass(1);
            world.startApplications();
            world.time.pass(40);
            assertThat(lease.join().isHeld()).isTrue();
        });
        return world;
    }

    /** The record changes within each round trip of the distant callers, so they lose every race for a place. */
    @Test
    void aDistantCallerThatCannotJoinIsToldOfTheHolderAndNotOfAnOutage() {
        Scenario scenario = new Scenario();
        scenario.clients = 8;
        scenario.work = 0.005;
        scenario.pause = 0;
        scenario.refusalsShowRecord = false;
        World world = World.of(scenario);
        List<CompletableFuture<Lease>> calls = new ArrayList<>();
        world.play(() -> {
            world.startApplications();
            world.time.pass(1);
            for (int seconds = 1; seconds <= 10; seconds++) {
                Machine machine = new Machine(world.time, "far-" + seconds, 0.2, 1, 0);
                Node far = new Node(world, machine, builder -> builder);
                calls.add(far.client.acquireAsync(World.KEY, Duration.ofSeconds(seconds)));
            }
            world.time.pass(13);
        });

        assertThat(world.failures).isEmpty();
        assertThat(calls)
                .hasSize(10)
                .allSatisfy(call -> assertThat(call)
                        .failsWithin(Duration.ZERO)
                        .withThrowableThat()
                        .withCauseInstanceOf(LeaseHeldByOtherException.class));
    }

    /** Random seeds have such crowds too seldom, so these mutants meet them here. */
    @Test
    @Tag("slow")
    void r15_1_theMutantsOfTheQueueAreCaught(@TempDir Path directory) throws IOException {
        assertThat(takeTurns(Notifies.MAILBOX, 64, Mutant.RELEASER_RETAKES_ITS_PLACE.load(directory)).failures)
                .containsKey(Check.OVERTAKEN);
        assertThat(crowdDistantHolder(Mutant.EVERY_CALLER_GETS_A_PLACE.load(directory)).failures)
                .containsKey(Check.LOSS);
        assertThat(timeOutBetweenPolls(2, 1, Mutant.NO_POLL_AT_THE_TIMEOUT.load(directory)).failures)
                .containsKey(Check.IDLE);
    }
}
