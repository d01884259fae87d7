package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.micrometer.LeaseholdMetrics;
import io.leasehold.spring.Leased;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The defaults suit an application with one short-lived key for each order. */
@ExtendWith(OutputCaptureExtension.class)
class KeyPerOrderTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withInitializer(
                    context -> context.getEnvironment().getPropertySources().remove("systemProperties"))
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withBean(Shop.class);

    static class Shop {
        @Leased(value = "order/#{#id}", shortLived = true)
        void ship(long id, Runnable work) {
            work.run();
        }
    }

    @ParameterizedTest
    @CsvSource({"leasehold.strict=true, order/*", "leasehold.group-short-lived-keys=false, order/7"})
    void ordersShareTheirMetersUnlessThatIsSwitchedOff(String property, String tag) {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        ObservationRegistry observations = ObservationRegistry.create();
        observations
                .observationConfig()
                .observationHandler(DefaultMeterObservationHandler.builder(meters)
                        .includeActiveObservationLongTaskTimer(true)
                        .build());
        application
                .withBean(ObservationRegistry.class, () -> observations)
                .withPropertyValues("leasehold.uri=local:" + UUID.randomUUID(), property)
                .run(context -> {
                    context.getBean(LeaseholdMetrics.class).bindTo(meters);
                    context.getBean(Shop.class).ship(7, () -> {});
                    await().until(() -> meters.find("leasehold.lease.duration").timer() != null);
                });
        assertThat(meters.getMeters())
                .map(meter -> meter.getId().getName())
                .contains("leasehold.wait", "leasehold.wait.active");
        assertThat(meters.getMeters())
                .map(meter -> meter.getId().getTag("lease.key"))
                .filteredOn(Objects::nonNull)
                .containsOnly(tag);
    }

    @Test
    void theTestLeasesOfTwoContextsPassOneGateInAnyOrder(CapturedOutput log) {
        DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        new JdbcTemplate(database).execute("CREATE TABLE shipped (id INT)");
        ApplicationContextRunner test = application
                .withUserConfiguration(WithTestLeases.class)
                .withBean(DataSource.class, () -> database)
                .withPropertyValues("leasehold.fenced-transactions=true");

        test.run(first -> test.run(second -> {
            for (var context : List.of(first, first, second, first, second)) {
                JdbcTemplate fenced = new JdbcTemplate(context.getBean(DataSource.class));
                context.getBean(Shop.class).ship(7, () -> fenced.update("INSERT INTO shipped VALUES (7)"));
            }
        }));

        assertThat(new JdbcTemplate(database).queryForList("SELECT id FROM shipped"))
                .hasSize(5);
        assertThat(log.getAll()).doesNotContain("FORGETS_KEYS");
    }

    @AutoConfigureTestLeases
    static class WithTestLeases {}
}
