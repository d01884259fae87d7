package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.tck.FaultProxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests that get no answer end in the server too, and give up their connections. */
@Tag("servers")
@Tag("slow")
class AbandonedRequestsTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "postgresql | update leasehold set written = 1 | select count(*) from pg_stat_activity where wait_event_type = 'Lock'",
                "postgresql | lock table leasehold | select count(*) from pg_stat_activity where wait_event_type = 'Lock'",
                "mariadb | update leasehold set written = 1 | select count(*) from information_schema.processlist where info like 'update%'"
            })
    @SuppressWarnings("try") // the client closes while the lock is still there
    void r10_13_noStatementStaysBehindALock(String product, String lock, String countBlocked) throws Exception {
        try (SqlServer server =
                        product.equals("mariadb") ? SqlServer.mariaDb(directory) : SqlServer.postgres(directory);
                LeaseClient client = LeaseClient.open(server.url());
                Connection console = DriverManager.getConnection(server.url())) {
            LeaseSpec spec = LeaseSpec.of("job").ttl(Duration.ofSeconds(3));
            client.acquire(spec).release();
            console.setAutoCommit(false);
            console.createStatement().execute(lock);

            CompletableFuture<Lease> call = client.acquireAsync(spec, Duration.ZERO);
            await().until(() -> !server.run(countBlocked).equals("0"));

            assertThatThrownBy(call::join).hasCauseInstanceOf(LeaseException.class);

            // The client goes on releasing the attempt for minutes (rule 10.6), each time with a new statement.
            String countAbandoned = countBlocked
                    + (product.equals("mariadb") ? " and time >= 5" : " and query_start <= now() - interval '5 s'");
            await().atMost(Duration.ofSeconds(25))
                    .during(Duration.ofSeconds(15))
                    .until(() -> server.run(countAbandoned).equals("0"));

            client.close();
            await().atMost(Duration.ofSeconds(25))
                    .during(Duration.ofSeconds(2))
                    .until(() -> server.run(countBlocked).equals("0"));
        }
    }

    @Test
    @SuppressWarnings("try") // the resource is only held
    void r10_12_aSilentHeartbeatGivesItsOnlyConnectionToTheSecondTry() throws Exception {
        try (SqlServer server = SqlServer.postgres(directory);
                FaultProxy proxy = ServerFixture.proxyTo(server.port());
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.url(proxy.address().getPort()));
            pool.setMaximumPoolSize(2);
            try (LeaseClient client = LeaseClient.builder()
                            .provider(JdbcLeases.using(pool))
                            .open();
                    Lease lease = client.acquire("job");
                    Connection unused = pool.getConnection()) {
                await().until(() -> lease.remaining().toSeconds() < 11);

                long before = proxy.connections();
                proxy.silenceOpenConnections();

                await().atMost(Duration.ofSeconds(20))
                        .during(LeaseSpec.DEFAULT_TTL)
                        .until(lease::isHeld);
                assertThat(proxy.connections()).as("the control").isGreaterThan(before);
            }
        }
    }
}
