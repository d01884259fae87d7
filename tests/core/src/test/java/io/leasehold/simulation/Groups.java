package io.leasehold.simulation;

import io.leasehold.simulation.Network.Leg;
import io.leasehold.simulation.Network.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The group commit of one process, as on PostgreSQL. Its members share one request and one answer, so they are late, doubled or lost together. */
final class Groups {

    /** A group waits for its connection for this part of a round trip. */
    private static final double WAIT = 0.1;

    private final World world;
    private final Machine machine;
    private List<Request> open = new ArrayList<>();

    /** What the server does for one request. It passes on what the answer does when it arrives, or nothing if the request hangs. */
    interface Request {
        void serve(Consumer<Runnable> answer);
    }

    Groups(World world, Machine machine) {
        this.world = world;
        this.machine = machine;
    }

    void join(Request request) {
        if (open.isEmpty()) {
            world.time.after(machine.roundTrip * WAIT, () -> machine.whenAwake(this::send));
        }
        open.add(request);
    }

    private void send() {
        List<Request> members = open;
        open = new ArrayList<>();
        world.count(members.size() > 1 ? "groups of several requests" : "groups of one request");
        world.network.send(new Message(machine, Leg.REQUEST, "group"), () -> {
            if (world.server.isUp()) {
                serve(members);
            }
        });
    }

    private void serve(List<Request> members) {
        List<Runnable> answers = new ArrayList<>();
        members.forEach(member -> member.serve(answers::add));
        int copies = world.network.send(
                new Message(machine, Leg.ANSWER, "group"),
                () -> answers.forEach(answer -> world.time.after(0, answer)));
        if (copies == 0 && answers.size() > 1) {
            world.count("groups that were applied, and lost their answer");
        }
    }
}
