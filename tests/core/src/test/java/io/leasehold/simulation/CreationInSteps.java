package io.leasehold.simulation;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.simulation.Network.Leg;
import io.leasehold.simulation.Network.Message;
import java.util.Optional;
import java.util.function.Consumer;

/** A first grant as MongoDB's batch makes it. Anything can happen between two of its statements. */
record CreationInSteps(World world, Machine machine, LeaseRecord grant, Version cleanup) {

    void run(Consumer<Written> reply) {
        world.count("first grants in steps");
        compare(
                reply,
                "empty record",
                () -> write(Version.ABSENT, empty())
                        .ifPresentOrElse(created -> grantOn(created, reply), () -> reply.accept(Written.REFUSED)));
    }

    private void grantOn(Version created, Consumer<Written> reply) {
        Runnable last = () -> reply.accept(new Written(write(created, grant), Optional.empty()));
        later("comparison", () -> compare(reply, "first grant", last));
    }

    private void compare(Consumer<Written> reply, String next, Runnable ifUnchanged) {
        if (world.server.has(LeaseAdmin.CLEANUP, cleanup)) {
            later(next, ifUnchanged);
        } else {
            reply.accept(Written.REFUSED);
        }
    }

    private void later(String what, Runnable statement) {
        String epoch = world.server.epoch();
        world.network.nextStatement(new Message(machine, Leg.STATEMENT, what), () -> {
            if (world.server.isUp() && world.server.epoch().equals(epoch)) {
                statement.run();
            }
        });
    }

    private LeaseRecord empty() {
        return LeaseRecord.neverUsed(grant.key()).toBuilder()
                .expiresAt(grant.acquiredAt())
                .build();
    }

    private Optional<Version> write(Version expected, LeaseRecord record) {
        return world.server.write(expected, record, world.server.startMicros());
    }
}
