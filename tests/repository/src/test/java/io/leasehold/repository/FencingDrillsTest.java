package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.manifest.ManifestStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Drills the how-tos on gates that need no server. Each write adds one to the stored data. */
class FencingDrillsTest {

    /** Calls the method {@code write(Lease)} for each order. The drill holds it up between the grant and the write. */
    static final String UNDER_A_LEASE = """
            public void serve(long order) throws Exception {
                try (Lease lease = leases.acquire("orders", Duration.ofSeconds(5))) {
                    work.perform(order, () -> write(lease));
                }
            }
            """;

    @TempDir
    Path directory;

    /** The column {@code writes} counts the updates that were committed. */
    private static DriverManagerDataSource orders() {
        var database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", "sa", "");
        new JdbcTemplate(database).execute("""
                CREATE TABLE orders (id INT PRIMARY KEY, state VARCHAR(20), writes INT);
                INSERT INTO orders SELECT x, 'paid', 0 FROM SYSTEM_RANGE(1, 100)""");
        return database;
    }

    private static PageCode countingUpdates(String block) {
        return PageCode.of("fence-writes", block)
                .replacing("state = 'shipped'", "$0, writes = writes + 1")
                .with("""
                import javax.sql.DataSource;
                import org.springframework.jdbc.core.JdbcTemplate;
                public Object read() { return new JdbcTemplate(given(DataSource.class)).queryForObject("SELECT SUM(writes) FROM orders", Long.class); }
                """);
    }

    @Test
    void theSqlGate() throws Exception {
        PageCode code =
                countingUpdates("JdbcFencingGate.on").with(UNDER_A_LEASE).with("""
                import java.sql.*;
                public void start() throws Exception {
                    try (Connection database = given(DataSource.class).getConnection()) { JdbcFencingGate.createTable(database); }
                }
                void write(Lease lease) throws Exception {
                    try (Connection database = given(DataSource.class).getConnection()) { ship(database, 7, lease.fence()); }
                }
                """);
        new Drill(code, directory, orders()).runFencedWrites();
    }

    @Test
    void fencedTransactions() throws Exception {
        PageCode code = countingUpdates("class Shipping")
                .replacing("return sql", "work.beginIgnoringInterrupt(); $0")
                .with("""
                public void start() { startSpring(); }
                public void serve(long order) { bean(Shipping.class).ship(order); work.finish(order); }
                """);
        DriverManagerDataSource database = orders();
        var properties = Map.of(
                "leasehold.fenced-transactions",
                PageCode.property("fence-writes", "leasehold.fenced-transactions"),
                "spring.datasource.url",
                database.getUrl());
        new Drill(code, directory, database, properties, bootsSql()).runFencedWrites();
    }

    static AutoConfigurations bootsSql() {
        return AutoConfigurations.of(
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class,
                JdbcTemplateAutoConfiguration.class,
                TransactionAutoConfiguration.class);
    }

    @Test
    void theFileGate() throws Exception {
        Files.createFile(directory.resolve("orders.csv"));
        PageCode code = PageCode.of("fence-writes", "FencingGate.file")
                .with(UNDER_A_LEASE)
                .with("""
                void write(Lease lease) throws Exception { save("x".repeat(read() + 1), lease.fence()); }
                public Integer read() throws Exception { return Files.readString(directory.resolve("orders.csv")).length(); }
                """);
        new Drill(code, directory).runFencedWrites();
    }

    @Test
    void aSingleWriter() throws Exception {
        PageCode code = singleWriter().with("""
                public Object read() throws Exception { return Files.size(directory.resolve("orders")); }
                """);
        new Drill(code, directory, FencingGate.inMemory()).runFencedWrites();
    }

    @Test
    void noOlderWriterChangesWhatANewWriterHasRead() throws Exception {
        writeLateBeforeTheSuccessorWrites(singleWriter());
    }

    @Test
    void aWriterThatDoesNotEnterTheGateIsNoticed() throws Exception {
        PageCode code = singleWriter().replacing("gate.enter\\(fence\\);", "");
        assertThatThrownBy(() -> writeLateBeforeTheSuccessorWrites(code))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the stored orders, which the new writer has already read");
    }

    /** The successor only reads, because its first write would close the gate even if its promotion has not. */
    private void writeLateBeforeTheSuccessorWrites(PageCode singleWriter) throws Exception {
        PageCode code = singleWriter.with("""
                public Object read() throws Exception { return writer.isWriter() ? Optional.of(Files.size(directory.resolve("orders"))) : Optional.empty(); }
                """);
        try (Drill drill = new Drill(code, directory, FencingGate.inMemory())) {
            List<DrillInstance> both = drill.instances();
            drill.passUntil("a writer is promoted", () -> isWriter(both.get(0)) || isWriter(both.get(1)));
            int old = isWriter(both.get(0)) ? 0 : 1;
            DrillInstance successor = both.get(1 - old);
            AtomicInteger refused = new AtomicInteger();
            drill.holdUp(() -> {
                try {
                    both.get(old).serve(1);
                } catch (StaleTokenException e) {
                    refused.incrementAndGet();
                }
            });
            drill.beginOutage();
            drill.endOutage(1 - old);
            drill.passUntil("the successor is promoted", () -> isWriter(successor));
            Object atPromotion = successor.read();
            drill.letGo();

            assertThat(successor.read())
                    .as("the stored orders, which the new writer has already read")
                    .isEqualTo(atPromotion);
            assertThat(refused).as("late writes that the gate has refused").hasValue(1);
        }
    }

    private static boolean isWriter(DrillInstance instance) throws Exception {
        return !instance.read().equals(Optional.empty());
    }

    /** The drill holds a write up just before the gate. */
    private PageCode singleWriter() throws Exception {
        Files.createFile(directory.resolve("orders"));
        return PageCode.of("single-writer", "openOrders")
                .replacing("fence -> (.*)\\);", "fence -> { work.beginIgnoringInterrupt(); return $1; });")
                .replacing("CREATE|APPEND", "StandardOpenOption.$0")
                .with("""
                final FencingGate gate = given(FencingGate.class);
                final SingleWriter writer = closedAtShutdown(openOrders(gate));
                final Semaphore oneAtATime = new Semaphore(1);
                public void serve(long order) throws Exception {
                    if (!oneAtATime.tryAcquire()) {
                        throw new LeaseUnavailableException("this instance is busy");
                    }
                    try {
                        store(writer, gate, directory.resolve("orders"), "x");
                        work.finish(order);
                    } finally {
                        oneAtATime.release();
                    }
                }
                """);
    }

    @Test
    void aManifest() throws Exception {
        PageCode code = PageCode.of("keep-data-in-a-bucket", "void publish").with("""
                import static java.nio.charset.StandardCharsets.UTF_8;
                import io.leasehold.manifest.*;
                final FencedManifest manifest = FencedManifest.of(given(ManifestStore.class));
                public void serve(long order) throws Exception {
                    try (Lease lease = leases.acquire("orders", Duration.ofSeconds(5))) {
                        publish(manifest, lease.fence(), List.of("segment-" + lease.token()));
                        work.finish(order);
                    }
                }
                void upload(String segment) { work.begin(); }
                public Object read() throws Exception { return new String(manifest.read().content(), UTF_8).lines().count(); }
                """);
        new Drill(code, directory, ManifestStore.inMemory()).runFencedWrites();
    }
}
