package io.leasehold.simulation;

import io.leasehold.LeaseAdmin;
import java.time.Duration;
import java.util.Map;

/** A copy of the store. It lacks all later tokens, and the operator restores it as the guide says. */
final class Backup {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final World world;
    private final Map<String, Server.Row> rows;

    Backup(World world) {
        this.world = world;
        this.rows = world.server.copy();
    }

    /** Blocks until the applications start again. The new store has the copy, or is empty, as after an export from before the key was used. */
    void restore() {
        world.count("restores");
        for (Application application : world.applications) {
            application.node.crash();
            world.progress.restarted(application);
        }
        world.progress.disturb(world.scenario.ttl);
        world.time.pass(world.scenario.ttl);
        world.server.replaceWith(world.chance.of(0.5) ? rows : Map.of());
        world.safety.restored();
        world.progress.wentBack();
        world.raiseTerm();
        Node operator = world.node("restore");
        try {
            raise(operator.client.admin());
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        operator.machine.task(0, operator::exit);
        world.progress.disturb(1);
        world.applications.stream()
                .filter(Application::ownsProcess)
                .forEach(application -> application.start(world.chance.between(0, 1)));
    }

    private void raise(LeaseAdmin admin) throws InterruptedException {
        world.progress.disturb(1);
        world.safety.demandTerm(admin.raiseLowestTerm(world.term(), TIMEOUT, unreadable -> {
            throw unreadable;
        }));
    }
}
