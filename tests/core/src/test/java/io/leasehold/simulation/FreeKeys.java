package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import java.util.List;
import java.util.Optional;

/** Two processes whose threads lock several other keys at the same moment, again and again. So their requests form {@link Groups}. */
final class FreeKeys {

    private static final int THREADS = 6;
    private static final int KEYS = 10;

    private final World world;
    private final List<Node> nodes;
    private boolean isOver;
    private int calls;

    FreeKeys(World world) {
        this.world = world;
        this.nodes = List.of(world.node("free-keys-1"), world.node("free-keys-2"));
        nodes.forEach(this::burstSoon);
    }

    private void burstSoon(Node node) {
        node.machine.task(world.scenario.ttl * world.chance.between(0.1, 0.5), () -> {
            if (!isOver) {
                int first = (int) world.chance.between(0, KEYS);
                for (int thread = 0; thread < THREADS; thread++) {
                    int key = (first + thread) % KEYS;
                    calls++;
                    node.machine.task(0, () -> lock(node, key));
                }
                burstSoon(node);
            }
        });
    }

    private void lock(Node node, int key) {
        LeaseSpec plain = LeaseSpec.of("free/" + key).ttl(VirtualTime.seconds(world.scenario.ttl));
        LeaseSpec spec = world.withoutOwnTerm(key < KEYS / 2 ? plain : plain.shortLived(), key);
        try {
            Optional<Lease> lease = node.client.tryAcquire(spec);
            if (lease.isPresent()) {
                world.count("free keys locked");
                world.safety.began(node, lease.get(), spec);
                world.time.pass(world.scenario.ttl / 20);
                world.safety.ended(lease.get());
                lease.get().close();
            }
        } catch (LeaseException | InterruptedException e) {
            world.progress.failed(node, e);
        } finally {
            calls--;
        }
    }

    /** Blocks until all calls have ended. */
    void end() {
        isOver = true;
        while (calls > 0) {
            world.time.pass(world.scenario.ttl / 10);
        }
        nodes.forEach(Node::exit);
    }
}
