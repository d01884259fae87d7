package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One client leads while its other threads lock new keys, over 20 connections with round trips of 300 ms. */
@Tag("integration")
class OverloadTest {

    private static final double SECONDS = 45;

    private final Scenario scenario = new Scenario();

    private static final class Outcome {
        private final List<LeaseException> errors = new ArrayList<>();
        private int grants;
        private long lost;
        private int queued;
        private int queuedAfterwards;
        private Duration shortestGrant = LeaseSpec.DEFAULT_TTL;
    }

    private Outcome flood(int threads, double wait) {
        scenario.connections = 20;
        scenario.roundTrip = 0.3;
        World world = World.of(scenario);
        world.progress.disturb(Scenario.FOREVER);
        Outcome outcome = new Outcome();
        world.play(() -> {
            Node node = world.node("node");
            List<CompletableFuture<Lease>> leases = IntStream.range(0, 5)
                    .mapToObj(i -> node.client.acquireAsync(LeaseSpec.of("leader/" + i), Duration.ofSeconds(5)))
                    .toList();
            world.time.pass(5);
            for (int i = 0; i < threads; i++) {
                String prefix = "order/" + i + "/";
                node.machine.task(2.0 * i / threads, () -> {
                    for (int n = 0; world.time.now() < SECONDS; n++) {
                        lock(world, node, prefix + n, wait, outcome);
                    }
                });
            }
            world.time.pass(SECONDS - 5);
            outcome.queued = node.client.queuedCalls();
            world.time.pass(15);
            outcome.queuedAfterwards = node.client.queuedCalls();
            outcome.lost =
                    leases.stream().filter(lease -> !lease.join().isHeld()).count();
        });
        assertThat(world.failures).isEmpty();
        return outcome;
    }

    private static void lock(World world, Node node, String key, double wait, Outcome outcome) {
        CompletableFuture<Lease> call = node.client.acquireAsync(LeaseSpec.of(key), VirtualTime.seconds(wait));
        node.machine.await(call.handle((lease, error) -> null), Duration.ofMinutes(1));
        try {
            Lease lease = call.getNow(null);
            outcome.grants += world.time.now() < SECONDS ? 1 : 0;
            outcome.shortestGrant = Durations.min(outcome.shortestGrant, lease.remaining());
            world.time.pass(0.1);
            lease.close();
        } catch (CompletionException e) {
            outcome.errors.add((LeaseException) e.getCause());
            world.time.pass(0.1);
        }
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, 0.1, 3, 10})
    void r10_11_aFloodKeepsTheLeasesAndTheRate(double wait) {
        Outcome few = flood(20, wait);
        Outcome many = flood(500, wait);

        assertThat(many.lost).isZero();
        assertThat(many.grants).isGreaterThan(Math.max(300, few.grants * 9 / 10));
        assertThat(many.errors)
                .filteredOn(error -> !error.getMessage().contains("overloaded"))
                .hasSizeLessThan(many.errors.size() / 50);
        assertThat(many.shortestGrant)
                .as("the wait for a place does not count against a lease")
                .isGreaterThan(Duration.ofSeconds(10));
        assertThat(many.queued).isGreaterThan(300);
        assertThat(many.queuedAfterwards).isZero();
    }

    @Test
    void theControlThatDeclaresNoLimitCollapses() {
        scenario.declaresConnections = false;

        assertThat(flood(500, 10).grants).isLessThan(100);
    }
}
