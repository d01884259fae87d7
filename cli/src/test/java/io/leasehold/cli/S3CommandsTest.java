package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.servers.MinioLauncher;
import io.leasehold.servers.RunningServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("servers")
@Isolated // sets properties of the JVM
class S3CommandsTest {

    @Test
    void forgetRefusesAServerThatFailsTheTestOfDeletions(@TempDir Path directory) {
        System.setProperty("aws.accessKeyId", MinioLauncher.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", MinioLauncher.SECRET_KEY);
        try (RunningServer server = new MinioLauncher(directory, "test").start()) {
            String uri = server.uri() + "&region=us-east-1";
            Invocation forget = Invocation.of("forget", "", "--idle", "7d", "--provider", uri);
            assertThat(forget.exitCode()).isNotZero();
            assertThat(forget.err()).contains("this store cannot delete records");
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }
}
