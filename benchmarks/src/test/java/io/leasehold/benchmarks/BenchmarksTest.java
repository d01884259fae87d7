package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BenchmarksTest {

    @TempDir
    private Path docs;

    private final StringWriter said = new StringWriter();

    private int run(String... arguments) {
        return new CommandLine(new Benchmarks()).setErr(new PrintWriter(said)).execute(arguments);
    }

    @Test
    void aQuickRunWritesNoPageThatWasAskedFor() {
        assertThat(run("--quick", "--docs", docs.toString())).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(said.toString()).contains("--quick goes with neither --report nor --docs");
        assertThat(docs).isEmptyDirectory();

        assertThat(run("--quick", "--report")).isEqualTo(CommandLine.ExitCode.USAGE);
    }

    @Test
    void shortLivedPrintsTheRecordsAndTheHeap() {
        StringWriter printed = new StringWriter();
        int exit = new CommandLine(new Benchmarks())
                .setOut(new PrintWriter(printed))
                .execute("short-lived", "local:counted", "--count=50", "--threads=4", "--rest=PT0S");
        assertThat(exit).isZero();
        assertThat(printed.toString()).contains("50 keys at", "records: at most", "MiB of heap");
    }

    private static List<String> suitesOf(String... arguments) {
        return CommandLine.populateCommand(new Benchmarks(), arguments).chosenSuites().stream()
                .map(Suites.Suite::name)
                .toList();
    }

    @Test
    void theManyCallersRunWithTheirSuiteOrAlone() {
        assertThat(suitesOf("--provider=redis-10ms")).containsExactly("redis-10ms", "redis-10ms-many-callers");
        assertThat(suitesOf("--provider=redis-10ms", "--free-keys")).containsExactly("redis-10ms");
        assertThat(suitesOf("--provider=redis-10ms", "--many-callers")).containsExactly("redis-10ms-many-callers");
        assertThat(suitesOf("--many-callers"))
                .containsExactlyInAnyOrderElementsOf(Stream.concat(
                                suitesOf().stream().filter(name -> name.endsWith(Suites.DELAYED)),
                                Stream.of("postgresql-1ms"))
                        .map(name -> name + Suites.MANY_CALLERS)
                        .toList());
    }

    @Test
    void aSuiteWithoutManyCallersIsRefusedWithThoseThatHaveThem() {
        assertThat(run("--many-callers", "--provider", "redis")).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(said.toString()).contains("no suite 'redis'; there are redis-10ms, postgresql-10ms, postgresql-1ms");
    }

    @Test
    void anUnknownSuiteIsRefusedWithTheKnownOnes() {
        assertThat(run("--provider", "zebra")).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(said.toString()).contains("no suite 'zebra'", "redis", "raft-client", "records");
    }
}
