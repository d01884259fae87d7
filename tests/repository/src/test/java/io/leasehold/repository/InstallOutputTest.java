package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code build/install} prints in a copy where Maven is a script. */
@NullMarked
@DisabledOnOs(OS.WINDOWS)
class InstallOutputTest {

    private static final Path ROOT = Path.of("../..");
    private static final String MAVEN = """
            #!/bin/sh
            [ "$1" != -version ] || exec echo 'Apache Maven 3.10.3'
            printf '%s\\n' "$@" >arguments
            echo '[INFO] Building Leasehold API 1.2.3       [2/9]'
            echo 'WARNING: noise of the JVM' >&2
            """;

    @TempDir
    Path copy;

    @Test
    void aGreenRunShowsItsModulesAndEndsWithTheDependency() throws Exception {
        assertThat(install("build/install", 0, "echo '[INFO] BUILD SUCCESS'"))
                .contains("2/9  Leasehold API\n")
                .doesNotContain("noise", "[INFO]")
                .endsWith("""
                        <dependency>
                          <groupId>io.leasehold</groupId>
                          <artifactId>leasehold-provider-local</artifactId>
                          <version>1.2.3</version>
                        </dependency>
                        """);
        assertThat(copy.resolve("target/install.log")).content().contains("noise");
    }

    @Test
    void aFailureShowsMavensErrorAlsoAfterAClean() throws Exception {
        String output = install("build/install clean", 3, """
                rm -rf target
                echo '[ERROR] Failed to execute goal on project api: Could not resolve dependencies'
                exit 3
                """);

        assertThat(output)
                .contains("Could not resolve dependencies", "target/install.log")
                .doesNotContain("noise", "<dependency>");
    }

    @Test
    void aMavenThatCannotBeginShowsItsLastWords() throws Exception {
        assertThat(install("build/install", 1, "echo 'the POM cannot be read'; exit 1"))
                .contains("the POM cannot be read");
    }

    @Test
    void mavensHelpIsShownAndClaimsNoInstallation() throws Exception {
        assertThat(install("build/install --help", 0, "echo 'usage: mvn'"))
                .contains("usage: mvn")
                .doesNotContain("<dependency>");
    }

    @Test
    void argumentsGoToMavenAlsoUnderSh() throws Exception {
        install("sh build/install -o '-Dmaven.repo.local=/my jars'", 0, "");

        assertThat(Files.readAllLines(copy.resolve("arguments")))
                .endsWith("-o", "-Dmaven.repo.local=/my jars", "install");
    }

    @Test
    void theManualsLineForWindowsBuildsTheSameModules() throws Exception {
        install("build/install", 0, "");

        List<String> arguments = Files.readAllLines(copy.resolve("arguments"));
        String modules = arguments.get(arguments.indexOf("-pl") + 1);
        assertThat(Files.readString(ROOT.resolve("docs/operate/install.md")))
                .contains("mvnw.cmd -Dquick -pl \"" + modules + "\" install");
    }

    private String install(String command, int exitCode, String maven) throws Exception {
        Files.writeString(copy.resolve("mvn"), MAVEN + maven);
        Files.writeString(copy.resolve("pom.xml"), "<project>\n  <version>1.2.3</version>\n</project>\n");
        String script = "cp -R \"$0/build\" . && chmod +x mvn && " + command;
        ProcessBuilder builder =
                new ProcessBuilder("sh", "-c", script, ROOT.toRealPath().toString());
        builder.environment().put("PATH", copy + File.pathSeparator + System.getenv("PATH"));
        Process install =
                builder.directory(copy.toFile()).redirectErrorStream(true).start();
        String output = new String(install.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(install.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
