package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.recipe.internal.RepeatingTask;
import io.leasehold.recipe.internal.partitions.Assignments;
import io.leasehold.recipe.internal.partitions.Balancer;
import io.leasehold.recipe.internal.partitions.PartitionWork;
import io.leasehold.recipe.internal.partitions.Workers;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToDoubleBiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the healthy partitions that errors of other tasks move. The parts of four workers run in virtual time, with work that needs no thread. */
@Tag("integration")
class FailingTasksTest {

    private static final double NEVER = 1e6;

    private final RecipeBench bench = new RecipeBench();
    private final Random random = new Random(1);
    private final List<Assignments> workers = new ArrayList<>();
    private int errors;
    private int interrupted;

    /** After how many ttl the work of a worker and a partition fails. */
    private ToDoubleBiFunction<Integer, Integer> lifetime = (worker, partition) -> NEVER;

    @AfterEach
    void close() {
        bench.close();
    }

    private void start(int count) throws InterruptedException {
        for (int worker = 0; worker < 4; worker++) {
            LeaseClient client = bench.client("worker-" + worker);
            DerivedKeys keys = new DerivedKeys(SPEC, RecipeKey.Kind.PARTITIONS);
            Assignments assignments = new Assignments(client, SPEC, new Work(client, worker), () -> {});
            Workers seats = new Workers(client, keys, count);
            seats.update();
            Balancer balancer = new Balancer(client, keys, count, seats, assignments);
            new RepeatingTask(client, () -> Optional.of(assertDoesNotThrow(balancer::round)), () -> {})
                    .start(balancer.period());
            workers.add(assignments);
        }
    }

    private final class Work implements PartitionWork {
        private final Map<Integer, CompletableFuture<Void>> running = new HashMap<>();
        private final LeaseClient client;
        private final int worker;

        Work(LeaseClient client, int worker) {
            this.client = client;
            this.worker = worker;
        }

        @Override
        public void start(int partition, Lease lease, Consumer<Boolean> onEnd) {
            Runnable fail = () -> {
                errors++;
                running.remove(partition);
                onEnd.accept(true);
            };
            long millis = (long) (lifetime.applyAsDouble(worker, partition) * TTL.toMillis());
            running.put(partition, client.schedule(fail, Duration.ofMillis(millis)));
        }

        @Override
        public CompletableFuture<Void> stop(int partition, Lease lease) {
            if (running.containsKey(partition)) {
                running.remove(partition).cancel(false);
                interrupted++;
            }
            return CompletableFuture.completedFuture(null);
        }
    }

    private int interruptedIn(int ttls) {
        interrupted = 0;
        bench.clock.advance(TTL.multipliedBy(ttls));
        return interrupted;
    }

    private List<Integer> shares() {
        return workers.stream().map(worker -> worker.owned().size()).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 256})
    void rareErrorsMoveNoHealthyPartition(int count) throws Exception {
        lifetime = (worker, partition) -> 40 * random.nextExponential();
        start(count);
        assertThat(interruptedIn(120)).isZero();
        assertThat(errors).isGreaterThan(2 * count);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.01, 0.5, 2.1})
    void aWorkerThatNeverRecoversIsTriedLessAndLessOften(double ttlsToFailure) throws Exception {
        lifetime = (worker, partition) -> worker == 0 ? ttlsToFailure : NEVER;
        start(12);
        int early = interruptedIn(70);
        assertThat(interruptedIn(70)).isLessThan(early).isBetween(1, ttlsToFailure < 1 ? 3 : 9);

        lifetime = (worker, partition) -> NEVER;
        interruptedIn(36);
        assertThat(shares()).containsOnly(3);
    }

    @Test
    void aPartitionThatAlwaysFailsMovesNoOther() throws Exception {
        lifetime = (worker, partition) -> partition == 0 ? 0.01 : NEVER;
        start(32);
        assertThat(interruptedIn(100)).isZero();
        assertThat(shares()).allMatch(share -> share >= 7);
    }

    @Test
    void aLongOutageOfAllWorkersLeavesNoLongPause() throws Exception {
        lifetime = (worker, partition) -> 0.01;
        start(24);
        interruptedIn(60);
        lifetime = (worker, partition) -> NEVER;
        interruptedIn(3);
        assertThat(shares()).containsOnly(6);
    }
}
