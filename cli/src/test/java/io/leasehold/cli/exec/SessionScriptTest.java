package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.cli.base.Resources;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class SessionScriptTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    @EnabledIf("io.leasehold.cli.exec.ChildInSession#isPossible")
    void aProcessThatCannotBeStoppedIsNamedBeforeTheLeaseIsLost() throws IOException, InterruptedException {
        requireNamedBy("bash -p");
    }

    @Test
    @Tag("servers")
    void busyBoxNamesItToo() throws IOException, InterruptedException {
        requireNamedBy("busybox sh");
    }

    /** The process refuses signals, as one of another user does. */
    private void requireNamedBy(String shell) throws IOException, InterruptedException {
        Path err = directory.resolve("guard.log");
        Process job = new ProcessBuilder("setsid", "sleep", "300").start();
        List<String> line = new ArrayList<>(List.of(shell.split(" ")));
        line.addAll(List.of("-c", "kill() { return 1; }\n" + Resources.text("session.sh"), "leasehold", "guard"));
        line.add(directory.resolve("guard/go").toString());
        Process guard = new ProcessBuilder(line).redirectError(err.toFile()).start();
        try (OutputStream leasehold = guard.getOutputStream()) {
            String neverEnding = "lease " + job.pid() + " 99999999999 99999999999\n";
            leasehold.write(neverEnding.getBytes(StandardCharsets.US_ASCII));
            leasehold.flush();
            await().atMost(PATIENCE).until(() -> Files.size(err) > 0);
        } finally {
            job.destroyForcibly().waitFor();
        }
        assertThat(guard.waitFor()).isZero();
        assertThat(err)
                .content()
                .startsWith("leasehold: cannot stop process " + job.pid() + " (sleep) of COMMAND")
                .hasLineCount(1);
    }
}
