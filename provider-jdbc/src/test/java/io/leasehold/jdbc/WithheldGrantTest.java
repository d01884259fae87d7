package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.RecordStore.Version;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The connection fails during the read that the store sends in place of a late grant. {@link LateFirstGrantTest} has the cases without a failure. */
class WithheldGrantTest {

    private static final String URL = "jdbc:h2:mem:withheld-grant;DB_CLOSE_DELAY=-1";
    private static final Duration LATE = Duration.ofSeconds(2);
    private static final Duration LONG = Duration.ofSeconds(30);

    private final LeaseScheduler scheduler = LeaseClock.system().newScheduler("test");
    private final AtomicReference<SQLException> nextFailure = new AtomicReference<>();
    private volatile Duration delay = Duration.ZERO;
    private JdbcRecordStore store;
    private Version cleanup;

    @BeforeEach
    void meetASlowServer() throws Exception {
        store = JdbcLeases.at(this::connect, 1).connect(ProviderContext.of(LeaseClock.system(), scheduler));
        store.readSettings(LONG);
        cleanup = NewKeysTest.insert(store, LeaseAdmin.CLEANUP);
        delay = LATE;
        assertThat(store.read("k", LONG)).isEmpty();
        assertThat(store.read("k", LONG)).isEmpty();
        delay = Duration.ZERO;
    }

    @AfterEach
    void close() {
        store.close();
        scheduler.close();
        SqlFixture.run(URL, "drop table leasehold");
    }

    private Connection connect() throws SQLException {
        Connection connection = DriverManager.getConnection(URL);
        InvocationHandler faulty = (_, method, arguments) -> {
            if (method.getName().equals("prepareStatement")) {
                Thread.sleep(delay);
                failIfDue(connection);
            }
            try {
                return method.invoke(connection, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, faulty);
    }

    private void failIfDue(Connection connection) throws SQLException {
        SQLException failure = nextFailure.getAndSet(null);
        if (failure != null) {
            connection.close();
            throw failure;
        }
    }

    private void assertThatTheGrantIsNotSent() {
        LeaseRecord record = store.life("k").sign(LeaseRecord.neverUsed("k"));
        assertThatThrownBy(() -> store.create("k", record, cleanup, LATE.minusMillis(100)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("the grant was not sent");
        assertThat(nextFailure).as("the failure has happened").hasNullValue();
        assertThat(SqlFixture.run(URL, "select count(*) from leasehold where name = 'k'"))
                .isEqualTo("0");
    }

    @Test
    void aLostConnectionLeavesNoGrantInDoubt() {
        nextFailure.set(new SQLException("the connection is lost", "08006"));
        assertThatTheGrantIsNotSent();
    }

    /** If the repeat sent the grant and lost its answer, the store would call a grant unsent that the server has applied. */
    @Test
    void aRepeatOverANewConnectionSendsNoGrantEither() {
        nextFailure.set(new SQLException("a deadlock", "40001"));
        assertThatTheGrantIsNotSent();
    }
}
