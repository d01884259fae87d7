package io.leasehold.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.tck.EveryFeature;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Users without privileges share a directory as the README says. */
@Tag("slow")
@Tag("root")
@EnabledOnOs(OS.LINUX)
class FileRightsTest {

    private static final String GROUP = "64000";

    @TempDir
    private Path directory;

    /** What each user runs. */
    public static void main(String[] arguments) throws InterruptedException {
        try (LeaseClient leases = LeaseClient.open(arguments[0]);
                Lease lease = leases.acquire("shared", Duration.ofSeconds(30))) {
            System.out.println("generation " + lease.token().generation());
        }
        EveryFeature.use(arguments[0]);
    }

    @Test
    void theRightsOfTheReadmeServeEveryFeature() throws Exception {
        String classPath = readableClassPath();
        Path leases = Files.createDirectory(directory.resolve("leases"));
        run(0, "chgrp", GROUP, leases.toString());
        run(0, "chmod", "2770", leases.toString());

        long first = generationIn(useAs(0, "64001", GROUP, classPath, leases));
        long second = generationIn(useAs(0, "64002", GROUP, classPath, leases));
        assertThat(second).as("both users have written the same record").isEqualTo(first + 1);
        assertThat(useAs(1, "64003", "64003", classPath, leases))
                .contains(leases.toString())
                .doesNotContain("generation");
    }

    private static long generationIn(String output) {
        Matcher generation = Pattern.compile("generation (\\d+)").matcher(output);
        assertThat(generation.find()).as(output).isTrue();
        return Long.parseLong(generation.group(1));
    }

    /** The build's own files may be closed to other users. */
    private String readableClassPath() throws Exception {
        List<String> copies = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(":", -1)) {
            if (!entry.isEmpty() && Files.exists(Path.of(entry))) {
                String copy = directory.resolve("entry-" + copies.size()).toString();
                run(0, "cp", "-r", entry, copy);
                copies.add(copy);
            }
        }
        run(0, "chmod", "-R", "a+rX", directory.toString());
        return String.join(":", copies);
    }

    private String useAs(int exitCode, String user, String group, String classPath, Path leases) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return run(
                exitCode,
                "setpriv",
                "--reuid",
                user,
                "--regid",
                user,
                "--groups",
                group,
                java,
                "-XX:-UsePerfData",
                "-cp",
                classPath,
                getClass().getName(),
                "file://" + leases);
    }

    private String run(int exitCode, String... command) throws Exception {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
