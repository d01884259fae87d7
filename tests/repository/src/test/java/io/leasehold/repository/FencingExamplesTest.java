package io.leasehold.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.recipe.SingleWriter;
import io.leasehold.testing.TestLeases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the manual's examples of gates, and proves that each refuses a late write. */
@NullMarked
@Timeout(120)
class FencingExamplesTest {

    private final LeaseClient leases = LeaseClient.open("local:" + UUID.randomUUID());
    private final Path directory;

    FencingExamplesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void closeTheClient() {
        leases.close();
    }

    void ship(Connection database, long orderId, Fence fence) throws Exception {
        String sql = "UPDATE orders SET state = 'shipped' WHERE id = ?";
        database.setAutoCommit(false); // the check and the write are one transaction
        try (PreparedStatement update = database.prepareStatement(sql)) {
            update.setLong(1, orderId);
            JdbcFencingGate.on(database).write(fence, update::executeUpdate);
            database.commit();
        } catch (Exception e) {
            database.rollback(); // the gate never commits or rolls back
            throw e;
        }
    }

    @Test
    void theSqlGateRefusesTheOldHolder() throws Exception {
        try (Connection database = DriverManager.getConnection("jdbc:h2:mem:");
                Statement sql = database.createStatement()) {
            sql.execute("CREATE TABLE orders (id INT, state VARCHAR(20))");
            sql.execute("INSERT INTO orders VALUES (1, 'paid'), (2, 'paid')");
            JdbcFencingGate.createTable(database);
            Fence old = nextFence();
            ship(database, 1, nextFence());
            assertThatThrownBy(() -> ship(database, 2, old)).isInstanceOf(StaleTokenException.class);
            int shipped = sql.executeUpdate("DELETE FROM orders WHERE state = 'shipped'");
            assertThat(shipped).isOne();
        }
    }

    void save(String orders, Fence fence) throws Exception {
        FencingGate gate = FencingGate.file(directory.resolve("orders.gate"));
        gate.write(fence, () -> Files.writeString(directory.resolve("orders.csv"), orders));
    }

    @Test
    void theFileGateRefusesTheOldHolder() throws Exception {
        Fence old = nextFence();
        save("new", nextFence());
        assertThatThrownBy(() -> save("late", old)).isInstanceOf(StaleTokenException.class);
        assertThat(directory.resolve("orders.csv")).hasContent("new");
    }

    SingleWriter openOrders(FencingGate gate) {
        return SingleWriter.open(leases, LeaseSpec.of("orders"), new SingleWriter.Listener() {
            @Override
            public void onPromoted(Fence fence) throws Exception {
                gate.enter(fence); // then repair what the last writer left half done
            }
        });
    }

    void store(SingleWriter writer, FencingGate gate, Path file, String order) throws Exception {
        writer.write(fence -> gate.write(fence, () -> Files.writeString(file, order, CREATE, APPEND)));
    }

    @Test
    void aPromotionShutsTheOldWriterOut() throws Exception {
        FencingGate gate = FencingGate.inMemory();
        Fence old = nextFence();
        try (SingleWriter writer = openOrders(gate)) {
            await().forever().until(writer::isWriter);
            assertThatThrownBy(() -> gate.enter(old)).isInstanceOf(StaleTokenException.class);
            store(writer, gate, directory.resolve("order"), "paid");
        }
        assertThat(directory.resolve("order")).hasContent("paid");
    }

    void publish(FencedManifest manifest, Fence fence, List<String> segments) throws Exception {
        FencedManifest.Writer writer = manifest.enter(fence); // refuses older writers from now on
        for (String segment : segments) {
            upload(segment);
            writer.update(content -> (new String(content, UTF_8) + segment + "\n").getBytes(UTF_8));
        }
    }

    private void upload(String segment) throws Exception {
        Files.createFile(directory.resolve(segment));
    }

    @Test
    void theManifestRefusesTheOldWriter() throws Exception {
        try (FencedManifest manifest = FencedManifest.of(ManifestStore.file(directory.resolve("MANIFEST")))) {
            FencedManifest.Writer old = manifest.enter(nextFence());
            old.commit("one\n".getBytes(UTF_8));
            FencedManifest.Snapshot seen = manifest.read();
            publish(manifest, nextFence(), List.of("two", "three"));
            assertThatThrownBy(() -> old.update(content -> new byte[0])).isInstanceOf(StaleTokenException.class);
            assertThat(manifest.hasChangedSince(seen)).isTrue();
            assertThat(manifest.read().content()).asString(UTF_8).isEqualTo("one\ntwo\nthree\n");
        }
    }

    @Test
    void aLateWriteIsRefused() throws Exception {
        try (TestLeases test = TestLeases.open();
                Lease lease = test.client().acquire("orders")) {
            save("by the successor", test.takeOver("orders").fence());

            assertThatThrownBy(() -> save("too late", lease.fence())).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void aTakeoverCanFollowTheCheckOfTheLease() throws Exception {
        try (TestLeases test = TestLeases.open();
                Lease lease = test.client().acquire("orders")) {
            test.afterLook(1, held -> save("new", test.takeOver(held.key()).fence()));
            assertThat(lease.isHeld()).isTrue();
            assertThatThrownBy(() -> save("late", lease.fence())).isInstanceOf(StaleTokenException.class);
            assertThat(directory.resolve("orders.csv")).hasContent("new");
        }
    }

    private Fence nextFence() throws InterruptedException {
        try (Lease lease = leases.acquire("orders")) {
            return lease.fence();
        }
    }
}
