package io.leasehold.simulation;

import io.leasehold.HolderId;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** What befalls a world while its applications keep asking for the key. */
enum Fault {
    CRASH_HOLDER,
    CRASH_ANY,
    CRASH_ALL,
    REDEPLOY,
    PAUSE_HOLDER,
    PAUSE_ANY,
    SUSPEND_HOLDER,
    CUT_HOLDER,
    STEP_WALL_CLOCK,
    HAND_OVER,
    REVOKE,
    RAISE_TERM,
    RESTART,
    FAILOVER,
    DELETE_SESSIONS,
    /** Messages are lost, late and doubled, while the other faults follow each other. */
    STORM;

    void strike(World world) {
        Chance chance = world.chance;
        Application any = chance.among(world.applications);
        Application holder = world.progress.holder().orElse(any);
        double ttl = world.scenario.ttl;
        double aboutOneWindow = ttl * chance.between(0.6, 1.3);
        world.count("faults: " + name().toLowerCase(Locale.ROOT).replace('_', ' '));
        world.trace(() -> this + " " + holder.node.machine.name + " or " + any.node.machine.name);
        switch (this) {
            case CRASH_HOLDER -> holder.crash();
            case CRASH_ANY -> any.crash();
            case CRASH_ALL -> world.applications.forEach(Application::crash);
            case REDEPLOY -> (chance.of(0.5) ? holder : any).redeploy();
            case PAUSE_HOLDER -> holder.node.machine.pause(aboutOneWindow);
            case PAUSE_ANY -> any.node.machine.pause(aboutOneWindow);
            case SUSPEND_HOLDER -> {
                // a suspend below a twentieth of the ttl goes unnoticed, and takes that much of the margin
                boolean mayBeShort = world.scenario.clockDrift <= 0.08 && chance.of(0.5);
                suspend(world, holder.node.machine, mayBeShort ? ttl * chance.between(0.01, 0.1) : aboutOneWindow);
            }
            case CUT_HOLDER -> holder.node.machine.cut(aboutOneWindow);
            case STEP_WALL_CLOCK -> stepClocks(world, holder, chance.between(-3_600, 3_600));
            case HAND_OVER -> world.nameSuccessor(chance.of(0.5) ? any.holder() : HolderId.of("absent"));
            case REVOKE -> world.operator.revoke(chance.of(0.5) ? Optional.of(any.holder()) : Optional.empty());
            case RAISE_TERM -> world.operator.raiseTerm();
            case RESTART -> restart(world, 0);
            case FAILOVER ->
                restart(
                        world,
                        world.scenario.hasEpochs && !world.server.isClockBehind() ? ttl * chance.among(0.01, 0.3) : 0);
            case DELETE_SESSIONS -> world.server.sessions().forEach(world.server::deleteByHand);
            case STORM -> storm(world);
        }
    }

    /** A step back would hide a stop from every clock of the machine, so the two never meet in one window. */
    private static void suspend(World world, Machine machine, double seconds) {
        if (world.scenario.hasVirtualMachines && machine.isAwake() && !isRecent(world, machine.steppedBackAt())) {
            world.count("stops that only the wall clock shows");
            machine.stop(seconds);
        } else {
            machine.suspend(seconds);
        }
    }

    private static boolean isRecent(World world, double time) {
        return time > world.time.now() - 3 * world.scenario.expiry();
    }

    /** Where grants rest on the server's clock, that steps too, by up to two ttl. It steps alone if all clients have the right time. */
    private static void stepClocks(World world, Application holder, double seconds) {
        Scenario scenario = world.scenario;
        double step = Math.max(seconds / 1_800 * scenario.ttl, -world.server.secondsSinceLostToken());
        if (scenario.grantsIfIdle && scenario.clockOffset == 0 && scenario.clockDrift == 0 && world.code.size() == 1) {
            world.count("steps of the server's clock alone");
            world.server.stepClockAlone(step);
        } else {
            Machine machine = holder.node.machine;
            if (world.scenario.hasVirtualMachines && (seconds > -1_800 || isRecent(world, machine.stoppedUntil()))) {
                world.safety.stepForward(machine, Math.abs(seconds) / 3_600 * scenario.ttl);
            } else {
                machine.stepWallClock(seconds);
            }
            if (!scenario.grantsIfIdle) {
                return;
            }
            world.count("steps of the server's clock");
            world.server.stepClock(step);
        }
        world.progress.disturb(3 * scenario.expiry()); // ages are too short, so newcomers wait for a whole ttl
    }

    private static void restart(World world, double lost) {
        restart(world, world.scenario.ttl * world.chance.among(0.01, 0.2, 1), lost);
    }

    /** The server is down for so many seconds, and comes back without the writes of the last {@code lost} ones. */
    static void restart(World world, double down, double lost) {
        // the SQL store gives no token ahead of the clock
        boolean keepsEpoch = lost > 0 && world.server.leadOfTokens() < down && world.chance.of(0.5);
        world.server.tellsBegin = down != world.scenario.ttl * 0.2;
        (keepsEpoch ? world.server.recover(down, lost) : world.server.restart(down, lost))
                .forEach(world.safety::lostWrites);
        if (keepsEpoch) {
            world.count("crashes that keep the epoch");
        }
        world.progress.disturb(down + world.scenario.ttl / 4 + 3); // requests time out, and clients pause after that
        if (world.scenario.hasGracePeriod && world.server.mayHaveLost()) {
            world.count("grace periods");
            world.progress.disturb(down + world.scenario.ttl / 4 + 3 + 1.3 * world.scenario.expiry());
        }
        if (lost > 0) {
            world.progress.wentBack();
            world.operator.repeatTerm();
        }
    }

    private static void storm(World world) {
        double ttl = world.scenario.ttl;
        double end = world.time.now() + 10 * ttl;
        double aftermath = (Network.LONGEST_DELAY + 0.25) * ttl + 3;
        world.progress.disturb(10 * ttl + aftermath);
        world.isStormy = true;
        world.network.steer(world.network::stormy);
        List<Fault> others = List.copyOf(EnumSet.complementOf(EnumSet.of(STORM, CRASH_ALL)));
        while (world.time.now() < end) {
            // where grants rest on the server's clock, a step of a client's may not meet one of the server's
            if (world.scenario.hasVirtualMachines && !world.scenario.grantsIfIdle) {
                world.progress.holder().ifPresent(holder -> world.safety.stepForward(holder.node.machine, ttl / 8));
            }
            world.chance.among(others).strike(world);
            world.time.pass(Math.min(end - world.time.now(), ttl * world.chance.between(0.1, 0.8)));
        }
        world.isStormy = false;
        world.network.steer(world.network::calm);
        world.run(aftermath, 100);
        world.operator.finishRaise();
    }
}
