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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@code ./verify provider} writes the table of TCK results, in a repository with two providers. It needs Git. */
@Tag("servers")
class TckResultsTest {

    private static final String REPORT = """
            Leasehold TCK: server 1.0
            took 65 s
            1.1   required   store  passed
            3.4   required   store  untested
            """;
    private static final String CELLS = "| server 1.0 | 1:05 | 1 | none | 3.4 |";

    @TempDir
    Path clone;

    @BeforeEach
    void recordBothProviders() throws Exception {
        shell("git init -q");
        write(".gitignore", "target");
        write("docs/testing.md", "The table describes the commit 0.\n");
        write("provider-a/src/test/ATckTest.java", "");
        commit("provider-b/member/src/test/BTckTest.java");
        recordRunOf("ATckTest");
        recordRunOf("BTckTest");
    }

    @ParameterizedTest
    @ValueSource(strings = {"provider-a/src/main/A.java", "provider-b/README.md", "cli/src/main/Main.java"})
    void aRowStaysCurrentWhileItsCodeIsTheSame(String file) throws Exception {
        String commit = commit(file);

        assertThat(recordRunOf("ATckTest").lines())
                .containsExactly(
                        "The table describes the commit " + commit + ".",
                        "| `ATckTest` " + CELLS,
                        "| `BTckTest` " + CELLS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"provider-b/client/src/main/B.java", "api/src/main/Lease.java", "tck/pom.xml", "pom.xml"})
    void aRowOfOtherCodeIsMarkedUntilItRunsAgain(String file) throws Exception {
        String tested = shell("git rev-parse --short=8 HEAD").strip();
        commit(file);
        recordRunOf("ATckTest");
        commit("api/src/main/Later.java");

        assertThat(recordRunOf("ATckTest").lines())
                .endsWith("| `ATckTest` " + CELLS, "| `BTckTest` (older: " + tested + ") " + CELLS);
        assertThat(recordRunOf("BTckTest").lines()).endsWith("| `ATckTest` " + CELLS, "| `BTckTest` " + CELLS);
    }

    @Test
    void uncommittedCodeIsNotRecorded() throws Exception {
        String before = Files.readString(clone.resolve("docs/testing.md"));
        write("provider-c/src/test/CTckTest.java", "");

        assertThat(recordRunOf("CTckTest")).isEqualTo(before);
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
