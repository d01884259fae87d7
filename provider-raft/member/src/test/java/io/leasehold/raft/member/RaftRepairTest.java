package io.leasehold.raft.member;

import static io.leasehold.raft.member.LocalGroup.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.storage.Layout;
import io.leasehold.raft.member.internal.storage.LogFiles;
import io.leasehold.raft.member.internal.storage.SnapshotFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members lose disks, and their operator mends that or makes mistakes. */
class RaftRepairTest {

    /** Several elections. */
    private static final Duration A_WHILE = Duration.ofSeconds(3);

    private LocalGroup group;

    /** A relative directory, as in the guide. */
    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        group = new LocalGroup(
                Path.of("").toAbsolutePath().relativize(directory),
                3,
                Map.of("snapshot-every", "100", "retained-entries", "0"));
        group.startReady(1, 2, 3);
    }

    @AfterEach
    void stop() {
        group.close();
    }

    private void requireNoLeader(int... numbers) {
        await().during(A_WHILE).atMost(TIMEOUT).untilAsserted(() -> {
            for (int number : numbers) {
                assertThat(group.node(number).isLeader())
                        .as("n%d leads", number)
                        .isFalse();
            }
        });
    }

    @Test
    void aWipedMemberElectsNobodyAndIsRestoredUnderItsId() throws Exception {
        group.stop(3);
        FencingToken before = group.grant("orders");
        group.stop(1, 2);
        FileUtils.deleteFully(group.data(2));
        group.start(2, 3);
        requireNoLeader(2, 3);

        group.startReady(1);
        assertThat(group.grant("orders").generation()).isEqualTo(before.generation() + 1);
        await().atMost(TIMEOUT).until(group.node(2)::isClosed);
        assertThat(group.node(2).status()).contains("belongs to another disk", "leasehold raft restore");

        group.stop(2);
        RaftRepair.restore(group.config(2), TIMEOUT);
        group.startReady(2);
        group.transfer(2);
        group.stop(1);
        assertThat(group.grant("orders").generation()).isEqualTo(before.generation() + 2);
    }

    @Test
    @Tag("slow")
    void aRecoveryAtANewAddressKeepsAMinimumHoldAndDoesNotTakeItForATtl() throws Exception {
        try (LeaseClient client = LeaseClient.open(group.uri())) {
            client.acquire(LeaseSpec.of("daily").minimumHold(Duration.ofHours(23)), TIMEOUT)
                    .close();
            client.acquire(LeaseSpec.of("long").ttl(Duration.ofMinutes(10)), TIMEOUT)
                    .close();
        }
        group.transfer(1);
        group.stop(2, 3, 1);
        RaftNodeConfig moved = RaftNodeConfig.of(Map.of(
                "id",
                "n1",
                "peers",
                Ports.members(1).get(0).toString(),
                "directory",
                group.data(1).toString()));

        assertThat(RaftRepair.recover(moved)).contains("your longest ttl", "at least 10 min");
        try (RaftLeaseNode node = RaftLeaseNode.start(moved)) {
            node.awaitReady(TIMEOUT);
            assertThat(node.members()).containsExactly(moved.self());
            try (LeaseClient client = LeaseClient.open("raft://" + moved.self().address())) {
                assertThat(client.tryAcquire("daily")).isEmpty();
                assertThat(client.tryAcquire("long")).isPresent();
            }
        }
    }

    @Test
    void aMemberWithADamagedSnapshotIsRefusedAndCatchesUpByTheLeadersSnapshot() throws Exception {
        FencingToken before = group.grant("orders");
        group.transfer(group.leader() % 3 + 1); // Ratis purges only files that are closed
        for (int i = 0; i < 300; i++) { // and no fewer entries
            group.node(1).group().awaitLeader(TIMEOUT);
        }

        for (int number = 1; number <= 3; number++) {
            group.awaitReady(number);
            group.node(number).consensus().snapshot().get();
        }
        Layout layout = Layout.of(group.settings(3));
        group.stop(3);
        Path snapshot = SnapshotFile.in(layout.snapshots()).get(0).path();
        LogFiles.flip(snapshot, Files.size(snapshot) - 20, 1);
        assertThatThrownBy(() -> group.start(3)).hasMessageContainingAll(snapshot.toString(), "leasehold raft restore");

        assertThat(RaftRepair.restore(group.config(3), TIMEOUT)).contains("replaced-1");
        assertThat(group.node(group.leader())
                        .consensus()
                        .division()
                        .getRaftLog()
                        .getStartIndex())
                .isPositive();
        group.startReady(3);
        group.transfer(3);
        assertThat(group.grant("orders").generation()).isEqualTo(before.generation() + 1);
    }

    @Test
    @Tag("slow")
    void aGroupIsRecoveredFromAMemberThatLagsAndItsFormerMembersAreRefused() throws Exception {
        group.grant("known");
        try (LeaseClient stays = LeaseClient.open(group.uri())) {
            Lease held = stays.acquire(
                    LeaseSpec.of("held").ttl(Duration.ofMinutes(1)).heartbeatPeriod(Duration.ofSeconds(1)), TIMEOUT);
            group.transfer(3);
            group.stop(3);
            group.grant("known");
            FencingToken known = group.grant("known");
            group.grant("unknown");
            FencingToken unknown = group.grant("unknown");
            assertThatThrownBy(() -> RaftRepair.recover(group.config(3))).hasMessageContaining("leads");
            group.stop(1, 2);
            assertThatThrownBy(() -> RaftRepair.restore(group.config(3), Duration.ofMillis(200)))
                    .isInstanceOf(LeaseUnavailableException.class);

            RaftRepair.recover(group.config(3));
            group.startReady(3);
            assertThat(group.node(3).members()).containsExactly(group.member(3));
            assertThat(group.grant("known")).isGreaterThan(known);
            assertThat(group.grant("unknown")).isGreaterThan(unknown);
            await().atMost(Duration.ofSeconds(30)).until(() -> !held.isHeld());
        }
        FencingToken recovered = group.grant("known");
        assertThatThrownBy(() -> group.start(1)).hasMessageContaining("the group was recovered");

        // two former members are a majority of the old group, and start while nobody can tell them
        group.stop(3);
        group.startReady(1, 2);
        group.start(3);
        await().atMost(TIMEOUT)
                .until(() -> group.node(1).isClosed() && group.node(2).isClosed());
        group.stop(1, 2);
        group.awaitReady(3);

        group.set("start", "join");
        for (int number = 1; number <= 2; number++) {
            RaftRepair.restore(group.config(number), TIMEOUT);
            group.start(number);
            group.node(3).group().add(group.member(number), TIMEOUT);
            group.awaitReady(number);
        }
        group.stop(3);
        assertThat(group.grant("known").generation()).isEqualTo(recovered.generation() + 1);
    }

    @Test
    @Tag("slow")
    void theLastSoundMemberDoesNotJoinASecondGroupOfWipedOnes() throws Exception {
        group.transfer(1);
        FencingToken before = group.grant("orders");
        group.stop(1, 2, 3);
        FileUtils.deleteFully(group.data(2));
        FileUtils.deleteFully(group.data(3));
        group.start(1);
        assertThatThrownBy(() -> group.start(2)).hasMessageContaining("belongs to another disk");
        group.stop(1);

        group.start(2, 3);
        assertThatThrownBy(() -> group.node(2).awaitReady(Duration.ofSeconds(5)))
                .hasMessageContaining("missing: [" + group.member(1) + "]");
        group.stop(2, 3);

        group.set("peers", group.member(2) + "," + group.member(3));
        group.startReady(2, 3);
        group.set("peers", group.member(1) + "," + group.member(2) + "," + group.member(3));
        assertThatThrownBy(() -> group.start(1)).hasMessageContaining("has bootstrapped another group");
        group.stop(2, 3);
        RaftRepair.recover(group.config(1));
        group.startReady(1);
        assertThat(group.grant("orders")).isGreaterThan(before);
    }

    @Test
    void changesOfMembersThatWouldStopTheGroupAreRefused() throws Exception {
        group.transfer(1);
        group.stop(3);
        RaftGroup operator = group.node(1).group();
        assertThatThrownBy(() -> operator.remove("n9", TIMEOUT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'n9' does not vote; the members are [n1, n2, n3]");
        assertThatThrownBy(() -> operator.remove("n2", TIMEOUT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("no majority, because [n3]");
        assertThatThrownBy(() -> operator.remove("n1", TIMEOUT)).hasMessageContaining("no majority");
        assertThatThrownBy(() -> operator.add(
                        new RaftMember("n4", "127.0.0.1", group.member(2).port()), TIMEOUT))
                .hasMessageContaining("is a member");
        assertThatThrownBy(() -> operator.transfer("n3", Duration.ofSeconds(1)))
                .isInstanceOf(LeaseUnavailableException.class);
        long first = group.grant("orders").generation();

        assertThat(operator.remove("n3", TIMEOUT)).isEqualTo("'n3' is removed");
        assertThat(operator.remove("n3", TIMEOUT)).isEqualTo("'n3' is removed");
        assertThat(operator.remove("n2", TIMEOUT)).isEqualTo("'n2' is removed");
        await().atMost(TIMEOUT).until(group.node(2)::isClosed);
        assertThat(group.node(2).status()).contains("removed from the group");
        assertThat(group.grant("orders").generation()).isEqualTo(first + 1);
    }
}
