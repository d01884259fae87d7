package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaseClient;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On MySQL, each connection that the provider borrows costs a round trip. */
@NullMarked
@Tag("servers")
@Tag("slow")
class SlowBorrowingTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration LATE = Duration.ofMillis(600);

    private static final class CountingPool extends HikariDataSource {
        private final AtomicInteger loans = new AtomicInteger();

        CountingPool(String url) {
            setJdbcUrl(url);
            setMaximumPoolSize(ApplicationPool.SIZE);
        }

        @Override
        public Connection getConnection() throws SQLException {
            loans.incrementAndGet();
            return super.getConnection();
        }

        int borrowed() {
            return getHikariPoolMXBean().getActiveConnections();
        }
    }

    @Test
    void r10_8_requestsToASlowServerShareAConnectionThatGoesBackLater(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.innoDb("mysql", directory);
                FaultProxy path = ServerFixture.proxyTo(server.port());
                CountingPool pool = new CountingPool(server.url(path.address().getPort()));
                LeaseClient leases =
                        LeaseClient.builder().provider(JdbcLeases.using(pool)).open()) {
            assertThat(loansOfThreeReads(leases, pool)).isEqualTo(3);
            assertThat(pool.borrowed()).isZero();

            path.delay(Direction.TO_CLIENT, LATE, LATE);
            assertThat(loansOfThreeReads(leases, pool)).isOne();

            path.heal();
            await().atMost(LONG).until(() -> pool.borrowed() == 0);
            assertThat(loansOfThreeReads(leases, pool)).isEqualTo(3);
        }
    }

    /** Only the first connection is slow here, as when the JVM has just started. */
    @Test
    void aSlowStartKeepsNoConnection(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.innoDb("mysql", directory);
                FaultProxy path = ServerFixture.proxyTo(server.port());
                HikariDataSource pool = new HikariDataSource() {
                    private final AtomicInteger loans = new AtomicInteger();

                    @Override
                    public Connection getConnection() throws SQLException {
                        path.heal();
                        Connection connection = super.getConnection();
                        if (loans.incrementAndGet() == 1) {
                            path.delay(Direction.TO_CLIENT, LATE, LATE);
                        }
                        return connection;
                    }
                }) {
            pool.setJdbcUrl(server.url(path.address().getPort()));
            try (LeaseClient leases =
                    LeaseClient.builder().provider(JdbcLeases.using(pool)).open()) {
                leases.ping();
                assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
            }
        }
    }

    private static int loansOfThreeReads(LeaseClient leases, CountingPool pool) throws InterruptedException {
        pool.loans.set(0);
        for (int i = 0; i < 3; i++) {
            assertThat(leases.inspect("orders")).isEmpty();
        }
        return pool.loans.get();
    }
}
