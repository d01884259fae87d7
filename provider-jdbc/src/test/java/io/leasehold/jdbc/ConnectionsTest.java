package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testing.ManualClock;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ConnectionsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final ManualClock clock = new ManualClock();
    private final List<Connection> opened = new CopyOnWriteArrayList<>();

    @AutoClose
    private final Connections connections = new Connections(this::open, false, clock);

    private Connection open() throws SQLException {
        Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
        opened.add(connection);
        return connection;
    }

    /** Each request waits for the next one, so each needs a connection of its own. */
    private void burst(int requests) {
        try {
            connections.ask(TIMEOUT, connection -> {
                if (requests > 1) {
                    burst(requests - 1);
                }
                return true;
            });
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private int stillOpen() throws SQLException {
        int open = 0;
        for (Connection connection : opened) {
            open += connection.isClosed() ? 0 : 1;
        }
        return open;
    }

    @Test
    void r12_2_aBurstLeavesOneConnectionOpen() throws SQLException {
        burst(6);
        assertThat(stillOpen()).isEqualTo(6);
        clock.advance(Duration.ofSeconds(10));
        assertThat(stillOpen()).isEqualTo(1);
        assertThat(clock.pendingTasks()).isZero();

        burst(1);
        assertThat(opened).hasSize(6);
    }

    @Test
    void burstsThatReturnWithinAMinuteFindTheirConnectionsIfTheServerHasRoom() throws SQLException {
        connections.supply().keepSparesWhile(() -> CompletableFuture.completedFuture(true));
        for (int i = 0; i < 10; i++) {
            burst(6);
            clock.advance(Duration.ofSeconds(50));
        }
        assertThat(opened).hasSize(6);
        clock.advance(Duration.ofSeconds(15));
        assertThat(stillOpen()).isEqualTo(1);
        assertThat(clock.pendingTasks()).isZero();
    }

    @Test
    void spareConnectionsAreClosedWhenTheServerFillsUp() throws SQLException {
        AtomicBoolean hasRoom = new AtomicBoolean(true);
        connections.supply().keepSparesWhile(() -> CompletableFuture.completedFuture(hasRoom.get()));
        burst(6);
        clock.advance(Duration.ofSeconds(20));
        assertThat(stillOpen()).isEqualTo(6);
        hasRoom.set(false);
        clock.advance(Duration.ofSeconds(5));
        assertThat(stillOpen()).isEqualTo(1);
    }

    @Test
    void connectionsInRegularUseStayOpen() throws SQLException {
        burst(6);
        for (int i = 0; i < 10; i++) {
            clock.advance(Duration.ofSeconds(3));
            burst(2);
        }
        assertThat(stillOpen()).isEqualTo(2);
        assertThat(opened).hasSize(6);
    }

    @Test
    void r12_1_closingLeavesNoConnectionAndNoTimer() throws SQLException {
        burst(3);
        connections.close();
        assertThat(stillOpen()).isZero();
        assertThat(clock.pendingTasks()).isZero();
    }
}
