package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code ./verify --resume} in a clone of its own, where Maven is a script that fails the simulation on request. It needs Git. */
@Tag("servers")
class VerifyResumeTest {

    private static final String MAVEN = """
            #!/bin/sh
            case $* in
            -version) echo 'Apache Maven 3.10.3' ;;
            *SimulationTest*) [ -e target/broken ] || printf '[INFO] Tests run: 1, Failures: 0, Errors: 0, Skipped: 0\\n[INFO] BUILD SUCCESS\\n' ;;
            *) echo '[INFO] BUILD SUCCESS' ;;
            esac
            """;

    @TempDir
    Path clone;

    private record Run(int exitCode, String output) {
        List<String> steps() {
            return output.lines()
                    .filter(line -> line.matches("verify: \\w+"))
                    .map(line -> line.substring("verify: ".length()))
                    .toList();
        }
    }

    @BeforeEach
    void makeClone() throws Exception {
        String copy = "cp -R \"$0/verify\" \"$0/build\" \"$0/.gitignore\" . && git init -q && mkdir -p docs target/bin"
                + " && tar -C \"$0\" -c tests/compatibility/src/test/resources/baseline | tar -x";
        Run made = run(List.of("sh", "-c", copy, Path.of("../..").toRealPath().toString()));
        assertThat(made.exitCode()).as(made.output()).isZero();
        assertThat(Files.writeString(clone.resolve("target/bin/mvn"), MAVEN)
                        .toFile()
                        .setExecutable(true))
                .isTrue();
    }

    @Test
    void goesOnWithWhatHasNotPassed() throws Exception {
        Path broken = Files.createFile(clone.resolve("target/broken"));
        assertThat(verify().exitCode()).isEqualTo(1);
        assertThat(verify("--resume").exitCode()).isEqualTo(1);
        Files.delete(broken);
        Files.writeString(clone.resolve("docs/testing.md"), "a row that a provider's step has recorded");

        Run resumed = verify("--resume");

        assertThat(resumed.exitCode()).as(resumed.output()).isZero();
        assertThat(resumed.steps()).containsExactly("simulation");
        assertThat(resumed.output()).containsPattern("build +ok +in an earlier run");
    }

    @Test
    void repeatsWhatHasPassedWithOtherFilesOrOptions() throws Exception {
        verify();
        assertThat(verify("--resume").steps()).isEmpty();
        Files.writeString(clone.resolve("Changed.java"), "class Changed {}");
        assertThat(verify("--resume").steps()).containsExactly("build", "simulation");
        assertThat(verify("--resume", "-Dleasehold.seeds=1").steps()).containsExactly("build", "simulation");
    }

    @Test
    void aStepThatFailsLosesItsEarlierSuccess() throws Exception {
        verify();
        Files.createFile(clone.resolve("target/broken"));
        assertThat(verify().steps()).containsExactly("build", "simulation");
        assertThat(verify("--resume").steps()).containsExactly("simulation");
    }

    private Run verify(String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("bash", "verify", "release", "build", "simulation"));
        command.addAll(List.of(options));
        return run(command);
    }

    private Run run(List<String> command) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(clone.toFile()).redirectErrorStream(true);
        builder.environment().put("PATH", clone.resolve("target/bin") + File.pathSeparator + System.getenv("PATH"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Run(process.waitFor(), output);
    }
}
