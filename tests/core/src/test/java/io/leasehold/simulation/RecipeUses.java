package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.simulation.RecipeWorld.Use;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Processes that take turns with a recipe, and the checks of each turn. */
final class RecipeUses {

    private RecipeUses() {}

    /** One turn of one process. */
    private interface Turn {
        void take(Duration timeout) throws InterruptedException;
    }

    private abstract static class Turns implements Use {
        final RecipeWorld recipes;
        final World world;

        /** The leases whose work has not ended, with what they are for. */
        final Map<Lease, String> holds = new LinkedHashMap<>();

        Turns(RecipeWorld recipes) {
            this.recipes = recipes;
            this.world = recipes.world;
        }

        abstract Turn open(Participant process);

        @Override
        public void run(Participant process) throws InterruptedException {
            Turn turn = open(process);
            while (true) {
                boolean wasCalm = recipes.isCalm;
                double timeout = wasCalm ? Scenario.FOREVER : world.chance.among(0, 1, 20, Scenario.FOREVER);
                try {
                    turn.take(VirtualTime.seconds(timeout));
                    process.turns++;
                    world.count("turns");
                } catch (LeaseException e) {
                    world.count("refusals");
                }
                process.pass(world.scenario.work * world.chance.among(0.02, 0.3, 1));
            }
        }

        Stream<String> held() {
            return holds.entrySet().stream()
                    .filter(hold -> hold.getKey().isHeld())
                    .map(Map.Entry::getValue);
        }

        /** Now and then many more seats, of which the last one is kept. So the seats grow and shrink while somebody sits at the back. */
        List<Lease> burst(Lease first, RecipeCode.Acquire more) throws InterruptedException {
            if (recipes.isCalm || !world.chance.of(0.05 * world.scenario.work)) {
                return List.of(first);
            }
            world.count("bursts");
            List<Lease> all = new ArrayList<>(List.of(first));
            try {
                for (double size = world.chance.among(5, 9, 17); all.size() < size; ) {
                    all.add(more.acquire(Duration.ZERO));
                }
            } catch (LeaseException e) {
                world.count("refusals");
            }
            Lease last = all.remove(all.size() - 1);
            all.forEach(Lease::releaseAsync);
            return List.of(last);
        }

        void work(Participant process, List<Lease> leases, String purpose, Runnable check) {
            leases.forEach(lease -> holds.put(lease, purpose.isEmpty() ? lease.key() : purpose));
            check.run();
            process.pass(world.chance.about(world.scenario.work));
            leases.forEach(holds::remove);
            leases.forEach(Lease::close);
        }

        /** Nobody starves and nothing is deadlocked: each process has three turns in about the time of three turns of all. */
        @Override
        public void requireRecovery() {
            Scenario scenario = world.scenario;
            recipes.participants.forEach(process -> process.turns = 0);
            double turn = 2 * scenario.work + 40 * scenario.roundTrip + scenario.ttl / 4;
            recipes.require(
                    "each process has had three turns",
                    3 * scenario.ttl + 8 * scenario.clients * turn,
                    () -> recipes.participants.stream().allMatch(process -> process.turns >= 3));
        }
    }

    static Use readWrite(RecipeWorld recipes) {
        return new Turns(recipes) {
            @Override
            Turn open(Participant process) {
                RecipeCode.ReadWrite leases = recipes.anyCode().readWrite(process.client, recipes.spec());
                return timeout -> {
                    boolean writes = world.chance.of(0.15);
                    Lease lease = (writes ? leases.write() : leases.read()).acquire(timeout);
                    List<Lease> burst = writes ? List.of(lease) : burst(lease, leases.read());
                    work(process, burst, writes ? "writer" : "reader", () -> {
                        List<String> all = held().toList();
                        if (all.size() > 1 && all.contains("writer")) {
                            world.fail(Check.TWO_HOLDERS, "%s hold at one time", all);
                        }
                    });
                };
            }
        };
    }

    /** In half of the worlds, some processes are changing to another number. */
    static Use permits(RecipeWorld recipes) {
        Chance chance = recipes.world.chance;
        int former = (int) chance.among(1, 2, 3, 4);
        int next = chance.of(0.5) ? former : (int) chance.among(1, 2, 5, 9);
        int most = Math.max(former, next);
        return new Turns(recipes) {
            @Override
            Turn open(Participant process) {
                RecipeCode.Acquire permits = chance.of(0.5)
                        ? recipes.anyCode().permits(process.client, recipes.spec(), former)
                        : recipes.code.changingPermits(process.client, recipes.spec(), next, former);
                return timeout -> work(process, List.of(permits.acquire(timeout)), "", () -> {
                    if (held().count() > most) {
                        world.fail(Check.TWO_HOLDERS, "%s of %d permits are held", held().toList(), most);
                    }
                });
            }
        };
    }

    static Use sets(RecipeWorld recipes) {
        return new Turns(recipes) {
            @Override
            Turn open(Participant process) {
                return timeout -> {
                    List<String> keys = new ArrayList<>(List.of("a", "b", "c", "d"));
                    List<LeaseSpec> specs = Stream.generate(
                                    () -> keys.remove((int) world.chance.between(0, keys.size())))
                            .limit((int) world.chance.among(1, 2, 3))
                            .map(key ->
                                    LeaseSpec.of(key).ttl(recipes.spec.ttl()).latestTerm())
                            .toList();
                    List<Lease> leases;
                    try {
                        leases = recipes.code.set(process.client, specs, timeout);
                    } catch (LeaseException e) {
                        if (!process.client.held().isEmpty()) {
                            world.fail(Check.LEFTOVERS, "a set that failed has kept %s", process.client.held());
                        }
                        throw e;
                    }
                    if (leases.size() != specs.size() || !leases.stream().allMatch(Lease::isHeld)) {
                        world.fail(Check.LOSS, "a set of %d keys was granted as %s", specs.size(), leases);
                    }
                    work(process, leases, "", () -> {
                        if (held().distinct().count() < held().count()) {
                            world.fail(Check.TWO_HOLDERS, "%s are held", held().toList());
                        }
                    });
                };
            }
        };
    }

    /** Each member lists the group. It must find whoever was a member all the time, and in the end nobody who is dead. */
    static Use group(RecipeWorld recipes) {
        return new Turns(recipes) {
            private List<LeaseRecord> lastListed = List.of();

            @Override
            Turn open(Participant process) {
                RecipeCode.Group group = recipes.anyCode().group(process.client, recipes.spec());
                return timeout -> {
                    RecipeCode.Acquire join = any -> group.join(Map.of("name", process.node.machine.name));
                    work(process, burst(join.acquire(timeout), join), process.node.machine.name, () -> list(group));
                };
            }

            private void list(RecipeCode.Group group) {
                Map<Lease, String> before = new LinkedHashMap<>(holds);
                try {
                    lastListed = group.members();
                } catch (LeaseException | InterruptedException e) {
                    return;
                }
                Map<LeaseId, String> found = new LinkedHashMap<>();
                lastListed.forEach(member -> found.put(
                        member.leaseId().orElseThrow(), member.attributes().get("name")));
                before.forEach((member, name) -> {
                    if (member.isHeld() && !name.equals(found.get(member.fence().leaseId()))) {
                        world.fail(Check.UNNOTICED, "%s of %s is no member", member, name);
                    }
                });
            }

            @Override
            public void requireRecovery() {
                super.requireRecovery();
                List<String> living = recipes.participants.stream()
                        .map(process -> process.node.machine.name)
                        .toList();
                recipes.require(
                        "no dead process is a member",
                        2 * world.scenario.ttl + 6 * world.scenario.work,
                        () -> lastListed.stream()
                                .allMatch(member ->
                                        living.contains(member.attributes().get("name"))));
            }
        };
    }
}
