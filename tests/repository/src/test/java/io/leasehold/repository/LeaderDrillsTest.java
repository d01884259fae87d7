package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drills the how-tos in which an instance keeps its lease: leaders, partitions and members. */
class LeaderDrillsTest {

    @TempDir
    Path directory;

    @Test
    void aLeaderThatBlocks() throws Exception {
        PageCode code = PageCode.of("elect-a-leader", "class Leader")
                .replacing("System.out.*\\s+Thread.sleep.*", "work.perform(work.receive(any -> true));")
                .with("""
                public void start() { closedAtShutdown(LeaderElection.start(leases, LeaseSpec.of("dispatcher"), Leader::lead)); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void aLeaderWithTwoCallbacks() throws Exception {
        PageCode code = PageCode.of("elect-a-leader", "consumeOnTheLeader").with("""
                Watch consumer;
                public void start() { closedAtShutdown(consumeOnTheLeader()); }
                void startConsumer() { consumer = onThread(work::consume); }
                void stopConsumer() { consumer.close(); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void aLeaderOnlyBean() throws Exception {
        PageCode code = PageCode.of("elect-a-leader", "class Dispatcher")
                .replacing("boolean running;", "$0 Watch consumer;")
                .replacing("running = true;", "consumer = onThread(work::consume); $0")
                .replacing("running = false;", "consumer.close(); $0")
                .with("public void start() { startSpring(); }");
        new Drill(code, directory).runOrders();
    }

    @Test
    void partitions() throws Exception {
        PageCode code = PageCode.of("partition-work", "startWorker").with("""
                public void start() throws Exception { closedAtShutdown(startWorker()); }
                void relayNextBatch(int partition, Fence fence) throws InterruptedException {
                    work.perform(work.receive(order -> Partitions.partitionOf("order/" + order, 16) == partition));
                }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void members() throws Exception {
        PageCode code = PageCode.of("track-live-members", "register(").with("""
                public void start() { closedAtShutdown(onThread(() -> register(name))); }
                public Object read() throws Exception { return liveAddresses().stream().sorted().toList(); }
                """);
        try (Drill drill = new Drill(code, directory)) {
            requireTheLiveAreListed(drill, "at first");
            drill.beginOutage();
            assertThatThrownBy(drill.instances().get(0)::read).isInstanceOf(LeaseUnavailableException.class);
            drill.endOutage(0);
            requireTheLiveAreListed(drill, "after an outage");
            drill.restart();
            requireTheLiveAreListed(drill, "after a restart");
            drill.crash();
            requireTheLiveAreListed(drill, "after a crash");
        }
    }

    private static void requireTheLiveAreListed(Drill drill, String when) throws Exception {
        List<String> live =
                drill.instances().stream().map(instance -> instance.name).toList();
        for (DrillInstance reader : drill.instances()) {
            reader.read(); // an expired record is listed until this reader has watched it for a TTL
            drill.pass(LeaseSpec.DEFAULT_TTL.multipliedBy(2));
            drill.passUntil(
                    "the live members are listed " + when, () -> reader.read().equals(live));
        }
    }
}
