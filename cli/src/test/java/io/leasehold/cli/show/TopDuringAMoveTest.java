package io.leasehold.cli.show;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.Invocation;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code top} with two stores, of which one is a Redis that has just taken over. */
@NullMarked
@Tag("servers")
@Tag("slow")
class TopDuringAMoveTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theGracePeriodOfEitherStoreShows(boolean isOldStore, @TempDir Path directory) throws Exception {
        try (RunningServer redis = new RedisLauncher(directory.resolve("redis")).start()) {
            String files = "file:" + directory.resolve("leases");
            String from = isOldStore ? redis.uri() : files;
            try (LeaseClient leases = LeaseClient.open(from)) {
                leases.acquire(LeaseSpec.of("job").ttl(Duration.ofHours(1)), Duration.ofMinutes(1))
                        .close();
            }
            String to = isOldStore ? files : redis.uri();
            assertThat(Invocation.of("move", "--begin", "--provider", from, "--moving-to", to)
                            .exitCode())
                    .isZero();
            promote(redis);
            Invocation top = Invocation.of("top", "--looks=1", from, "--moving-to", to);
            assertThat(top.out()).as(top.err()).contains("Grace period", "more with a ttl of 1 h");
        }
    }

    private static void promote(RunningServer redis) throws IOException {
        try (Socket admin = new Socket("127.0.0.1", redis.port())) {
            String commands = "replicaof 127.0.0.1 " + redis.port() + "\r\nreplicaof no one\r\nquit\r\n";
            admin.getOutputStream().write(commands.getBytes(StandardCharsets.US_ASCII));
            assertThat(admin.getInputStream()).hasContent("+OK\r\n+OK\r\n+OK");
        }
    }
}
