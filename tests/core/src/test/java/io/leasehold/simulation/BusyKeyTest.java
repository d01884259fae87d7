package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.simulation.Scenario.Notifies;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients with many threads on one key, without faults: what a turn costs. */
@Tag("integration")
class BusyKeyTest {

    private static final int TURNS = 1_000;
    private static final Duration LONG = Duration.ofHours(1);

    private final Scenario scenario = new Scenario();

    /** Of one turn, without its hold. */
    private record Cost(double requests, double roundTrips) {}

    private Cost takeTurns(Notifies notifies, int processes, double work) {
        scenario.notifies = notifies;
        scenario.refusalsShowRecord = notifies == Notifies.MAILBOX;
        scenario.threads = 25;
        scenario.clients = 25 * processes;
        scenario.roundTrip = 0.001;
        scenario.slowestRoundTrip = 0.001;
        scenario.work = work;
        World world = World.of(scenario);
        Cost[] cost = new Cost[1];
        world.play(() -> {
            world.startApplications();
            world.time.pass(2);
            long requests = world.server.requests;
            long before = world.counted("grants");
            double start = world.time.now();
            world.applications.forEach(application -> application.grants = 0);
            while (world.counted("grants") < before + TURNS && world.failures.isEmpty()) {
                world.time.pass(0.01);
                world.progress.checkIdle();
            }
            double turns = (double) (world.counted("grants") - before);
            cost[0] = new Cost(
                    (world.server.requests - requests) / turns,
                    ((world.time.now() - start) / turns - work) / scenario.roundTrip);
        });
        assertThat(world.failures).isEmpty();
        assertThat(world.applications).allMatch(application -> application.grants > 0);
        System.out.printf(
                "%s, %d processes, %d local turns, holds of %s s: %s%n",
                notifies, processes, scenario.localTurns, work, cost[0]);
        return cost[0];
    }

    /** A hint without the record costs a read more. */
    @ParameterizedTest
    @CsvSource({
        "MAILBOX, 1, 1",
        "MAILBOX, 2, 1",
        "MAILBOX, 8, 1",
        "EVERYBODY, 1, 1",
        "EVERYBODY, 8, 1",
        "NOBODY, 1, 1",
        "MAILBOX_WITH_HINTS, 1, 1",
        "MAILBOX_WITH_HINTS, 8, 2"
    })
    void r9_5_aTurnIsOneWrite(Notifies notifies, int processes, int requests) {
        Cost cost = takeTurns(notifies, processes, 0.000_1);
        assertThat(cost.requests()).isLessThan(requests + 0.1);
        assertThat(cost.roundTrips()).isLessThan(requests + 0.1);
    }

    /** A round of the queue takes 170 ms. */
    @ParameterizedTest
    @CsvSource({"MAILBOX, 1", "EVERYBODY, 1", "MAILBOX_WITH_HINTS, 2"})
    void r9_5_aTurnAfterLongerHoldsNeedsNoConfirmation(Notifies notifies, int roundTrips) {
        assertThat(takeTurns(notifies, 8, 0.02).roundTrips()).isLessThan(roundTrips + 0.2);
    }

    /** A twentieth of the ttl is 750 ms. */
    @ParameterizedTest
    @CsvSource({"0.7, PT15S", "0.8, PT3.75S"})
    void r9_2_onlyARecentWaiterGetsAWholeTtl(double hold, Duration claim) {
        scenario.notifies = Notifies.MAILBOX;
        assertThat(streak(hold, Builds.TODAY).handedOn().claim()).isEqualTo(claim);
    }

    @Test
    void localTurnsSaveTheReadAfterAHint() {
        scenario.localTurns = 16;
        assertThat(takeTurns(Notifies.MAILBOX_WITH_HINTS, 8, 0.002).roundTrips())
                .isLessThan(1.3);
    }

    @Test
    void localTurnsKeepAKeyInUseOnAStoreThatPolls() {
        assertThat(takeTurns(Notifies.NOBODY, 8, 0.002).roundTrips()).isGreaterThan(8);
        scenario.localTurns = 8;
        assertThat(takeTurns(Notifies.NOBODY, 8, 0.002).roundTrips()).isLessThan(4);
    }

    /** As on MariaDB, and then as on a store whose reads are billed. */
    @ParameterizedTest
    @CsvSource({"0.001, 3, 6", "0.02, 12, 25"})
    void shortTurnsArePolledSoonerOnlyIfTheStoreAllowsIt(double pollInterval, int leastRoundTrips, int mostRoundTrips) {
        scenario.pollInterval = pollInterval;
        Cost cost = takeTurns(Notifies.NOBODY, 8, 0.000_1);
        assertThat(cost.roundTrips()).isBetween((double) leastRoundTrips, (double) mostRoundTrips);
        assertThat(cost.requests()).isLessThan(6);
    }

    @ParameterizedTest
    @CsvSource({"2, 0.03", "8, 0.03", "2, 0.1", "8, 0.1"})
    void longerTurnsCostNoMoreReadsThanWithTheUsualInterval(int processes, double work) {
        scenario.pollInterval = 0.01;
        Cost usual = takeTurns(Notifies.NOBODY, processes, work);
        scenario.pollInterval = 0.001;
        assertThat(takeTurns(Notifies.NOBODY, processes, work).requests()).isLessThanOrEqualTo(usual.requests());
    }

    /** How many turns one client takes in a row while another one waits, and the record that then grants the key to the other. */
    private record Streak(int turns, LeaseRecord handedOn) {}

    private Streak streak(double hold, ClientCode code) {
        World world = World.of(scenario, code);
        Streak[] streak = new Streak[1];
        world.play(() -> {
            Node node = world.node("node");
            LeaseSpec spec = LeaseSpec.of(World.KEY);
            CompletableFuture<Lease> next = node.client.acquireAsync(spec, LONG);
            world.time.pass(0.02);
            CompletableFuture<Lease> unused = world.node("other").client.acquireAsync(spec, LONG);
            world.time.pass(0.005);
            int turns = 0;
            for (; next.isDone() && turns < TURNS; turns++) {
                Lease held = next.join();
                next = node.client.acquireAsync(spec, LONG);
                world.time.pass(hold);
                held.close();
                world.time.pass(0.000_001);
            }
            streak[0] = new Streak(turns, world.server.record(World.KEY));
        });
        assertThat(world.failures).isEmpty();
        assertThat(streak[0].handedOn().holder().orElseThrow().text()).isEqualTo("other");
        return streak[0];
    }

    @ParameterizedTest
    @CsvSource({
        "NOBODY, 1, 0.001, 1",
        "NOBODY, 5, 0.001, 5",
        "NOBODY, 100, 0.05, 4",
        "MAILBOX, 1, 0.001, 1",
        "MAILBOX, 5, 0.001, 5",
        "EVERYBODY, 5, 0.001, 5",
        "MAILBOX, 100, 0.02, 3"
    })
    void r9_5_localTurnsEndAtTheirNumberOrTheirTime(Notifies notifies, int localTurns, double hold, int expected) {
        scenario.notifies = notifies;
        scenario.pollInterval = 0.1;
        scenario.localTurns = localTurns;
        assertThat(streak(hold, Builds.TODAY).turns()).isEqualTo(expected);
    }

    /** It has waited for all these turns, and may have died meanwhile. */
    @Test
    void r9_2_aWaiterThatWasOvertakenGetsOnlyAClaim(@TempDir Path directory) throws IOException {
        scenario.notifies = Notifies.NOBODY;
        scenario.pollInterval = 0.2;
        scenario.localTurns = 8;
        assertThat(streak(0.04, Builds.TODAY).handedOn().claim()).isLessThan(LeaseSpec.DEFAULT_TTL);
        assertThat(streak(0.04, Mutant.OVERTAKEN_WAITER_COUNTS_AS_NEW.load(directory))
                        .handedOn()
                        .claim())
                .isEqualTo(LeaseSpec.DEFAULT_TTL);
    }
}
