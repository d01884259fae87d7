package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code ./verify} prints in a copy without Git, where Maven is a script. */
@EnabledOnOs(OS.LINUX)
class VerifyOutputTest {

    private static final String MAVEN = """
            #!/bin/sh
            [ "$1" != -version ] || exec echo 'Apache Maven 3.10.3'
            echo '[INFO] Building Leasehold API 0.1.0-SNAPSHOT       [2/9]'
            echo 'WARNING: noise of the JVM' >&2
            """;

    @TempDir
    Path copy;

    @Test
    void aGreenRunShowsItsModulesAndItsCounts() throws Exception {
        String output = verify(0, """
                echo '[INFO] Tests run: 5, Failures: 0, Errors: 0, Skipped: 1'
                echo '[INFO] BUILD SUCCESS'
                """);

        assertThat(output)
                .contains("2/9  Leasehold API\n")
                .doesNotContain("noise", "[INFO]")
                .endsWith("tests: 4 passed, 0 failed, 1 skipped\n");
        assertThat(copy.resolve("target/verify/fast.log")).content().contains("noise");
    }

    @Test
    void aFailureShowsItsAssertionItsSeedAndItsLog() throws Exception {
        String output = verify(1, """
                mkdir -p api/surefire-reports
                printf 'noise\\nin the order of -Dleasehold.seed=42\\n' >api/surefire-reports/a.OrderTest-output.txt
                touch -d '1 minute' api/surefire-reports/*
                echo '[ERROR] Tests run: 1, Failures: 1, Errors: 0, Skipped: 0, Time elapsed: 1 s <<< FAILURE! -- in a.OrderTest'
                echo '[ERROR] a.OrderTest.ships -- Time elapsed: 1 s <<< FAILURE!'
                echo 'expected: 1 but was: 2'
                echo '[INFO] BUILD FAILURE'
                """);

        assertThat(output)
                .contains("expected: 1 but was: 2", "seed=42", "api/surefire-reports/a.OrderTest-output.txt")
                .doesNotContain("noise");
    }

    @Test
    void aMavenThatCannotBeginShowsItsLastWords() throws Exception {
        assertThat(verify(1, "echo 'the POM cannot be read'; exit 1")).contains("the POM cannot be read");
    }

    @Test
    void anErrorOfAnUnknownFormIsShownAlthoughMuchFollowsIt() throws Exception {
        assertThat(verify(1, "echo '[ERROR] the licence is missing'; seq 50; echo '[INFO] BUILD SUCCESS'"))
                .contains("the licence is missing");
    }

    private String verify(int exitCode, String maven) throws Exception {
        Files.writeString(copy.resolve("mvn"), MAVEN + maven);
        String script = "cp -R \"$0/verify\" \"$0/build\" . && chmod +x mvn && bash verify";
        ProcessBuilder builder = new ProcessBuilder(
                "sh", "-c", script, Path.of("../..").toRealPath().toString());
        builder.environment().put("PATH", copy + File.pathSeparator + System.getenv("PATH"));
        Process verify =
                builder.directory(copy.toFile()).redirectErrorStream(true).start();
        String output = new String(verify.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(verify.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
