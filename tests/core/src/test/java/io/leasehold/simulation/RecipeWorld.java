package io.leasehold.simulation;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.simulation.Scenario.Notifies;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A seeded world whose processes use one recipe. They crash, are paused and cut off, and messages get lost, while an operator forgets keys as early as it
 * may and raises the lowest term. A server with a grace period also loses writes. Then the faults end, and everybody must get on.
 */
final class RecipeWorld {

    final World world;
    final RecipeCode code;
    final LeaseSpec spec;
    final List<Participant> participants = new ArrayList<>();
    final Failovers failovers;

    /** The recipes of a release, which some of the processes run. */
    Optional<RecipeCode> released = Optional.empty();

    double pausesBetweenCalls;
    boolean hasOldReads;
    boolean isCalm = true;
    private int started;
    private int pauses;

    /** What the processes do with a recipe, and what must be true of it. */
    interface Use {
        /** The life of a process. It may block. */
        void run(Participant process) throws InterruptedException;

        /** Called when the faults have ended, and may block. */
        void requireRecovery();
    }

    RecipeWorld(Scenario scenario, Chance chance, RecipeCode code) {
        this(scenario, chance, code, Builds.TODAY);
    }

    RecipeWorld(Scenario scenario, Chance chance, RecipeCode code, ClientCode client) {
        this.world = new World(scenario, chance, List.of(client));
        this.code = code;
        this.failovers = new Failovers(this);
        world.progress.disturb(Scenario.FOREVER); // its bounds are those of a single key
        this.spec = LeaseSpec.of("name").ttl(VirtualTime.seconds(scenario.ttl));
    }

    static RecipeWorld of(long seed, RecipeCode code) {
        Chance chance = new Chance(seed);
        return new RecipeWorld(scenarioOf(seed, chance), chance, code);
    }

    /** A world whose server loses writes. It has more than four processes, and their work outlasts a heartbeat. */
    static RecipeWorld withFailovers(long seed, RecipeCode code) {
        Chance chance = new Chance(seed);
        Scenario scenario = scenarioOf(seed, chance);
        scenario.notifies = chance.among(List.of(Notifies.NOBODY, Notifies.EVERYBODY, Notifies.MAILBOX));
        scenario.hasAges = true;
        scenario.canCreate = true;
        scenario.createsInSteps = false;
        scenario.addShortcuts();
        scenario.hasGracePeriod = true;
        scenario.groupsRequests = seed % 2 == 0;
        scenario.clients = (int) chance.among(6, 10);
        scenario.work = scenario.ttl * chance.among(0.3, 0.7, 2);
        return new RecipeWorld(scenario, chance, code);
    }

    private static Scenario scenarioOf(long seed, Chance chance) {
        Scenario scenario = new Scenario();
        scenario.notifies = chance.among(List.of(Notifies.values()));
        scenario.hasAges = chance.of(0.5);
        scenario.canCreate = chance.of(0.6);
        scenario.createsInSteps = !scenario.hasAges;
        scenario.addShortcuts();
        scenario.refusalsShowRecord = scenario.notifies != Notifies.MAILBOX_WITH_HINTS && chance.of(0.5);
        scenario.clients = (int) chance.among(3, 6, 10);
        scenario.ttl = 6;
        scenario.roundTrip = chance.among(0.002, 0.01, 0.02);
        scenario.work = chance.among(0.2, 1, 4);
        scenario.shareFrom = (int) chance.among(8, 1);
        scenario.clockOffset = chance.among(0, 0, 7_200);
        scenario.clockDrift = chance.among(0, 0.08);
        scenario.hasRunningClocks = seed % 3 == 0;
        scenario.groupsRequests = scenario.hasAges && seed % 2 == 0;
        return scenario;
    }

    /** The build of a process that starts. */
    RecipeCode anyCode() {
        return released.filter(any -> world.chance.of(0.5)).orElse(code);
    }

    /** The specs name no term, and follow the lowest one. Some processes say that the name is short-lived. */
    LeaseSpec spec() {
        return world.chance.of(0.3) ? spec.shortLived() : spec;
    }

    /** A process that does nothing by itself. */
    Participant start() {
        Scenario scenario = world.scenario;
        // a call of the previous release's recipes that stays would block its thread outside of virtual time
        Machine machine = Machine.of(
                scenario.hasRunningClocks && released.isEmpty(),
                world.time,
                "process-" + ++started,
                scenario.roundTrip,
                1 + scenario.clockDrift * world.chance.among(-1, 1),
                scenario.clockOffset * world.chance.among(-1, 0, 1));
        Participant process = new Participant(this, new Node(world, machine, builder -> builder));
        participants.add(process);
        return process;
    }

    Participant start(Use use) {
        Participant process = start();
        process.node.machine.task(world.chance.between(0, 0.2), () -> {
            try {
                use.run(process);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        return process;
    }

    void crash(Participant process) {
        participants.remove(process);
        process.node.crash();
        world.count("crashes");
    }

    World play(Use use) {
        return world.play(() -> {
            for (int i = 0; i < world.scenario.clients; i++) {
                start(use);
            }
            Node operator = world.node("operator");
            isCalm = false;
            pausesBetweenCalls = world.chance.among(0.002, 0.03);
            for (int fault = 0; fault < 16 && world.failures.isEmpty(); fault++) {
                world.time.pass(world.scenario.ttl * world.chance.between(0.1, 0.8));
                strike(use, operator.client.admin());
            }
            pausesBetweenCalls = 0;
            world.time.pass(world.scenario.ttl * (Network.LONGEST_DELAY + 2));
            isCalm = true;
            if (world.failures.isEmpty()) {
                use.requireRecovery();
            }
        });
    }

    /** Of every other pause, only a step of the wall clock tells. */
    private void pause(Machine machine, double seconds) {
        if (++pauses % 2 == 0 && machine.isAwake() && released.isEmpty()) {
            world.count("stops that only the wall clock shows");
            machine.stop(seconds);
        } else {
            machine.pause(seconds);
        }
    }

    private void strike(Use use, LeaseAdmin admin) {
        Participant victim = world.chance.among(participants);
        double ttl = world.scenario.ttl;
        try {
            if (world.scenario.hasGracePeriod && world.chance.of(0.4)) {
                failovers.strike();
                repeatTerm(admin);
                return;
            }
            switch ((int) world.chance.between(0, 10)) {
                case 0, 1 -> {
                    crash(victim);
                    if (participants.size() < 3 || world.chance.of(0.7)) {
                        start(use);
                    }
                }
                case 2 -> pause(victim.node.machine, ttl * world.chance.between(0.3, 2));
                case 3 -> victim.node.machine.cut(ttl * world.chance.between(0.3, 2));
                case 4 -> {
                    world.network.steer(world.network::stormy);
                    world.time.pass(ttl);
                    world.network.steer(world.network::calm);
                }
                case 5 -> {
                    world.raiseTerm();
                    admin.raiseLowestTerm(world.term(), Duration.ofMinutes(1), unreadable -> {});
                    world.count("raised terms");
                    world.time.pass(2 * ttl); // until the holders of the former term have noticed
                }
                default -> admin.forget("", Duration.ZERO, Duration.ofMinutes(1));
            }
        } catch (LeaseException | InterruptedException e) {
            world.fail(Check.ERROR, "the operator failed: %s", e);
        }
    }

    /** The server may have lost it. */
    private void repeatTerm(LeaseAdmin admin) throws InterruptedException {
        if (world.term() > 1) {
            admin.raiseLowestTerm(world.term(), Duration.ofMinutes(1), unreadable -> {});
        }
    }

    /** Fails unless the condition comes true within so many seconds. */
    void require(String what, double seconds, BooleanSupplier condition) {
        double end = world.time.now() + seconds;
        while (!condition.getAsBoolean() && world.time.now() < end && world.failures.isEmpty()) {
            world.time.pass(0.1);
        }
        if (!condition.getAsBoolean()) {
            world.fail(Check.RECOVERY, "not within %.1f s: %s", seconds, what);
        }
    }
}
