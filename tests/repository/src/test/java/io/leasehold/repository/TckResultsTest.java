package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How {@code ./verify provider} writes the table of TCK results, in a repository with two providers. It needs Git. */
@Tag("servers")
class TckResultsTest {

    private static final String REPORT = """
            Leasehold TCK: server 1.0
            took 65 s
            1.1   required   store  passed
            3.4   required   store  untested
            """;
    private static final String HEADING = "| test | commit | server | time | rules passed | failed | untested |";

    @TempDir
    Path clone;

    @BeforeEach
    void recordBothProviders() throws Exception {
        shell("git init -q");
        write(".gitignore", "target");
        write("docs/testing.md", HEADING + "\n");
        write("provider-a/src/test/ATckTest.java", "");
        commit("provider-b/member/src/test/BTckTest.java");
        recordRunOf("ATckTest");
        recordRunOf("BTckTest");
    }

    @Test
    void eachRowKeepsItsCommitUntilItRunsAgain() throws Exception {
        String first = shell("git rev-parse --short=8 HEAD").strip();
        String second = commit("api/src/main/Lease.java");

        assertThat(recordRunOf("ATckTest").lines())
                .containsExactly(HEADING, row("ATckTest", second), row("BTckTest", first));
        assertThat(recordRunOf("BTckTest").lines())
                .containsExactly(HEADING, row("ATckTest", second), row("BTckTest", second));
    }

    @Test
    void uncommittedCodeIsNotRecorded() throws Exception {
        String before = Files.readString(clone.resolve("docs/testing.md"));
        write("provider-c/src/test/CTckTest.java", "");

        assertThat(recordRunOf("CTckTest")).isEqualTo(before);
    }

    private static String row(String test, String commit) {
        return "| `%s` | %s | server 1.0 | 1:05 | 1 | none | 3.4 |".formatted(test, commit);
    }

    /** Returns the page. */
    private String recordRunOf(String test) throws IOException, InterruptedException {
        write("target/%s/io.leasehold.%s.txt".formatted(test, test), REPORT);
        shell(". \"$0\"; record_results target/" + test + " \"$(tested_commit)\"");
        return Files.readString(clone.resolve("docs/testing.md"));
    }

    private String commit(String newFile) throws IOException, InterruptedException {
        write(newFile, "");
        shell("git add -A; git -c user.name=test -c user.email=test@example.com commit -q --no-gpg-sign -m change");
        return shell("git rev-parse --short=8 HEAD").strip();
    }

    private void write(String name, String content) throws IOException {
        Path file = clone.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    private String shell(String commands) throws IOException, InterruptedException {
        String script = Path.of("../../build/verify/results.sh").toRealPath().toString();
        Process process = new ProcessBuilder("bash", "-euo", "pipefail", "-c", commands, script)
                .directory(clone.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
