package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.FencingToken;
import io.leasehold.servers.AzuriteLauncher;
import io.leasehold.servers.RunningServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands on Azurite, with the jars of all other providers beside those of Azure. */
@Tag("servers")
@Tag("slow")
class AzureBlobCommandsTest {

    @Test
    void aJobRunsAndDoctorWarnsOfTheEmulator(@TempDir Path directory) throws Exception {
        try (RunningServer server = new AzuriteLauncher(directory, "test").start()) {
            String uri = server.uri();
            Path token = directory.resolve("token-of-job");
            Invocation exec = Invocation.of(
                    "exec", "--provider", uri, "Reports/nightly", "--", "sh", "-c", "echo $LEASEHOLD_TOKEN >" + token);
            assertThat(exec.exitCode()).as(exec.err()).isZero();
            assertThat(Invocation.of("list", "--provider", uri).out())
                    .contains(
                            "Reports/nightly",
                            FencingToken.parse(Files.readString(token).strip()).toString());

            Invocation doctor = Invocation.of("doctor", uri);
            assertThat(doctor.out() + doctor.err())
                    .contains("forgets-keys", "emulator Azurite", "Remove create=true")
                    .doesNotContain(AzuriteLauncher.KEY);
        }
    }
}
