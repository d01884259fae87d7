package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.leasehold.recordstore.spi.KeyNames;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What it costs to read many keys, in statements. */
class BatchedReadsTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    private final AtomicInteger statements = new AtomicInteger();

    @TempDir
    private Path directory;

    @Test
    void onH2() throws Exception {
        readsInBatches("jdbc:h2:mem:batched-reads;DB_CLOSE_DELAY=-1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("servers")
    void onPostgresqlAndMariadb(boolean isPostgresql) throws Exception {
        try (SqlServer server = isPostgresql ? SqlServer.postgres(directory) : SqlServer.mariaDb(directory)) {
            readsInBatches(server.url());
        }
    }

    /** A plan that the server has kept for a small table would read all rows of the grown one. */
    @Test
    @Tag("servers")
    void postgresqlKeepsNoPlanForManyKeys() throws Exception {
        List<Connection> connections = new CopyOnWriteArrayList<>();
        try (SqlServer server = SqlServer.postgres(directory);
                LeaseClient client = LeaseClient.builder()
                        .provider(JdbcLeases.at(
                                () -> {
                                    Connection connection = DriverManager.getConnection(server.url());
                                    connections.add(connection);
                                    return connection;
                                },
                                1))
                        .open()) {
            List<String> keys =
                    IntStream.range(0, 200).mapToObj(number -> "k" + number).toList();
            for (int i = 0; i < 20; i++) {
                assertThat(client.inspectAll(keys)).isEmpty();
            }
            assertThat(connections).isNotEmpty().allSatisfy(connection -> {
                try (Statement statement = connection.createStatement();
                        ResultSet kept = statement.executeQuery(
                                "select 1 from pg_prepared_statements where cardinality(parameter_types) > 100")) {
                    assertThat(kept.next()).isFalse();
                }
            });
        }
    }

    private void readsInBatches(String url) throws Exception {
        try (LeaseClient holder = LeaseClient.open(url);
                LeaseClient counted = openCounted(url)) {
            aRefusedCallReadsFortyPermitsWithAFewStatements(holder, counted);
            List<String> keys = IntStream.range(0, 300)
                    .mapToObj(number -> (number % 2 == 0 ? "order/Größe %" : "order/größe %") + number / 2)
                    .toList();
            for (String key : keys) {
                holder.acquire(key, LONG).close();
            }
            aListReads256KeysWithEachStatement(counted, keys);
            assertThat(counted.inspectAll(List.of("a", keys.get(0), "b"))).containsOnlyKeys(keys.get(0));
            assertThat(counted.inspectAll(List.of("a"))).isEmpty();
            aDamagedRecordHidesNoOther(counted, keys, url);
        }
    }

    private void aRefusedCallReadsFortyPermitsWithAFewStatements(LeaseClient holder, LeaseClient counted)
            throws InterruptedException {
        LeaseSpec spec = LeaseSpec.of("printers").ttl(Duration.ofHours(1));
        List<Lease> held = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            held.add(Permits.of(holder, spec, 40).acquire(LONG));
        }
        statements.set(0);
        assertThat(Permits.of(counted, spec, 40).tryAcquire()).isEmpty();
        assertThat(statements.get()).isBetween(1, 5);
        held.forEach(Lease::close);
    }

    /** Two of the statements list the names. */
    private void aListReads256KeysWithEachStatement(LeaseClient counted, List<String> keys)
            throws InterruptedException {
        statements.set(0);
        assertThat(counted.admin().list("order/", LONG))
                .extracting(LeaseRecord::key)
                .containsExactlyInAnyOrderElementsOf(keys);
        assertThat(statements.get()).isBetween(4, 5);
    }

    private static void aDamagedRecordHidesNoOther(LeaseClient client, List<String> keys, String url)
            throws InterruptedException {
        SqlFixture.run(url, "update leasehold set record = 'x' where name = '" + KeyNames.of(keys.get(7)) + "'");
        List<InvalidLeaseRecordException> unreadable = new ArrayList<>();
        assertThat(client.admin().list("order/", LONG, unreadable::add)).hasSize(keys.size() - 1);
        assertThat(unreadable).singleElement().asString().contains(keys.get(7));
    }

    private LeaseClient openCounted(String url) {
        ConnectionSource source = () -> {
            Connection connection = DriverManager.getConnection(url);
            InvocationHandler counting = (proxy, method, arguments) -> {
                statements.addAndGet(method.getName().equals("prepareStatement") ? 1 : 0);
                try {
                    return method.invoke(connection, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            };
            return (Connection)
                    Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, counting);
        };
        return LeaseClient.builder().provider(JdbcLeases.at(source, 1)).open();
    }
}
