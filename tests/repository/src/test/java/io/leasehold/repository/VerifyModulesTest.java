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

/** {@code ./verify} with the real Maven, on a library and a shop that needs it. Their POM has ours as its parent. */
@Tag("slow")
class VerifyModulesTest {

    private static final String POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent>
                <groupId>io.leasehold</groupId>
                <artifactId>%s</artifactId>
                <version>%s</version>
                <relativePath>%s</relativePath>
              </parent>
              <artifactId>%s</artifactId>
              %s
            </project>
            """;
    private static final String MODULES = """
            <packaging>pom</packaging>
            <modules><module>bom</module><module>library</module><module>shop</module></modules>
            """;
    private static final String NEEDS_LIBRARY = """
            <dependencies>
              <dependency>
                <groupId>io.leasehold</groupId>
                <artifactId>library</artifactId>
                <version>${project.version}</version>
              </dependency>
            </dependencies>
            """;
    private static final String TEST = "class %s { @org.junit.jupiter.api.Test void runs() throws Exception { %s } }";

    @TempDir
    Path project;

    @BeforeEach
    void writeProject() throws Exception {
        Path root = Path.of("../..").toRealPath();
        String version = run(0, "sed -n 's|^  <version>\\(.*\\)</version>.*|\\1|p' '%s/pom.xml'".formatted(root))
                .strip();
        run(0, "cp -R '%s'/{verify,build,bom} .".formatted(root));
        write("pom.xml", POM.formatted("leasehold-parent", version, project.relativize(root), "both", MODULES));
        write("library/pom.xml", POM.formatted("both", version, "..", "library", ""));
        write("library/src/main/java/Library.java", "class Library {}");
        write("shop/pom.xml", POM.formatted("both", version, "..", "shop", NEEDS_LIBRARY));
        write("shop/src/test/java/ShopTest.java", TEST.formatted("ShopTest", "new Library();"));
    }

    @Test
    void noTestRunsAgainstTheInstalledJarOfAModuleThatDoesNotCompile() throws Exception {
        run(0, "root=$PWD; . build/maven.sh; maven -B -DskipTests install");
        write("library/src/main/java/Library.java", "class Library { Missing field; }");

        assertThat(run(1, "bash verify all"))
                .contains("Library.java", "NOT RUN, because another module failed: shop")
                .endsWith("tests: 0 passed, 0 failed, 0 skipped\n");
        assertThat(run(1, "bash verify --projects=shop")).contains("Library.java");
        assertThat(run(64, "bash verify -rf:shop")).contains("from the local repository");
    }

    @Test
    void aFailedTestFailsTheStepAndLetsTheOtherModulesRun() throws Exception {
        write("library/src/test/java/LibraryTest.java", TEST.formatted("LibraryTest", "assert false : \"sold out\";"));

        assertThat(run(1, "bash verify all")).contains("sold out").endsWith("tests: 1 passed, 1 failed, 0 skipped\n");
    }

    @Test
    void aJvmThatEndsInATestFailsTheStep() throws Exception {
        write("shop/src/test/java/ShopTest.java", TEST.formatted("ShopTest", "System.exit(0);"));

        assertThat(run(1, "bash verify all")).contains("verify: build failed", "on project shop");
    }

    @Test
    void aJvmThatExceedsItsTimeFailsTheStep() throws Exception {
        write("shop/src/test/java/ShopTest.java", TEST.formatted("ShopTest", "Thread.sleep(60_000);"));

        assertThat(run(1, "bash verify all -Dsurefire.timeout=2"))
                .contains("There was a timeout", "DID NOT END: ShopTest");
    }

    /** The second run begins after the library's test has failed, and ends before the first one. */
    @Test
    void aSecondRunInTheCheckoutHidesNoFailure() throws Exception {
        write("library/src/test/java/LibraryTest.java", TEST.formatted("LibraryTest", "assert false;"));
        write("shop/src/test/java/ShopTest.java", TEST.formatted("ShopTest", """
                var second = new ProcessBuilder("bash", "../verify", "--projects=bom");
                assert second.redirectOutput(ProcessBuilder.Redirect.DISCARD).start().waitFor() == 0;
                """));

        assertThat(run(1, "bash verify all")).contains("verify: build failed");
    }

    private void write(String name, String content) throws IOException {
        Path file = project.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    /** What Maven installs stays in the project. */
    private String run(int exitCode, String commands) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", commands);
        builder.environment()
                .put(
                        "MAVEN_ARGS",
                        "-P!linters,!gates -Dmaven.repo.local=%s -Dmaven.repo.local.tail=%s"
                                .formatted(
                                        project.resolve("target/repository"), System.getProperty("localRepository")));
        Process process =
                builder.directory(project.toFile()).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
