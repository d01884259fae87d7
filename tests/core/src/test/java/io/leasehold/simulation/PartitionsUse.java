package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/** Workers that share partitions. Nobody may start on a partition while another one works on it and has not lost its lease. */
final class PartitionsUse implements RecipeWorld.Use {

    private final RecipeWorld recipes;
    private final World world;
    private final int count;
    private final List<List<Work>> partitions;
    private final Map<Participant, Runnable> closers = new HashMap<>();

    private final Set<Work> untold = new HashSet<>();

    /** How long {@code onRevoked} takes for each partition. */
    IntToDoubleFunction finishing = partition -> 0.05;

    Function<Participant, LeaseSpec> specs;

    /** The workers whose {@code onAssigned} throws. */
    final Set<Participant> failing = new HashSet<>();

    final Map<Participant, Integer> revocations = new HashMap<>();

    int assignments;

    private record Work(Participant worker, Lease lease) {}

    PartitionsUse(RecipeWorld recipes, int count) {
        this.recipes = recipes;
        this.world = recipes.world;
        this.count = count;
        this.specs = worker -> recipes.spec();
        this.partitions = IntStream.range(0, count)
                .<List<Work>>mapToObj(any -> new ArrayList<>())
                .toList();
    }

    @Override
    public void run(Participant worker) throws InterruptedException {
        RecipeCode code = recipes.anyCode();
        BiConsumer<Integer, Lease> onAssigned = (partition, lease) -> {
            assigned(partitions.get(partition), new Work(worker, lease));
            if (code.equals(recipes.code)) {
                requireLossIsTold(new Work(worker, lease));
            }
            if (failing.contains(worker)) {
                throw new IllegalStateException("this worker fails on purpose");
            }
        };
        BiConsumer<Integer, Lease> onRevoked = (partition, lease) -> revoked(partition, new Work(worker, lease));
        closers.put(worker, code.partitions(worker.client, specs.apply(worker), count, onAssigned, onRevoked));
    }

    /** A successor can start a margin after the end of the lease. Only a pause of the whole process excuses a later call. */
    private void requireLossIsTold(Work work) {
        Machine machine = work.worker.node.machine;
        untold.add(work);
        CompletionStage<Void> unused = work.lease.ended().thenRun(() -> {
            double ended = world.time.now();
            world.time.after(world.scenario.ttl * LeaseSpec.DEFAULT_MARGIN / 2, () -> {
                if (untold.contains(work) && !machine.isOff() && machine.pausedUntil() < ended) {
                    world.fail(Check.UNNOTICED, "the listener has not heard of the end of %s", work.lease);
                }
            });
        });
    }

    private void revoked(int partition, Work work) {
        untold.remove(work);
        revocations.merge(work.worker, 1, Integer::sum);
        boolean isSlow = !recipes.isCalm && world.chance.of(0.1);
        if (isSlow) {
            world.count("slow listeners");
        }
        work.worker.pass(
                isSlow ? world.scenario.ttl * world.chance.between(0.2, 2) : finishing.applyAsDouble(partition));
        if (!partitions.get(partition).remove(work)) {
            world.fail(Check.ERROR, "%s was revoked without an assignment", work.lease);
        }
    }

    /** How many partitions are at work on that worker. */
    long ownedBy(Participant worker) {
        return partitions.stream()
                .flatMap(List::stream)
                .filter(work -> work.worker.equals(worker) && work.lease.isHeld())
                .count();
    }

    private void assigned(List<Work> atWork, Work next) {
        assignments++;
        world.count("assignments");
        for (Work other : atWork) {
            if (!other.worker.node.isGone() && other.lease.state() != LeaseState.LOST) {
                world.fail(Check.TWO_HOLDERS, "%s begins while %s is at work", next.lease, other.lease);
            }
        }
        atWork.add(next);
    }

    void close(Participant worker) {
        recipes.participants.remove(worker);
        worker.node.machine.task(0, closers.get(worker));
    }

    /** Whether each partition has a living owner, and their shares differ by one at most. */
    boolean isBalanced() {
        Map<Participant, Integer> shares = new HashMap<>();
        recipes.participants.forEach(worker -> shares.put(worker, 0));
        partitions.stream()
                .flatMap(List::stream)
                .filter(work -> !work.worker.node.isGone() && work.lease.isHeld())
                .forEach(work -> shares.computeIfPresent(work.worker, (same, share) -> share + 1));
        IntSummaryStatistics all =
                shares.values().stream().mapToInt(Integer::intValue).summaryStatistics();
        return all.getSum() == count && all.getMax() - all.getMin() <= 1;
    }

    @Override
    public void requireRecovery() {
        recipes.require("the partitions are spread evenly", 3 * world.scenario.ttl, this::isBalanced);
        world.time.pass(world.scenario.ttl);
        int before = assignments;
        world.time.pass(2 * world.scenario.ttl);
        if (assignments > before || !isBalanced()) {
            world.fail(Check.LOSS, "%d partitions have moved without a reason", assignments - before);
        }
    }
}
