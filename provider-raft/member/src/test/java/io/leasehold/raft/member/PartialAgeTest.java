package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which minimum holds a caller can end whose clock is a day ahead: only those whose age the leader does not know. */
class PartialAgeTest {

    @TempDir
    private Path directory;

    @Test
    void r17_2_aRestartDoesNotBeginAHoldAgain() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 1, Map.of())) {
            group.startReady(1);
            leaveHold(group, "in-snapshot");
            group.node(1).group().snapshot(LocalGroup.TIMEOUT);
            leaveHold(group, "in-log");
            group.stop(1);
            group.startReady(1);
            leaveHold(group, "new");
            assertThat(grantedTomorrow(group, "in-snapshot", "in-log", "new")).containsExactly("in-snapshot", "in-log");
        }
    }

    @Test
    @Tag("slow")
    void r17_2_aNewLeaderKnowsTheAgesOfAllButTheHoldsThatItHasMissed() throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 3, Map.of())) {
            group.startReady(1, 2, 3);
            group.transfer(1);
            group.stop(3);
            leaveHold(group, "missed");
            group.startReady(3);
            leaveHold(group, "seen");
            group.transfer(2);
            assertThat(grantedTomorrow(group, "missed", "seen")).isEmpty();
            group.transfer(3);
            assertThat(grantedTomorrow(group, "missed", "seen")).containsExactly("missed");
        }
    }

    private static LeaseSpec job(String key) {
        return LeaseSpec.of(key).minimumHold(Duration.ofHours(23));
    }

    private static void leaveHold(LocalGroup group, String key) throws InterruptedException {
        try (LeaseClient client = LeaseClient.open(group.uri())) {
            client.acquire(job(key), LocalGroup.TIMEOUT).release();
        }
    }

    private List<String> grantedTomorrow(LocalGroup group, String... keys) throws IOException, InterruptedException {
        Path step = Files.writeString(
                directory.resolve("step"), Long.toString(Duration.ofDays(1).toMillis()));
        List<String> granted = new ArrayList<>();
        try (LeaseClient client = LeaseClient.builder()
                .uri(group.uri())
                .clock(new SteppedClock(step))
                .open()) {
            for (String key : keys) {
                client.tryAcquire(job(key).ttl(Duration.ofSeconds(5))).ifPresent(lease -> granted.add(key));
            }
        }
        return granted;
    }
}
