package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.cli.Invocation;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A deployment sends TERM to a job that is a shell script, which ends before its service does. */
@Tag("servers")
class ScriptedServiceProcessTest {

    /** Reports each TERM. After the first, a child process works until the test creates the file "finish". */
    private static final String SERVICE = """
            trap 'echo "$1 got TERM"; stopping=1' TERM
            echo "$1 serves"
            until [ "$stopping" ]; do sleep 0.05; done
            sh -c 'trap "echo $0 was cut short; exit" TERM; until [ -e finish ]; do sleep 0.05; done; echo $0 drained' "$1" &
            until wait; do :; done
            """;

    private static final String SCRIPT = "sh service web; echo ended";

    @TempDir
    private Path directory;

    private String store() {
        return "--provider=file://" + directory.resolve("leases");
    }

    private RunningCommand start(String script, String... options) throws IOException {
        Files.writeString(directory.resolve("service"), SERVICE);
        List<String> line = new ArrayList<>(List.of(options));
        line.addAll(List.of(store(), "k", "--", "bash", "-c", "cd \"$0\"; " + script, directory.toString()));
        return RunningCommand.startJob(directory, line.toArray(String[]::new));
    }

    private static void awaitLine(RunningCommand job, String line) {
        await().atMost(Duration.ofMinutes(1)).until(() -> job.out().contains(line));
    }

    private static void terminate(RunningCommand job) {
        awaitLine(job, "web serves");
        Kill.send("TERM", job.pid());
        awaitLine(job, "web got TERM");
    }

    private int finish(RunningCommand job) throws Exception {
        Files.createFile(directory.resolve("finish"));
        return job.exitCode();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {"exec", "elect"})
    void theServiceKeepsTheKeyForLongerThanATtl(String command) throws Exception {
        try (RunningCommand job = start(SCRIPT, command, "--ttl=4s", "--grace=5m")) {
            terminate(job);
            try (RunningCommand next = start("ls finish", "exec")) {
                assertThat(job.endsWithin(Duration.ofSeconds(5))).isFalse();
                assertThat(finish(job)).isEqualTo(143);
                assertThat(next.exitCode()).isZero();
            }
            assertThat(job.out().lines()).containsExactly("web serves", "web got TERM", "web drained");
            assertThat(job.err()).doesNotContain("background");
        }
    }

    /** The other one is in a process group of its own, which a forwarded signal does not reach. */
    @Test
    void theServiceAndAnotherLeftoverGetOneTermEach() throws Exception {
        try (RunningCommand job = start("set -m; sh service other & set +m; " + SCRIPT, "exec", "--grace=5m")) {
            awaitLine(job, "other serves");
            terminate(job);
            awaitLine(job, "other got TERM");
            assertThat(job.endsWithin(Duration.ofMillis(300))).isFalse();
            assertThat(finish(job)).isEqualTo(143);
            assertThat(job.out())
                    .containsOnlyOnce("web got TERM")
                    .containsOnlyOnce("other got TERM")
                    .contains("web drained", "other drained");
        }
    }

    @Test
    void afterTheGraceTheServiceIsKilledAndItsChildGetsTerm() throws Exception {
        try (RunningCommand job = start(SCRIPT, "exec", "--grace=1s")) {
            terminate(job);
            assertThat(job.exitCode()).isEqualTo(143);
            assertThat(job.out().lines()).containsExactly("web serves", "web got TERM", "web was cut short");
            assertThat(job.err()).contains("--grace is over").doesNotContain("--wait-for-background");
        }
    }

    @Test
    @Tag("slow")
    void theJobItselfHasNoDeadline() throws Exception {
        try (RunningCommand job = start("exec sh service web", "exec", "--grace=0s")) {
            terminate(job);
            assertThat(job.endsWithin(Duration.ofSeconds(1))).isFalse();
            assertThat(finish(job)).isZero();
            assertThat(job.out()).contains("web drained");
        }
    }

    @Test
    @Tag("slow")
    void aLostLeaseEndsTheGrace() throws Exception {
        try (RunningCommand job = start(SCRIPT, "exec", "--ttl=4s", "--grace=5m")) {
            terminate(job);
            assertThat(job.endsWithin(Duration.ofSeconds(1))).isFalse();
            assertThat(Invocation.of("revoke", store(), "k", "--why", "test").exitCode())
                    .isZero();
            assertThat(job.exitCode()).isEqualTo(79);
            assertThat(job.out()).contains("web was cut short");
        }
    }
}
