package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A job has left a minimum hold and has exited. The database restarts before its next run. */
@Tag("servers")
@Tag("slow")
class HoldAcrossRestartTest {

    private static final LeaseSpec JOB =
            LeaseSpec.of("nightly").ttl(Duration.ofSeconds(3)).minimumHold(Duration.ofSeconds(15));

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "mariadb"})
    void r17_2_theNextRunIsNotSkipped(String product, @TempDir Path directory) throws Exception {
        try (SqlServer server =
                product.equals("mariadb") ? SqlServer.mariaDb(directory) : SqlServer.postgres(directory)) {
            Instant end;
            try (LeaseClient first = LeaseClient.open(server.url())) {
                first.acquire(JOB).release();
                end = first.inspect(JOB.key()).orElseThrow().expiresAt();
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> Instant.now().isAfter(end));
            server.process().restart();
            try (LeaseClient next = LeaseClient.open(server.url());
                    Lease run = next.acquire(JOB, Duration.ofSeconds(1))) {
                assertThat(run.isHeld()).isTrue();
            }
        }
    }
}
