package io.leasehold.simulation;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.SeatKeys;
import io.leasehold.internal.move.MoveRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Three stores in one virtual time. Each is a {@link World} that checks its own records. This class checks what applications see across them. */
final class MoveWorld {

    static final double TTL = 6;

    final VirtualTime time = new VirtualTime();
    final Chance chance;
    final World first;
    final World second;
    final World third;
    final Map<World, String> addresses = new HashMap<>();
    private final Map<Link, Double> cutUntil = new HashMap<>();
    private final List<Hold> holds = new ArrayList<>();
    private final Map<String, FencingToken> tokens = new HashMap<>();
    private int processes;
    double stormUntil;

    private record Link(Machine machine, World store) {}

    private record Hold(Machine machine, Lease lease, String resource, boolean isShared) {}

    MoveWorld(long seed) {
        chance = new Chance(seed);
        first = store();
        second = store();
        third = store();
    }

    private World store() {
        Scenario scenario = new Scenario();
        scenario.notifies = chance.among(List.of(Scenario.Notifies.values()));
        scenario.hasAges = chance.of(0.5);
        scenario.canCreate = chance.of(0.6);
        scenario.createsInSteps = !scenario.hasAges;
        scenario.addShortcuts();
        scenario.refusalsShowRecord = scenario.notifies != Scenario.Notifies.MAILBOX_WITH_HINTS && chance.of(0.5);
        scenario.shareFrom = (int) chance.among(8, 1);
        scenario.pollInterval = 0.2;
        scenario.ttl = TTL;
        World store = new World(scenario, chance, List.of(Builds.TODAY), time);
        store.progress.disturb(Scenario.FOREVER); // its bounds are those of a single key
        store.network.steer(message -> {
            if (time.now() < cutUntil.getOrDefault(new Link(message.machine(), store), 0.0)) {
                return new double[0];
            }
            return time.now() < stormUntil ? store.network.stormy(message) : store.network.calm(message);
        });
        return store;
    }

    static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(VirtualTime.seconds(TTL));
    }

    String addressOf(World store) {
        return addresses.getOrDefault(
                store, "store-" + List.of(first, second, third).indexOf(store));
    }

    MoveProcess process() {
        return process(Builds.TODAY);
    }

    MoveProcess process(ClientCode code) {
        return new MoveProcess(this, new Machine(time, "process-" + ++processes, 0.002, 1, 0), code);
    }

    void cut(MoveProcess process, World store, double seconds) {
        cutUntil.put(new Link(process.machine, store), time.now() + seconds);
    }

    void granted(MoveProcess process, Lease lease, String resource, boolean isShared) {
        if (!lease.isHeld()) {
            return;
        }
        first.count("grants of " + resource);
        if (!SeatKeys.sizeKeysOf(lease.key()).isEmpty() && isSwitching()) {
            first.count("seats above the fourth during a switch");
        }
        holds.removeIf(hold -> hold.machine().isOff() || !hold.lease().isHeld());
        for (Hold hold : holds) {
            if (hold.lease().key().equals(lease.key())
                    || (hold.resource().equals(resource) && !(isShared && hold.isShared()))) {
                first.fail(Check.TWO_HOLDERS, "%s and %s", hold.lease(), lease);
            }
        }
        holds.add(new Hold(process.machine, lease, resource, isShared));
        FencingToken last = tokens.put(lease.key(), lease.token());
        if (last != null && last.compareTo(lease.token()) >= 0) {
            first.fail(Check.TOKENS, "%s follows %s", lease, last);
        }
    }

    private boolean isSwitching() {
        return Stream.of(first, second)
                .flatMap(store -> MoveRecord.in(store.server.record(MoveRecord.KEY)).stream())
                .anyMatch(move -> move.step() == MoveRecord.Step.SWITCHING);
    }

    /** Returns the first world, with the failures of all. */
    World play(MoveProcess.Task script) {
        first.play(MoveProcess.unchecked(script));
        Stream.of(second, third).forEach(store -> store.failures.forEach(first.failures::putIfAbsent));
        return first;
    }
}
