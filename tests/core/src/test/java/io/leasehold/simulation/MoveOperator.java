package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/** Follows the runbook of a move, with slips. Meanwhile instances and commands are killed, and stores and links fail. */
final class MoveOperator {

    private static final int INSTANCES = 3;
    private static final int MOST_TRIES = 60;

    private final MoveWorld moves;
    private final Chance chance;
    private final List<ClientCode> builds;
    private final List<MoveApplication> fleet = new ArrayList<>();
    private final List<MoveApplication> strays = new ArrayList<>();
    private boolean hasFaults;

    private interface Command {
        StoreMove.Status run(StoreMove move) throws InterruptedException;
    }

    /** Each instance runs one of the builds. */
    MoveOperator(MoveWorld moves, List<ClientCode> builds) {
        this.moves = moves;
        this.chance = moves.chance;
        this.builds = builds;
    }

    void moveWithSlips() {
        deploy(moves.first);
        hasFaults = chance.of(0.7);
        moves.process().start(this::disturb);
        if (move(moves.first, moves.second) && happens("moves back", 0.4)) {
            move(moves.second, moves.first);
        }
        hasFaults = false;
        moves.time.pass(4 * MoveWorld.TTL);
        Map<String, Long> before = Map.copyOf(moves.first.counts);
        for (String resource : MoveApplication.RESOURCES) {
            String grants = "grants of " + resource;
            for (int second = 0; moves.first.counted(grants) == before.getOrDefault(grants, 0L); second++) {
                assertThat(second).as("seconds without %s", grants).isLessThan(40);
                moves.time.pass(1);
            }
        }
    }

    /** Returns whether the old store still exists. */
    private boolean move(World from, World to) {
        if (happens("swapped beginnings", 0.5)) {
            assertThat(answer(to, from, StoreMove::begin)).isNotEqualTo(Optional.of(Phase.BOTH_STORES));
        }
        reach(Phase.BOTH_STORES, from, to, StoreMove::begin);
        deploy(from, to);
        if (happens("second moves", 0.5)) {
            assertThat(answer(from, moves.third, StoreMove::begin)).isEmpty();
        }
        if (happens("aborts", 0.5)) {
            reach(Phase.OLD_STORE, from, to, StoreMove::abort);
            if (chance.of(0.5)) {
                deploy(from);
            }
            reach(Phase.BOTH_STORES, from, to, StoreMove::begin);
            deploy(from, to);
        }
        boolean isGone = happens("old stores gone", 0.15);
        if (isGone) {
            from.network.steer(message -> new double[0]);
            reach(Phase.NEW_STORE, from, to, move -> move.switchWithoutOldStore(VirtualTime.seconds(MoveWorld.TTL)));
        } else {
            switchOver(from, to);
        }
        stray(moves.third, to);
        deploy(to);
        stopStrays();
        return !isGone;
    }

    private void switchOver(World from, World to) {
        if (happens("aborts that race with the switch", 0.3)) {
            MoveProcess other = moves.process();
            other.start(() -> {
                other.pass(chance.between(0, 0.04));
                answer(from, to, StoreMove::abort);
                other.crash();
            });
            answer(from, to, StoreMove::switchOver);
            while (!other.machine.isOff()) {
                moves.time.pass(1);
            }
            reach(phase -> phase != Phase.OLD_STORE, from, to, StoreMove::begin);
        }
        stray(to);
        stray(to, from);
        AtomicBoolean isOverlooked = new AtomicBoolean();
        reach(
                Phase.NEW_STORE,
                from,
                to,
                move -> move.onProgress(line -> {
                            if (line.startsWith("telling") && !isOverlooked.getAndSet(true)) {
                                stray(from);
                            }
                        })
                        .switchOver());
        assertThat(answer(from, to, StoreMove::abort)).isEmpty();
    }

    private void stray(World... stores) {
        if (happens("instances with wrong stores", 0.5)) {
            strays.add(new MoveApplication(moves, Builds.TODAY, List.of(stores), true));
        }
    }

    private void stopStrays() {
        strays.forEach(MoveApplication::stop);
        strays.clear();
    }

    private boolean happens(String what, double probability) {
        boolean happens = chance.of(probability);
        if (happens) {
            moves.first.count(what);
        }
        return happens;
    }

    void deploy(World... stores) {
        for (int i = 0; i < INSTANCES; i++) {
            fleet.add(instance(List.of(stores)));
            moves.time.pass(chance.between(1, 5));
            if (fleet.size() > INSTANCES) {
                fleet.remove(0).stop();
            }
        }
    }

    private MoveApplication instance(List<World> stores) {
        return new MoveApplication(moves, chance.among(builds), stores, false);
    }

    private void reach(Phase wanted, World from, World to, Command command) {
        reach(wanted::equals, from, to, command);
    }

    private void reach(Predicate<Phase> isWanted, World from, World to, Command command) {
        for (int tries = 0; !isWanted.test(answer(from, to, command).orElseThrow()); tries++) {
            assertThat(tries).as("tries to reach a phase").isLessThan(MOST_TRIES);
            if (tries == MOST_TRIES / 2) {
                stopStrays(); // a switch rightly does not begin while one of them holds a key
            }
            moves.time.pass(2);
        }
    }

    /** Repeats the command, each time in a new process, until it is neither killed nor meets an outage. Empty if it refuses. */
    private Optional<Phase> answer(World from, World to, Command command) {
        CompletableFuture<Optional<Phase>> answer = new CompletableFuture<>();
        for (int tries = 0; !answer.isDone(); tries++) {
            assertThat(tries).as("tries of a command").isLessThan(MOST_TRIES);
            MoveProcess process = moves.process();
            process.start(() -> {
                try {
                    answer.complete(Optional.of(command.run(StoreMove.between(process.open(from), process.open(to)))
                            .phase()));
                } catch (IllegalArgumentException e) {
                    answer.complete(Optional.empty());
                } catch (LeaseUnavailableException | LeaseOutcomeUnknownException | LeaseLostException e) {
                    moves.first.count("commands that failed");
                } finally {
                    process.crash();
                }
            });
            if (hasFaults && happens("commands killed", 0.4)) {
                moves.time.after(chance.among(0, 0, 3) + chance.between(0, 0.1), process::crash);
            }
            while (!process.machine.isOff()) {
                moves.time.pass(1);
            }
        }
        return answer.join();
    }

    private void disturb() {
        while (hasFaults) {
            MoveApplication victim = chance.among(fleet);
            World store = chance.among(victim.stores);
            double length = MoveWorld.TTL * chance.between(0.2, 2);
            switch ((int) chance.between(0, 6)) {
                case 0, 1 -> {
                    victim.process.crash();
                    fleet.set(fleet.indexOf(victim), instance(victim.stores));
                }
                case 2 -> victim.process.machine.pause(length);
                case 3 -> moves.cut(victim.process, store, length);
                case 4 -> store.server.restart(length / 2, 0);
                default -> moves.stormUntil = moves.time.now() + length / 2;
            }
            moves.time.pass(chance.between(2, 16));
        }
    }
}
