package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code build/shown} keeps of a document that fails. */
@EnabledOnOs(OS.LINUX)
class ShownLogsTest {

    @Test
    void theLogsOfAFailedDocumentOutliveTheNextDocument(@TempDir Path home) throws Exception {
        Files.createSymbolicLink(home.resolve("leasehold"), Path.of("/bin/true"));
        Path failing = Files.writeString(home.resolve("failing.md"), """
                ```sh
                mkdir target/try/day
                echo "no space left" >target/try/day/n2.log
                false
                ```
                """);
        Path passing = Files.writeString(home.resolve("passing.md"), """
                ```sh
                echo "all is well" >target/try/n1.log
                ```
                """);
        Process shown = new ProcessBuilder("../../build/shown", "--in", "" + home, "" + failing, "" + passing)
                .redirectErrorStream(true)
                .start();
        String output = new String(shown.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shown.waitFor()).as(output).isEqualTo(1);
        assertThat(output.lines().filter(line -> line.startsWith("The logs of ")))
                .singleElement()
                .satisfies(line -> {
                    Path kept = Path.of(line.replace("The logs of " + failing + " are in ", ""));
                    assertThat(kept.resolve("day/n2.log")).hasContent("no space left");
                    assertThat(kept.resolve("shell.log")).content().contains("ended with 1");
                });
    }
}
