package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.cli.Invocation;
import io.leasehold.cli.RunningCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A line of a crontab, started again and again, each time in a JVM of its own. */
@Tag("servers")
class CronJobProcessTest {

    @TempDir
    private Path directory;

    private String store(String name) {
        return "file://" + directory.resolve(name);
    }

    /** The job notes the term of its token. */
    private int exec(String store, String options) throws InterruptedException {
        List<String> args = new ArrayList<>(List.of("exec", "--provider", store(store)));
        args.addAll(List.of(options.split(" ")));
        args.addAll(List.of(
                "report", "--", "sh", "-c", "expr \"${LEASEHOLD_TOKEN%-*}\" + 0 >>" + directory.resolve("runs")));
        try (RunningCommand command = RunningCommand.startJob(directory, args.toArray(String[]::new))) {
            return command.exitCode();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--at-least-for 10m", "--at-least-for 10m --permits 1 --short-lived"})
    void theKeyStaysTakenAfterTheCommandHasEndedAndTheNextHostDoesNotWait(String options) throws InterruptedException {
        assertThat(exec("leases", options)).isZero();
        assertThat(exec("leases", options)).isEqualTo(75);

        assertThat(directory.resolve("runs")).hasContent("1");
    }

    @Test
    @Tag("slow")
    void aHostThatIsToldToWaitRunsAfterTheTime() throws InterruptedException {
        assertThat(exec("leases", "--at-least-for 2s")).isZero();
        assertThat(exec("leases", "--at-least-for 2s --wait 1m")).isZero();
    }

    @Test
    void theLineGoesOnAfterAnImportUnlessItNamesAnOldTerm() throws InterruptedException {
        assertOnlyTheNewTermRunsAfterAnImportInto("new");
    }

    @Test
    @Tag("slow")
    void anImportIntoTheSameStoreRaisesTheTermToo() throws InterruptedException {
        assertOnlyTheNewTermRunsAfterAnImportInto("old");
    }

    private void assertOnlyTheNewTermRunsAfterAnImportInto(String target) throws InterruptedException {
        String file = directory.resolve("leases.jsonl").toString();
        assertThat(exec("old", "--wait 0")).isZero();
        assertThat(Invocation.of("export", file, "--provider", store("old")).exitCode())
                .isZero();
        assertThat(Invocation.of("import", file, "--term", "2", "--provider", store(target))
                        .exitCode())
                .isZero();

        assertThat(exec(target, "--term 1")).isEqualTo(77);
        assertThat(exec(target, "--wait 0")).isZero();
        assertThat(directory.resolve("runs")).hasContent("1\n2");
    }
}
