package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.testing.ScriptedProvider;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the manual's examples of jobs, leaders, partitions and groups. The private methods stand for the reader's own code. */
@NullMarked
@Timeout(120)
class RecipeExamplesTest {

    private final ScriptedProvider store = new ScriptedProvider(LeaseClock.system());
    private final LeaseClient leases = LeaseClient.builder().provider(store).open();
    private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

    @AfterEach
    void closeTheClient() {
        leases.close();
    }

    final ScheduledJob report = ScheduledJob.of(leases, LeaseSpec.of("hourly-report"));

    void onSchedule(Instant scheduledTime) throws InterruptedException {
        Optional<Lease> run = report.tryAcquire(scheduledTime);
        if (run.isPresent()) {
            try (Lease lease = run.get()) {
                writeReport(lease.fence());
            }
        }
    }

    private void writeReport(Fence fence) {
        done.add(fence.key());
    }

    @Test
    void aScheduledRunHappensOnce() throws InterruptedException {
        Instant scheduledTime = Instant.now();
        onSchedule(scheduledTime);
        onSchedule(scheduledTime);
        assertThat(done).containsExactly("hourly-report");
    }

    LeaderElection consumeOnTheLeader() {
        LeaseSpec spec = LeaseSpec.of("consumer");
        return LeaderElection.start(leases, spec, lease -> startConsumer(), lease -> stopConsumer());
    }

    private void startConsumer() {
        done.add("started");
    }

    private void stopConsumer() {
        done.add("stopped");
    }

    @Test
    void theConsumerRunsUntilTheElectionIsClosed() throws InterruptedException {
        try (LeaderElection election = consumeOnTheLeader()) {
            assertThat(done.take()).isEqualTo("started");
            assertThat(election.isLeader()).isTrue();
        }
        assertThat(done).containsExactly("stopped");
    }

    Partitions startWorker() throws InterruptedException {
        int count = 16;
        return Partitions.start(leases, LeaseSpec.of("outbox"), count, (partition, lease) -> {
            while (!Thread.currentThread().isInterrupted()) {
                relayNextBatch(partition, lease.fence());
            }
        });
    }

    private void relayNextBatch(int partition, Fence fence) throws InterruptedException {
        done.add(partition + " under " + fence.key());
        new CountDownLatch(1).await(); // no further message comes
    }

    @Test
    void aWorkerRelaysUntilItIsClosed() throws InterruptedException {
        Partitions worker = startWorker();
        try (worker) {
            assertThat(done.take()).contains(" under outbox/~");
        }
        assertThat(worker.owned()).isEmpty();
    }

    final LeaseGroup nodes = LeaseGroup.of(leases, LeaseSpec.of("cache-nodes"));

    void register(String address) throws InterruptedException {
        while (!leases.isClosed()) {
            try (Lease member = nodes.join(Map.of("address", address))) {
                member.ended().toCompletableFuture().get(); // a long outage or pause ends the membership
            } catch (LeaseException | ExecutionException e) {
                System.err.println("cannot join yet: " + e.getMessage());
                Thread.sleep(1_000);
            }
        }
    }

    List<String> liveAddresses() throws InterruptedException {
        return nodes.members().stream()
                .map(member -> member.attributes().get("address"))
                .toList();
    }

    @Test
    void aMemberIsListedUntilItLeaves() throws InterruptedException {
        ExecutorService member = Executors.newSingleThreadExecutor();
        member.submit(() -> {
            register("cache-1:8080");
            return null;
        });
        await().forever().untilAsserted(() -> assertThat(liveAddresses()).containsExactly("cache-1:8080"));
        member.shutdownNow();
        await().forever().until(member::isTerminated);
        await().untilAsserted(() -> assertThat(liveAddresses()).isEmpty()); // an interrupted join is undone later
    }
}
