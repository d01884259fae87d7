package io.leasehold.simulation;

import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.ProviderOpener;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** One process with its production client. */
final class Node {

    final Machine machine;
    final LeaseClient client;
    private final World world;
    private final ClientCode code;
    private final Connection connection;
    private final List<LeaseId> leases = new ArrayList<>();

    /** Whether the process has crashed or has begun to close its client. */
    private boolean isGone;

    Node(World world, Machine machine, UnaryOperator<LeaseClient.Builder> settings) {
        this(world, machine, world.chance.among(world.code), settings);
    }

    Node(World world, Machine machine, ClientCode code, UnaryOperator<LeaseClient.Builder> settings) {
        this.world = world;
        this.machine = machine;
        this.code = code;
        this.connection = new Connection(world, machine);
        Scenario scenario = world.scenario;
        ProviderOpener opener =
                context -> code.provider(connection, context, scenario.traits(), scenario.refusalsShowRecord);
        LeaseClient.Builder builder = settings.apply(code.client(world.chance.split()));
        boolean isLimited = scenario.connections > 0;
        if (isLimited) {
            connection.limitConnections();
        }
        if (isLimited && scenario.declaresConnections) {
            code.limit(
                    builder,
                    connection,
                    scenario.traits(),
                    scenario.refusalsShowRecord,
                    scenario.connections,
                    (signal, longest) -> {
                        world.count("waits for admission");
                        machine.await(signal, longest);
                    });
        } else {
            builder.provider(opener);
        }
        this.client = builder.clock(machine)
                .holder(HolderId.of(machine.name))
                .shareHeartbeatsFrom(scenario.shareFrom)
                .localTurns(scenario.localTurns)
                .requestExecutor(task -> machine.task(0, task))
                .callbackExecutor(Runnable::run)
                .listener(this::happened)
                .keepLeasesAtShutdown()
                .open();
        world.nodes.add(this);
        world.count("processes");
    }

    private void happened(LeaseEvent event) {
        if (event instanceof LeaseEvent.Granted granted) {
            leases.add(granted.fence().leaseId());
        }
        world.happened(this, event);
    }

    /** Whether its client has the defaults of the system's clock. */
    boolean hasSystemDefaults() {
        return machine instanceof Machine.Running;
    }

    boolean isGone() {
        return isGone;
    }

    void crash() {
        isGone = true;
        world.nodes.remove(this);
        world.crashed(this);
        leases.forEach(code::forget);
        machine.switchOff();
        connection.reset();
    }

    /** Closes the client, and then ends the process. */
    void exit() {
        if (!isGone) {
            isGone = true;
            code.close(
                    client,
                    lastStep -> machine.task(0, () -> {
                        lastStep.run();
                        world.nodes.remove(this);
                        machine.switchOff();
                    }));
        }
    }
}
