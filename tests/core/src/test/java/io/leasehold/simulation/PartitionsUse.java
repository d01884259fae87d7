package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Workers that share partitions. Nobody may start on a partition while another one works on it and has not lost its lease. */
final class PartitionsUse implements RecipeWorld.Use {

    private final RecipeWorld recipes;
    private final World world;
    private final int count;
    private final List<List<Work>> partitions;
    private final Map<Participant, Runnable> closers = new HashMap<>();

    /** How long {@code onRevoked} takes. */
    double finishing = 0.05;

    int assignments;

    private record Work(Participant worker, Lease lease) {}

    PartitionsUse(RecipeWorld recipes, int count) {
        this.recipes = recipes;
        this.world = recipes.world;
        this.count = count;
        this.partitions = IntStream.range(0, count)
                .<List<Work>>mapToObj(any -> new ArrayList<>())
                .toList();
    }

    @Override
    public void run(Participant worker) throws InterruptedException {
        closers.put(
                worker,
                recipes.code.partitions(
                        worker.client,
                        recipes.spec(),
                        count,
                        (partition, lease) -> assigned(partitions.get(partition), new Work(worker, lease)),
                        (partition, lease) -> {
                            worker.pass(finishing);
                            if (!partitions.get(partition).remove(new Work(worker, lease))) {
                                world.fail(Check.ERROR, "%s was revoked without an assignment", lease);
                            }
                        }));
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
