package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.Leased;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;

class GatePrunerTest {

    private final String name = UUID.randomUUID().toString();
    private final JdbcTemplate database = new JdbcTemplate(database());
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.uri=local:" + name, "leasehold.fenced-transactions=true")
            .withBean(DataSource.class, this::database)
            .withBean(Writes.class);

    static class Writes {
        private final JdbcTemplate database;

        Writes(DataSource source) {
            database = new JdbcTemplate(source);
        }

        @Leased(value = "#{#key}", shortLived = true)
        Fence write(String key) {
            database.update("INSERT INTO writes VALUES (?)", key);
            return CurrentLease.fence();
        }
    }

    private DataSource database() {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
        return source;
    }

    private boolean hasFloor() {
        String table = "SELECT 1 FROM information_schema.tables WHERE table_name = 'LEASEHOLD_GATE_FLOORS'";
        return !database.queryForList(table).isEmpty()
                && !database.queryForList("SELECT 1 FROM leasehold_gate_floors WHERE floors <> ''")
                        .isEmpty();
    }

    private List<String> keysOfGate() {
        return database.queryForList("SELECT lease_key FROM leasehold_gate", String.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"leasehold.gate-prune-prefixes=mail/,order/", "leasehold.gate-prune-prefixes[0]=order/"})
    void theRowsOfForgottenKeysGoAndTheirLateWritersStayOut(String property) {
        database.execute("CREATE TABLE writes (text VARCHAR(100))");
        AtomicReference<Fence> late = new AtomicReference<>();
        application.run(
                context -> { // its client deletes the records when it closes
                    late.set(context.getBean(Writes.class).write("order/1"));
                    List.of("order/2", "invoice/1").forEach(context.getBean(Writes.class)::write);
                });
        assertThat(keysOfGate()).hasSize(3);

        application
                .withPropertyValues(property, "leasehold.gate-prune-interval=1s")
                .run(context -> {
                    await().atMost(Duration.ofMinutes(1)).until(this::hasFloor); // before that, H2 replaces the table
                    await().atMost(Duration.ofMinutes(1))
                            .untilAsserted(() -> assertThat(keysOfGate()).containsExactly("invoice/1"));

                    try (Connection connection = database().getConnection()) {
                        connection.setAutoCommit(false);
                        assertThatThrownBy(() -> JdbcFencingGate.on(connection).enter(late.get()))
                                .isInstanceOf(StaleTokenException.class);
                    }
                    assertThat(context.getBean(Writes.class).write("order/1").token())
                            .isGreaterThan(late.get().token());
                });
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "leasehold.gate-prune-prefixes=order/,|has the entry ''",
                "leasehold.gate-prune-prefixes=order/*|without a wildcard",
                "leasehold.gate-prune-interval=0s|the minimum is 1 s"
            })
    void aWrongValueStopsTheStart(String property, String message) {
        application
                .withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message));
    }

    @Test
    void thereIsNothingToPruneWithoutFencedTransactions() {
        application
                .withPropertyValues("leasehold.gate-prune-prefixes=*", "leasehold.fenced-transactions=false")
                .run(context ->
                        assertThat(context).getFailure().rootCause().hasMessageContaining("fenced-transactions=true"));
    }
}
