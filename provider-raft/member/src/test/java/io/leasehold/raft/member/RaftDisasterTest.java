package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.raft.member.Cluster.Node;
import io.leasehold.raft.member.internal.storage.Layout;
import io.leasehold.raft.member.internal.storage.LogFiles;
import io.leasehold.raft.member.internal.storage.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Seeded rounds of crashes, power losses, flipped bits and wiped disks on three members under load. No token may repeat, no acknowledged grant
 * may be lost, and the group must serve whenever two members are sound. {@code -Dleasehold.rounds} and {@code -Dleasehold.seed} choose the rounds.
 */
@Tag("slow")
class RaftDisasterTest {

    private static final String TORN = "logs that lost unsynced bytes";

    /** The first ten seeds have each fault. {@code ./verify release soak} plays 200. */
    private static final int ROUNDS = Integer.getInteger("leasehold.rounds", 10);

    private static final long FIRST_SEED = Long.getLong("leasehold.seed", 1);

    private final Map<String, Integer> seen = new TreeMap<>();
    private FaultyDisk disk;
    private Cluster cluster;
    private Grants grants;
    private Random random;

    private enum Fault {
        CRASH,
        POWER_LOSS,
        FLIPPED_BIT,
        WIPED_DISK
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void noTokenRepeatsAndNoGrantIsLost(@TempDir Path directory) throws Exception {
        disk = new FaultyDisk(directory);
        try (Cluster members = new Cluster(
                        Ports.members(3), disk::place, Map.of("snapshot-every", "300", "retained-entries", "50"));
                Grants load = new Grants(members.uri())) {
            cluster = members;
            grants = load;
            for (long seed = FIRST_SEED; seed < FIRST_SEED + ROUNDS; seed++) {
                try {
                    round(seed);
                } catch (Exception | AssertionError e) {
                    cluster.nodes().forEach(node -> System.out.println(node.member() + ":\n" + node.log()));
                    throw new AssertionError("in the round with seed " + seed, e);
                }
            }
            System.out.println(grants.requireAllKept() + " grants in " + ROUNDS + " rounds: " + seen);
        }
    }

    /** No peer has what this one loses. */
    @Test
    void aSingleMemberKeepsItsGrantsThroughPowerLosses(@TempDir Path directory) throws Exception {
        disk = new FaultyDisk(directory);
        random = new Random(FIRST_SEED);
        try (Cluster single = new Cluster(
                        Ports.members(1), disk::place, Map.of("snapshot-every", "100", "retained-entries", "0"));
                Grants load = new Grants(single.uri())) {
            grants = load;
            Node node = single.nodes().get(0);
            for (int i = 0; i < 10; i++) {
                kill(List.of(node), true);
                node.process().start();
            }
            load.awaitMore();
            assertThat(load.requireAllKept()).isGreaterThan(10);
            assertThat(seen.get(TORN)).as(TORN).isPositive();
        }
    }

    private void round(long seed) throws Exception {
        random = new Random(new SplittableRandom(seed).nextLong()); // neighbouring seeds would begin alike
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        List<Node> nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, random);
        System.out.println("seed " + seed + ": " + fault + ", first "
                + nodes.get(0).member().id());
        seen.merge(fault.name(), 1, Integer::sum);
        switch (fault) {
            case CRASH -> crash(nodes.subList(0, 1 + random.nextInt(3)), false);
            case POWER_LOSS -> crash(nodes.subList(0, 1 + random.nextInt(3)), true);
            case FLIPPED_BIT -> flip(nodes.get(0));
            case WIPED_DISK -> wipe(nodes.get(0), nodes.get(1), nodes.get(2));
        }
        cluster.awaitAll();
        cluster.transfer(nodes.get(0)); // so that its data are the ones that are checked
        grants.awaitMore();
        grants.requireRecentKept();
    }

    /** The group must serve as soon as two run. */
    private void crash(List<Node> nodes, boolean losesPower) throws Exception {
        kill(nodes, losesPower);
        Cluster.start(nodes.subList(1, nodes.size()));
        grants.awaitMore();
        nodes.get(0).process().start();
    }

    private void kill(List<Node> nodes, boolean losesPower) throws IOException {
        for (Node node : losesPower ? nodes : List.<Node>of()) {
            Files.writeString(disk.fault(node.member()), "40"); // so that the power goes during an fsync
        }
        grants.awaitMore();
        nodes.forEach(node -> node.process().kill());
        for (Node node : losesPower ? nodes : List.<Node>of()) {
            Files.delete(disk.fault(node.member()));
            int torn = disk.losePower(node.member(), random);
            seen.merge(TORN, torn, Integer::sum);
        }
    }

    private void flip(Node node) throws Exception {
        node.process().kill();
        Layout layout = Layout.of(node.config().memberSettings());
        List<Path> files = new ArrayList<>(LogFiles.in(layout.storage()));
        SnapshotFile.in(layout.snapshots()).stream()
                .limit(1)
                .forEach(snapshot -> files.addAll(List.of(snapshot.path(), snapshot.checksum())));
        files.addAll(List.of(layout.identity(), layout.copies(), layout.vote(), layout.members()));
        files.removeIf(file -> file.toFile().length() == 0);
        Path file = files.get(random.nextInt(files.size()));
        LogFiles.flip(file, random.nextLong(Math.max(1, LogFiles.endOfEntries(file))), random.nextInt(8));
        Optional<String> refusal = tryStart(node);
        if (refusal.isPresent()) {
            seen.merge("flips that were refused", 1, Integer::sum);
            assertThat(refusal.get()).contains(file.toString(), "leasehold raft restore");
            restore(node);
        }
    }

    /** In the worst case the member that lags meets the wiped one, while the only one that knows all grants is down. */
    private void wipe(Node wiped, Node lagging, Node sound) throws Exception {
        boolean isWorst = random.nextBoolean();
        if (isWorst) {
            lagging.process().kill();
            grants.awaitMore();
            sound.process().kill();
        }
        wiped.process().kill();
        FileUtils.deleteFully(wiped.data());
        if (isWorst) {
            wiped.process().start();
            lagging.process().start();
            await().during(Duration.ofSeconds(2))
                    .atMost(Cluster.PATIENCE)
                    .until(() -> Probe.text(lagging.member(), "leader").isEmpty());
            sound.process().start();
            await().atMost(Cluster.PATIENCE).until(() -> wiped.log().contains("belongs to another disk"));
            wiped.process().kill();
        } else {
            requireRefused(wiped, lagging, sound);
        }
        restore(wiped);
    }

    /** It must refuse to start, unless no peer has answered it in time. Then it runs without a vote until one does. */
    private static void requireRefused(Node wiped, Node... peers) {
        if (tryStart(wiped).isEmpty()) {
            for (Node peer : peers) {
                assertThat(wiped.log()).contains(peer.member() + " does not answer");
            }
            await().atMost(Cluster.PATIENCE).until(() -> wiped.log().contains("belongs to another disk"));
            wiped.process().kill();
        }
        assertThat(wiped.log()).contains("belongs to another disk");
    }

    /** Returns what the member has printed if it refuses to start. */
    private static Optional<String> tryStart(Node node) {
        try {
            node.process().start();
            return Optional.empty();
        } catch (IllegalStateException e) {
            return Optional.of(node.log());
        }
    }

    private void restore(Node node) throws IOException, InterruptedException {
        grants.awaitMore();
        RaftRepair.restore(node.config(), Cluster.PATIENCE);
        FileUtils.deleteFully(node.data().resolve("replaced-1"));
        disk.forgetWrites(node.member());
        node.process().start();
    }
}
