package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.raft.member.internal.storage.Layout;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No supervisor restarts a member that runs within an application. */
@Tag("slow")
class EmbeddedDiskErrorTest {

    @TempDir
    private Path directory;

    @Test
    @Tag("root")
    void threeMembersGoOnWhenTheirFullDiskHasRoomAgain() throws Exception {
        FaultyDisk.run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", directory.toString());
        try (LocalGroup group = new LocalGroup(directory, 3, Map.of())) {
            group.startReady(1, 2, 3);
            FencingToken before = group.grant("orders");
            int leader = group.leader();
            group.stop(leader); // before the disk is filled, because it gives back the room that its log has reserved
            group.grant("orders");
            int next = group.leader();
            int other = 1 + 2 + 3 - leader - next;
            fill(directory.resolve("ballast"));
            // so it has to write its vote
            var unused = group.consensus(next).transfer(group.node(other).nodeId(), LocalGroup.TIMEOUT);
            await().atMost(LocalGroup.TIMEOUT).until(group.node(other)::isClosed);
            await("a start that meets the same error")
                    .atMost(LocalGroup.TIMEOUT)
                    .until(() -> group.consensus(other).dead().orElse("").contains("cannot start"));
            assertThat(group.node(other).status()).contains("\"state\":\"dead\"", "NO_SPACE");

            Files.delete(directory.resolve("ballast"));
            group.start(leader);
            group.awaitReady(1, 2, 3);
            assertThat(group.grant("orders")).isGreaterThan(before);
        } finally {
            FaultyDisk.run("umount", directory.toString());
        }
    }

    private static void fill(Path file) {
        try (OutputStream out = Files.newOutputStream(file)) {
            while (true) {
                out.write(new byte[4096]);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left");
        }
    }

    @Test
    void aDamagedFileStopsTheMemberForGood() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 1, Map.of())) {
            group.startReady(1);
            FencingToken before = group.grant("orders");
            group.consensus(1).fail(new IOException("No space left on device"));
            group.awaitReady(1);
            assertThat(group.grant("orders")).isGreaterThan(before);

            group.consensus(1).fail(new IOException("Input/output error"));
            Files.writeString(Layout.of(group.settings(1)).vote(), "term=0\nvotedFor=\n");
            assertThatThrownBy(() -> group.awaitReady(1)).hasMessageContaining("is damaged");
            assertThat(group.consensus(1).triesAgain()).isFalse();
        }
    }
}
