package com.example.quarkus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drills the page on Quarkus with two instances on PostgreSQL. Each test pays an order of its own, one cent at a time, and no two calls for it may overlap. */
class ShopDrillTest {

    private static final String PAY = "orders/%d/payments";
    private static final String PAY_ASYNC = "orders/%d/async-payments";

    /** An instance that frees its keys at SIGTERM has done so by then. */
    private static final Duration SLOW_WORK = Duration.ofSeconds(4);

    /** Together with the slow work, this is less than the example's limit for holders. */
    private static final Duration TIME_TO_EXIT = Duration.ofSeconds(5);

    @TempDir
    static Path directory;

    private static RunningServer database;
    private static OtherServices services;
    private static final List<Instance> INSTANCES = new ArrayList<>();
    private static int order;

    private Instance leader;
    private Instance standby;

    @BeforeAll
    static void startServers() throws IOException {
        database = new PostgresLauncher(directory).start();
        services = new OtherServices();
    }

    @BeforeEach
    void replaceStoppedInstances() {
        INSTANCES.removeIf(instance -> !instance.process().isRunning());
        while (INSTANCES.size() < 2) {
            INSTANCES.add(Instance.start(directory, database.uri(), services));
            await().atMost(Duration.ofMinutes(1)).until(() -> INSTANCES.get(0).holds("dispatcher"));
        }
        leader = INSTANCES.get(0);
        standby = INSTANCES.get(1);
        order++;
    }

    @AfterEach
    void requireNoOverlap() {
        List<String> overlaps = List.copyOf(services.overlaps());
        services.reset();
        assertThat(overlaps).as("calls by two holders").isEmpty();
    }

    @AfterAll
    static void stopAll() {
        INSTANCES.forEach(instance -> instance.process().kill());
        services.close();
        database.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {PAY, PAY_ASYNC, "drill/after-lookup/%d"})
    void noPaymentIsLost(String endpoint) throws Exception {
        for (int round = 0; round < 20; round++) {
            assertThat(List.of(pay(leader, endpoint), pay(standby, endpoint)))
                    .extracting(CompletableFuture::join)
                    .containsExactly(204, 204);
        }
        requireBooked(40);
        await().atMost(Duration.ofMinutes(1)).until(this::hasAllReceipts);
        assertThat(services.count(receipt())).isEqualTo(40);
    }

    @Test
    void aCallerWithATransactionIsRefused() throws Exception {
        assertThat(pay(leader, "drill/in-transaction/%d").join()).isEqualTo(500);
        requireBooked(0);
    }

    @Test
    void aFormerHolderIsRefused() throws Exception {
        assertThat(pay(leader, "drill/late/%d").join()).isEqualTo(500);
        requireBooked(1);
    }

    /** The till inserts the payment before the bank declines, so only a transaction takes that back. */
    @ParameterizedTest
    @ValueSource(strings = {PAY, PAY_ASYNC, "drill/after-lookup/%d"})
    void aDeclinedPaymentIsRolledBack(String endpoint) throws Exception {
        assertThat(pay(leader, endpoint).join()).isEqualTo(204);
        services.hold(charge()).complete(402);

        assertThat(List.of(pay(leader, endpoint), pay(standby, endpoint)))
                .extracting(CompletableFuture::join)
                .containsExactly(500, 500);

        assertThat(services.count(charge())).as("calls of the bank").isEqualTo(3);
        requireBooked(1);
    }

    @Test
    void aCustomerWhoHangsUpWhileWaitingLeavesTheOrderFree() throws Exception {
        CompletableFuture<Integer> bank = services.hold(charge());
        CompletableFuture<Integer> first = pay(leader, PAY);
        awaitCall(charge());
        try (Socket customer = standby.call(path(PAY_ASYNC))) {
            awaitWaiter();
        }
        requireSingleCall(charge(), Duration.ofSeconds(1)); // meanwhile Quarkus notices the hang-up
        bank.complete(204);

        assertThat(first.join()).isEqualTo(204);
        assertThat(pay(leader, PAY).join()).as("the next payment").isEqualTo(204);
        requireBooked(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {PAY, PAY_ASYNC})
    void aHolderWhoseCustomerHasHungUpKeepsItsKeyAtSigterm(String endpoint) throws Exception {
        CompletableFuture<Integer> bank = services.hold(charge());
        try (Socket customer = standby.call(path(endpoint))) {
            awaitCall(charge());
        }
        CompletableFuture<Integer> next = pay(leader, PAY);
        awaitWaiter();

        stopDuring(standby, charge(), bank);

        assertThat(next.join()).isEqualTo(204);
        requireBooked(2);
    }

    @Test
    void aWaitingCustomerIsServedAfterSigterm() throws Exception {
        CompletableFuture<Integer> bank = services.hold(charge());
        CompletableFuture<Integer> first = pay(leader, PAY);
        awaitCall(charge());
        CompletableFuture<Integer> waiting = pay(standby, PAY);
        awaitWaiter();

        stopDuring(standby, charge(), bank);

        assertThat(List.of(first.join(), waiting.join())).containsExactly(204, 204);
        requireBooked(2);
    }

    @Test
    void theLeaderFinishesItsReceiptAtSigterm() throws Exception {
        CompletableFuture<Integer> mailServer = services.hold(receipt());
        assertThat(pay(standby, PAY).join()).isEqualTo(204);
        awaitCall(receipt());

        stopDuring(leader, receipt(), mailServer);

        await().until(() -> standby.holds("dispatcher") && hasAllReceipts());
        assertThat(services.count(receipt())).isEqualTo(1);
    }

    @Test
    void aHolderThatHangsDelaysTheExitOnlyUpToTheLimit() throws Exception {
        services.hold(charge());
        try (Socket customer = standby.call(path(PAY_ASYNC))) {
            awaitCall(charge());
        }
        standby.sigterm();
        await("the exit").atMost(Duration.ofSeconds(30)).until(() -> !standby.process().isRunning());
        requireBooked(0);
    }

    /** Sends SIGTERM, lets the call take some more seconds, and waits for the exit. */
    private void stopDuring(Instance instance, String call, CompletableFuture<Integer> status) {
        instance.sigterm();
        try {
            requireSingleCall(call, SLOW_WORK);
            status.complete(204);
            await("the exit").atMost(TIME_TO_EXIT).until(() -> !instance.process().isRunning());
        } finally {
            instance.process().kill();
        }
    }

    private void requireSingleCall(String call, Duration time) {
        await("no second " + call).during(time).atMost(time.plusSeconds(5)).until(() -> services.count(call) == 1);
    }

    private void awaitCall(String call) {
        await(call).atMost(Duration.ofMinutes(1)).until(() -> services.count(call) == 1);
    }

    private void awaitWaiter() {
        await("a waiter").until(() -> leader.waitersFor("order/" + order) == 1);
    }

    private CompletableFuture<Integer> pay(Instance instance, String endpoint) {
        return instance.post(path(endpoint));
    }

    private String path(String endpoint) {
        return endpoint.formatted(order) + "?cents=1";
    }

    private String charge() {
        return "charge/" + order;
    }

    private String receipt() {
        return "receipt/" + order;
    }

    private void requireBooked(int payments) throws SQLException {
        assertThat(query("select count(*) from payments where order_id = " + order)).as("payments").isEqualTo(payments);
        assertThat(query("select paid from orders where id = " + order)).as("the order's sum").isEqualTo(payments);
    }

    private boolean hasAllReceipts() throws SQLException {
        return query("select count(*) from payments where not has_receipt") == 0;
    }

    private long query(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(database.uri());
                ResultSet row = connection.createStatement().executeQuery(sql)) {
            row.next();
            return row.getLong(1);
        }
    }
}
