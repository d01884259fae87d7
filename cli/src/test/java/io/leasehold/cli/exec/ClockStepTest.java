package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.Signals;
import io.leasehold.testing.TestLeases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** A forward step of the wall clock brings the end of COMMAND forward. Without it, the lease would be valid for longer than COMMAND runs. */
@NullMarked
@EnabledOnOs(OS.LINUX)
class ClockStepTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final LeaseSpec SPEC = LeaseSpec.of("k").ttl(Duration.ofHours(1));

    @AutoClose
    private final TestLeases leases = TestLeases.open();

    private static ChildProcess ignoringTerm(Path started) throws Exception {
        List<String> command = List.of("sh", "-c", "trap '' TERM; touch \"$0\"; sleep 60", started.toString());
        return new ChildInSession(command, Map.of(ChildProcess.KEY, "k"), Duration.ofMillis(100));
    }

    @Test
    void r11_1_theGuardFollowsALeaseThatAStepHasShortened(@TempDir Path directory) throws Exception {
        Path started = directory.resolve("started");
        try (Lease lease = leases.client().acquire(SPEC);
                ChildProcess child = ignoringTerm(started)) {
            child.extendDeadline(lease);
            child.begin(lease.fence());
            await().atMost(PATIENCE).until(() -> Files.exists(started));

            leases.clock().stepWall(lease.remaining().minusMillis(500));
            child.extendDeadline(lease);

            assertThat(child.waitFor(PATIENCE)).isTrue();
            assertThat(child.process().exitValue()).isEqualTo(137);
        }
    }

    @Test
    void r11_1_aStepBeyondTheValidityCutsTheGraceAsAnyExpiryDoes(@TempDir Path directory) throws Exception {
        Path started = directory.resolve("started");
        ExecCommand exec = new ExecCommand();
        new CommandLine(exec)
                .registerConverter(Duration.class, Arguments::duration)
                .parseArgs("--ttl=1s", "--grace=1h", "k", "job");
        Lease lease = leases.client().acquire(SPEC);
        ChildProcess child = ignoringTerm(started);
        CompletableFuture<Void> step = CompletableFuture.runAsync(() -> {
            await().atMost(PATIENCE).until(() -> Files.exists(started));
            leases.clock().stepWall(Duration.ofHours(2));
        });

        assertThatThrownBy(() -> exec.runWhileHeld(new Signals(), child, lease)).isInstanceOf(LeaseLostException.class);

        step.join();
        assertThat(child.process().exitValue()).isEqualTo(137);
    }
}
