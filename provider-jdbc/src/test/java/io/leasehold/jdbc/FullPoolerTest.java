package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A pooler refuses a login with a state that it gives to all its errors. */
class FullPoolerTest {

    private final AtomicInteger logins = new AtomicInteger();

    private LeaseClient openAfterTwoRefusals(SQLException refusal) {
        String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
        DataSource source = (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("getConnection")) {
                        return method.invoke(this, arguments);
                    } else if (logins.incrementAndGet() <= 2) {
                        throw refusal;
                    }
                    return DriverManager.getConnection(url);
                });
        return LeaseClient.builder().provider(JdbcLeases.using(source)).open();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            08P01 | FATAL: no more connections allowed (max_client_conn)
            08P01 | FATAL: client connections exceeded (max_db_client_connections)
            08P01 | FATAL: client connections exceeded (max_user_client_connections)
            XX000 | FATAL: Max client connections reached
            XX000 | FATAL: max clients reached in session mode
            """)
    void aLoginIsRepeatedIfThePoolerIsFull(String state, String message) throws Exception {
        try (LeaseClient leases = openAfterTwoRefusals(new SQLException(message, state))) {
            assertThat(leases.tryAcquire("k")).isPresent();
        }
    }

    @Test
    void alsoIfAPoolWrapsTheRefusal() throws Exception {
        SQLException full = new SQLException("FATAL: no more connections allowed (max_client_conn)", "08P01");
        try (LeaseClient leases =
                openAfterTwoRefusals(new SQLTransientConnectionException("request timed out", "08P01", full))) {
            assertThat(leases.tryAcquire("k")).isPresent();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            08P01 | FATAL: no such database: shop
            XX000 | FATAL: Tenant or user not found
            28P01 | FATAL: password authentication failed for user "max_client"
            """)
    void anyOtherRefusalFailsAtOnce(String state, String message) {
        assertThatThrownBy(() -> openAfterTwoRefusals(new SQLException(message, state)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining(message);
        assertThat(logins).hasValue(1);
    }

    @Test
    @Tag("servers")
    @Tag("slow")
    void theOpeningWaitsForAPlaceInPgBouncer(@TempDir Path ofServer, @TempDir Path ofPooler) throws Exception {
        List<Connection> others = new ArrayList<>();
        try (SqlServer server = SqlServer.postgres(ofServer);
                SqlServer pooler = SqlServer.pgBouncer(ofPooler, server, "transaction")) {
            assertThatThrownBy(() -> {
                        while (others.size() < 1000) {
                            others.add(DriverManager.getConnection(pooler.url()));
                        }
                    })
                    .hasMessageContaining("max_client_conn");
            CompletableFuture<LeaseClient> opening =
                    CompletableFuture.supplyAsync(() -> LeaseClient.open(pooler.url()));
            await().atMost(Duration.ofMinutes(1)).until(() -> opening.isDone() || refusals(pooler) >= 6);
            for (Connection other : others) {
                other.close();
            }
            try (LeaseClient leases = opening.join()) {
                assertThat(leases.tryAcquire("k")).isPresent();
            }
        }
    }

    private static long refusals(SqlServer pooler) {
        return pooler.process()
                .logTail()
                .lines()
                .filter(line -> line.contains("pooler error: no more connections"))
                .count();
    }
}
