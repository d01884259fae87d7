package io.leasehold.examples.outbox;

import static io.leasehold.examples.support.Child.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.Partitions;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the workers of the outbox as processes on PostgreSQL. */
@Tag("servers")
class OutboxTest {

    private static final int ROUNDS = 3;
    private static final int KEYS = 500;
    private static final List<Integer> ALL =
            IntStream.range(0, OutboxTable.PARTITIONS).boxed().toList();

    private enum Event {
        JOIN,
        LEAVE,
        KILL,
        KILL_INSIDE_A_BATCH,
        PAUSE_INSIDE_A_BATCH
    }

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    private final ExecutorService background = Executors.newSingleThreadExecutor();
    private final List<Child> workers = new ArrayList<>();
    private volatile boolean isProducing = true;
    private RunningServer postgres;
    private Connection database;

    @BeforeEach
    void startServer(@TempDir Path ofServer) throws Exception {
        postgres = new PostgresLauncher(ofServer).start();
        database = DriverManager.getConnection(postgres.uri());
    }

    @AfterEach
    void stopServer() throws Exception {
        background.shutdownNow();
        database.close();
        postgres.close();
    }

    @Test
    void twoProgramsShareThePartitionsAndOneGoesOnWhenTheOtherEnds() throws Exception {
        Child first = children.start(directory, Outbox.class, postgres.uri());
        Child second = children.start(directory, Outbox.class, postgres.uri());
        first.awaitLine("owns 32 partitions");
        second.awaitLine("owns 32 partitions");

        try (Connection late = addAndLetALaterRowOvertake("late")) {
            first.terminate();
            second.awaitLine("(?s)owns 32 partitions.*owns 64 partitions");
            late.commit();
        }

        eventually().untilAsserted(() -> assertThat(deliveriesOf("late")).containsExactly("higher id", "lower id"));
        assertThat(column("SELECT message FROM example_deliveries")).doesNotHaveDuplicates();
    }

    @Test
    @Tag("slow")
    void eachRowTakesEffectOnceWhileWorkersJoinLeaveAndDie() throws Exception {
        long seed = Long.getLong("leasehold.seed", System.nanoTime());
        System.out.println("the events come in the order of -Dleasehold.seed=" + seed);
        Random random = new Random(seed);
        List<Event> events = new ArrayList<>();
        Collections.nCopies(ROUNDS, List.of(Event.values())).forEach(events::addAll);
        Collections.shuffle(events, random);
        Outbox.createTables(postgres.uri());
        Future<Integer> produced = background.submit(this::produce);

        for (int number = 0; number < events.size(); number++) {
            while (workers.size() < 3) {
                join();
            }
            awaitBalance();
            try (Connection late = addAndLetALaterRowOvertake("late/" + number)) {
                happen(events.get(number), workers.get(random.nextInt(workers.size())));
                awaitBalance();
                late.commit();
            }
        }

        isProducing = false;
        int count = produced.get();
        eventually().until(() -> column("SELECT id FROM example_outbox").isEmpty());
        assertThat(column("SELECT message FROM example_deliveries")).hasSize(count + 2 * events.size());
        for (int key = 0; key < KEYS; key++) {
            assertThat(deliveriesOf("customer/" + key))
                    .as("once each, and in order")
                    .isEqualTo(IntStream.iterate(key, n -> n < count, n -> n + KEYS)
                            .mapToObj(Integer::toString)
                            .toList());
        }
        for (int number = 0; number < events.size(); number++) {
            assertThat(deliveriesOf("late/" + number)).containsExactly("higher id", "lower id");
        }
        System.out.println(events.size() + " events, " + count + " rows");
    }

    /** As after a pause between the check of the lease and the transaction. */
    @Test
    @Tag("slow")
    void aWorkerThatDoesNotKnowOfItsSuccessorDeliversNothing() throws Exception {
        Outbox.createTables(postgres.uri());
        try (LeaseClient leases = LeaseClient.open("local:overtaken");
                Lease overtaken = leases.acquire("overtaken");
                Lease current = leases.acquire("current");
                Connection successor = DriverManager.getConnection(postgres.uri())) {
            successor.setAutoCommit(false);
            FencingToken higher = new FencingToken(overtaken.token().term() + 1, 1);
            JdbcFencingGate.on(successor)
                    .enter(new Fence(overtaken.key(), higher, current.fence().leaseId()));
            successor.commit();
            Relay relay = new Relay(postgres.uri(), Outbox.WORKERS.ttl(), Outbox::deliver);
            relay.onAssigned(Partitions.partitionOf("a", OutboxTable.PARTITIONS), overtaken);
            relay.onAssigned(Partitions.partitionOf("b", OutboxTable.PARTITIONS), current);
            OutboxTable.add(database, "a", "stays");
            background.execute(relay);

            // two polls, so the first one has tried both partitions
            for (String payload : List.of("first poll", "second poll")) {
                OutboxTable.add(database, "b", payload);
                eventually().until(() -> deliveriesOf("b").contains(payload));
            }
            assertThat(column("SELECT payload FROM example_outbox")).containsExactly("stays");
        }
    }

    /** Returns how many rows it has committed. */
    private int produce() throws Exception {
        int count = 0;
        try (Connection connection = DriverManager.getConnection(postgres.uri())) {
            for (; isProducing; count++) {
                OutboxTable.add(connection, "customer/" + count % KEYS, Integer.toString(count));
                Thread.sleep(10);
            }
        }
        return count;
    }

    /** Returns the open transaction of a row, after a row of its partition with a higher id was delivered. */
    private Connection addAndLetALaterRowOvertake(String key) throws SQLException {
        Connection late = DriverManager.getConnection(postgres.uri());
        late.setAutoCommit(false);
        OutboxTable.add(late, key, "lower id");
        OutboxTable.add(database, key, "higher id");
        eventually().until(() -> !deliveriesOf(key).isEmpty());
        return late;
    }

    private void happen(Event event, Child worker) throws Exception {
        switch (event) {
            case JOIN -> join();
            case LEAVE -> {
                workers.remove(worker);
                assertThat(worker.ask("leave")).isEqualTo("done");
                worker.terminate();
            }
            case KILL -> kill(worker);
            case KILL_INSIDE_A_BATCH -> {
                assertThat(worker.ask("stop-in-batch")).isEqualTo("done");
                kill(worker);
            }
            case PAUSE_INSIDE_A_BATCH -> pauseInsideABatch(worker);
        }
    }

    private void join() throws Exception {
        workers.add(children.start(directory, WorkerProcess.class, postgres.uri()));
    }

    private void kill(Child worker) throws Exception {
        workers.remove(worker);
        worker.kill();
        long killed = System.nanoTime();
        eventually().until(() -> owned(shares()).equals(ALL));
        Duration orphaned = Duration.ofNanos(System.nanoTime() - killed);
        System.out.println("all partitions had owners " + orphaned.toMillis() + " ms after a kill");
        assertThat(orphaned).isLessThanOrEqualTo(Outbox.WORKERS.ttl().multipliedBy(2));
    }

    /** The others deliver all that was there, also the rows of the batch. Then the worker goes on with it. */
    private void pauseInsideABatch(Child worker) throws Exception {
        assertThat(worker.ask("stop-in-batch")).isEqualTo("done");
        worker.pause();
        String newest =
                column("SELECT COALESCE(MAX(id), 0) FROM example_outbox").get(0);
        eventually()
                .until(() -> column("SELECT id FROM example_outbox WHERE id <= " + newest)
                        .isEmpty());
        worker.resume();
        assertThat(worker.ask("go")).isEqualTo("done");
    }

    private void awaitBalance() {
        eventually().untilAsserted(() -> {
            List<List<Integer>> shares = shares();
            IntSummaryStatistics sizes = shares.stream().mapToInt(List::size).summaryStatistics();
            assertThat(owned(shares)).isEqualTo(ALL);
            assertThat(sizes.getMax() - sizes.getMin()).as("shares %s", shares).isLessThanOrEqualTo(1);
        });
    }

    private List<List<Integer>> shares() throws InterruptedException {
        List<List<Integer>> shares = new ArrayList<>();
        for (Child worker : workers) {
            shares.add(Stream.of(worker.ask("owned").split(" "))
                    .filter(number -> !number.isEmpty())
                    .map(Integer::valueOf)
                    .toList());
        }
        return shares;
    }

    private static List<Integer> owned(List<List<Integer>> shares) {
        return shares.stream().flatMap(List::stream).sorted().toList();
    }

    private List<String> deliveriesOf(String key) throws SQLException {
        return column("SELECT payload FROM example_deliveries WHERE key = '" + key + "' ORDER BY position");
    }

    private List<String> column(String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement sql = database.createStatement();
                ResultSet row = sql.executeQuery(query)) {
            while (row.next()) {
                values.add(row.getString(1));
            }
        }
        return values;
    }
}
