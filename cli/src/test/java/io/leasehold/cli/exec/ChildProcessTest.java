package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.cli.Kill;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** COMMAND on systems without sessions. */
@EnabledOnOs(OS.LINUX)
class ChildProcessTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Fence FENCE = new Fence("k", new FencingToken(1, 2), new LeaseId(3, 4));

    @TempDir
    private Path directory;

    private ChildProcess child = new PlainChild(List.of("true"), Map.of());

    @AfterEach
    void end() {
        child.close();
    }

    private void begin(String script) {
        child = new PlainChild(List.of("sh", "-c", "cd '" + directory + "'; " + script), Map.of());
        child.begin(FENCE);
    }

    private String awaitFile(String name) throws IOException {
        Path file = directory.resolve(name);
        await().atMost(PATIENCE).until(() -> Files.exists(file) && Files.size(file) > 0);
        return Files.readString(file).strip();
    }

    @Test
    void findsItsFenceAndPassesItsExitCodeOn() throws Exception {
        begin("echo $LEASEHOLD_TOKEN $LEASEHOLD_FENCE >out; exit 4");
        assertThat(child.waitFor(PATIENCE)).isTrue();
        assertThat(child.process().exitValue()).isEqualTo(4);
        assertThat(awaitFile("out")).isEqualTo(FENCE.token().text() + " " + FENCE.text());
    }

    @Test
    void signalsReachIt() throws Exception {
        begin("trap 'exit 9' TERM; echo ready >out; while :; do sleep 0.05; done");
        awaitFile("out");
        child.signal("TERM");
        assertThat(child.waitFor(PATIENCE)).isTrue();
        assertThat(child.process().exitValue()).isEqualTo(9);
    }

    @Test
    void stopEndsItAndWhatItStartedAlsoIfTheyIgnoreTerm() throws Exception {
        begin("trap '' TERM; sleep 300 & echo $! >out; sleep 301");
        long descendant = Long.parseLong(awaitFile("out"));
        child.stop(Duration.ofMillis(50));
        assertThat(child.process().exitValue()).isEqualTo(137);
        await().atMost(PATIENCE).until(() -> !Kill.isRunning(descendant));
    }

    @Test
    void closingOneThatWasNotBegunDoesNothing() {
        child.close();
        assertThat(child.session()).isEmpty();
    }
}
