package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.LeaseLocks;
import io.leasehold.recipe.LeaseReadWriteLock;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.recipe.SingleWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples in the Javadoc of the recipes and gates. Each is the body of a method here. The private methods stand for the reader's own code. */
@Timeout(120)
class JavadocExamplesTest {

    private final String uri = "local:" + UUID.randomUUID();
    private final LeaseClient leases = LeaseClient.open(uri);
    private final LeaseClient other = LeaseClient.open(uri);
    private final FencingGate gate = FencingGate.inMemory();
    private final Duration maxWait = Duration.ofMinutes(1);
    private final CountDownLatch shutdown = new CountDownLatch(1);
    private final List<String> done = new CopyOnWriteArrayList<>();
    private Runnable duringQuery = () -> {};
    private long offeredSnapshot = 17;

    @AfterEach
    void closeTheClients() {
        leases.close();
        other.close();
    }

    void singleWriter(String order) throws Exception {
        try (SingleWriter orders = SingleWriter.open(leases, LeaseSpec.of("orders-db"))) {
            if (!orders.awaitPromotion(Duration.ofSeconds(30))) {
                throw new TimeoutException("this process is still a reader");
            }
            orders.write(fence -> gate.write(fence, () -> insert(order)));
        }
    }

    private boolean insert(String order) {
        return done.add(order);
    }

    @Test
    void theSingleWriterWritesWhenTheKeyIsFreeAndAfterItsPredecessor() throws Exception {
        singleWriter("first");
        Future<?> second;
        try (Lease predecessor = other.acquire("orders-db")) {
            second = inBackground(() -> {
                singleWriter("second");
                return true;
            });
            await().until(() ->
                    !other.inspect(predecessor.key()).orElseThrow().queue().isEmpty());
            done.add("predecessor");
        }
        second.get();
        assertThat(done).containsExactly("first", "predecessor", "second");
    }

    void election(LeaseClient leases, Importer importer) throws InterruptedException {
        LeaderElection election = LeaderElection.start(
                leases, LeaseSpec.of("importer"), lease -> importer.start(lease.fence()), lease -> importer.stop());
        try (election) {
            shutdown.await(); // your application runs
        }
    }

    private final class Importer {
        void start(Fence fence) {
            done.add("started under " + fence.key());
        }

        void stop() throws InterruptedException {
            try (Lease taken = other.acquire("importer", Duration.ofMillis(200))) {
                done.add("stopping while another leads with " + taken.token());
            } catch (LeaseHeldByOtherException e) {
                done.add("stopped as the leader");
            }
        }
    }

    @Test
    void nobodyElseLeadsUntilTheImporterHasStopped() throws Exception {
        Future<?> application = inBackground(() -> {
            try (LeaseClient own = LeaseClient.open(uri)) {
                election(own, new Importer());
            }
            return true;
        });
        await().until(() -> !done.isEmpty());
        shutdown.countDown();
        application.get();
        assertThat(done).containsExactly("started under importer", "stopped as the leader");
    }

    void sqlGate(Connection connection, Lease lease, int order) throws Exception {
        connection.setAutoCommit(false);
        try {
            JdbcFencingGate.on(connection).write(lease.fence(), () -> insertInto(connection, order));
            connection.commit();
        } catch (Exception e) {
            connection.rollback(); // or the next commit would include half of this order
            throw e;
        }
    }

    /** The second statement fails for a negative order. */
    private static int insertInto(Connection connection, int order) throws SQLException {
        try (PreparedStatement head = connection.prepareStatement("INSERT INTO orders VALUES (?)");
                PreparedStatement item = connection.prepareStatement("INSERT INTO items VALUES (?)")) {
            head.setInt(1, order);
            item.setInt(1, order);
            return head.executeUpdate() + item.executeUpdate();
        }
    }

    @Test
    void theNextOrderCommitsNothingOfOneThatFailed() throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
                Statement sql = connection.createStatement();
                Lease lease = leases.acquire("orders")) {
            sql.execute("CREATE TABLE orders (id INT)");
            sql.execute("CREATE TABLE items (id INT CHECK (id > 0))");
            JdbcFencingGate.createTable(connection);
            assertThatThrownBy(() -> sqlGate(connection, lease, -1)).isInstanceOf(SQLException.class);
            sqlGate(connection, lease, 2);
            connection.rollback();
            assertThat(sql.executeUpdate("DELETE FROM orders")).isOne();
        }
    }

    void locks(String orderId) {
        LeaseLocks locks =
                LeaseLocks.of(leases, id -> LeaseSpec.of("order/" + id).shortLived());

        locks.get(orderId).lock();
        try {
            ship(orderId, locks.get(orderId).fence());
        } finally {
            locks.get(orderId).unlock();
        }
    }

    private void ship(String orderId, Fence fence) {
        done.add(orderId + " under " + heldKey(fence));
    }

    @Test
    void anOrderIsShippedUnderItsLock() {
        locks("7");
        assertThat(done).containsExactly("7 under order/7");
        assertThat(leases.held()).isEmpty();
    }

    void scheduledJob(LeaseClient leases, Instant scheduledTime) throws InterruptedException {
        ScheduledJob report = ScheduledJob.of(leases, LeaseSpec.of("report"));

        // whenever the scheduler fires, on every instance:
        Optional<Lease> run = report.tryAcquire(scheduledTime);
        if (run.isPresent()) {
            try (Lease lease = run.get()) {
                writeReport(lease.fence());
            }
        }
    }

    private void writeReport(Fence fence) {
        done.add(heldKey(fence));
    }

    @Test
    void twoInstancesWriteOneReport() throws InterruptedException {
        Instant scheduledTime = Instant.now();
        scheduledJob(leases, scheduledTime);
        scheduledJob(other, scheduledTime);
        assertThat(done).containsExactly("report");
    }

    void permits() throws InterruptedException {
        Permits exports = Permits.of(leases, LeaseSpec.of("exports"), 3);
        try (Lease permit = exports.acquire(maxWait)) {
            export(permit.fence());
        }
    }

    private void export(Fence fence) {
        done.add(heldKey(fence));
    }

    Permits changingPermits(LeaseSpec spec) {
        Permits exports = Permits.of(leases, spec, 5).changingFrom(3);
        return exports;
    }

    @Test
    void anExportRunsBesideOneThatCountsOnMorePermits() throws InterruptedException {
        try (Lease newer = changingPermits(LeaseSpec.of("exports")).acquire(maxWait)) {
            permits();
            assertThat(done).singleElement().asString().startsWith("exports/").isNotEqualTo(newer.key());
        }
    }

    void group() throws InterruptedException {
        LeaseGroup readers = LeaseGroup.of(leases, LeaseSpec.of("orders-readers"));
        try (Lease pin = readers.join(Map.of("snapshot", "17"))) {
            requireOffered(17); // the cleaner may have withdrawn it before the join
            List<String> rows = query();
            pin.requireHeld(Duration.ZERO); // otherwise the cleaner may have deleted it meanwhile
            show(rows);
        }
    }

    private void requireOffered(long snapshot) {
        if (snapshot != offeredSnapshot) {
            throw new IllegalStateException("withdrawn");
        }
    }

    private List<String> query() {
        duringQuery.run();
        return List.of("row");
    }

    private void show(List<String> rows) {
        done.addAll(rows);
    }

    @Test
    void aReaderShowsOnlyASnapshotThatItHadPinned() throws InterruptedException {
        group();
        duringQuery = () -> leases.held().forEach(Lease::close);
        assertThatThrownBy(this::group).isInstanceOf(LeaseLostException.class);
        duringQuery = () -> {};
        offeredSnapshot = 18;
        assertThatThrownBy(this::group).hasMessage("withdrawn");
        assertThat(done).containsExactly("row");
    }

    void readWriteLeases() throws Exception {
        ReadWriteLeases orders = ReadWriteLeases.of(leases, LeaseSpec.of("orders-db"));
        try (Lease read = orders.acquireRead(maxWait)) {
            List<String> rows = query();
            read.requireHeld(Duration.ZERO); // otherwise a writer may have changed the rows meanwhile
            show(rows);
        }
        try (Lease write = orders.acquireWrite(maxWait)) {
            gate.write(write.fence(), () -> update());
        }
    }

    void readWriteLock() throws Exception {
        LeaseReadWriteLock orders =
                ReadWriteLeases.of(leases, LeaseSpec.of("orders-db")).asLock();
        orders.writeLock().lock();
        try {
            gate.write(orders.fence(), () -> update());
        } finally {
            orders.writeLock().unlock();
        }
    }

    private boolean update() {
        ReadWriteLeases theirs = ReadWriteLeases.of(other, LeaseSpec.of("orders-db"));
        assertThatThrownBy(() -> theirs.acquireRead(Duration.ZERO)).isInstanceOf(LeaseHeldByOtherException.class);
        return done.add("updated");
    }

    @Test
    void writersKeepReadersOutAndAReaderWithoutItsLeaseShowsNothing() throws Exception {
        readWriteLeases();
        readWriteLock();
        duringQuery = () -> leases.held().forEach(Lease::close);
        assertThatThrownBy(this::readWriteLeases).isInstanceOf(LeaseLostException.class);
        assertThat(done).containsExactly("row", "updated", "updated");
    }

    void partitions() throws InterruptedException {
        Partitions outbox = Partitions.start(leases, LeaseSpec.of("outbox"), 64, (partition, lease) -> {
            while (!Thread.currentThread().isInterrupted()) {
                relayBatch(partition, lease.fence());
            }
        });
        try (outbox) {
            shutdown.await(); // your application runs
        }
    }

    private void relayBatch(int partition, Fence fence) throws InterruptedException {
        done.add(partition + " under " + heldKey(fence));
        new CountDownLatch(1).await(); // no further message comes
    }

    @Test
    void oneWorkerRelaysAllPartitionsUntilTheShutdown() throws Exception {
        Future<?> application = inBackground(() -> {
            partitions();
            return true;
        });
        await().forever().until(() -> done.size() >= 64);
        shutdown.countDown();
        application.get();
        assertThat(done).hasSize(64).doesNotHaveDuplicates();
        assertThat(leases.held()).isEmpty();
    }

    void set() throws InterruptedException {
        List<LeaseSpec> accounts = List.of(LeaseSpec.of("account/7"), LeaseSpec.of("account/9"));
        try (LeaseSet both = LeaseSet.acquire(leases, accounts, maxWait)) {
            transfer(both.get("account/7").fence(), both.get("account/9").fence());
        }
    }

    private void transfer(Fence from, Fence to) {
        done.add(heldKey(from) + " to " + heldKey(to));
    }

    @Test
    void aTransferHoldsBothAccounts() throws InterruptedException {
        set();
        assertThat(done).containsExactly("account/7 to account/9");
        assertThat(leases.held()).isEmpty();
    }

    private String heldKey(Fence fence) {
        assertThat(leases.held()).extracting(Lease::fence).contains(fence);
        return fence.key();
    }

    private static Future<?> inBackground(Callable<?> application) {
        FutureTask<?> result = new FutureTask<>(application);
        new Thread(result).start();
        return result;
    }
}
