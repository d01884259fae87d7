package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.move.StoreMove;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class MoveTest {

    private static final String DATABASE = "jdbc:h2:mem:spring-move;DB_CLOSE_DELAY=-1";

    private final ApplicationContextRunner application =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class));

    @Test
    void theNewStoreCanBeTheDatabaseWithItsOwnSettings() throws InterruptedException {
        try (LeaseClient old = LeaseClient.open("local:spring-move-to-database");
                LeaseClient next = LeaseClient.builder()
                        .settings(ProviderSettings.from(DATABASE)
                                .set("table", "moved")
                                .build())
                        .open()) {
            StoreMove.between(old, next).begin();
            application
                    .withPropertyValues(
                            "leasehold.uri=local:spring-move-to-database",
                            "leasehold.strict=true",
                            "spring.datasource.url=" + DATABASE,
                            "leasehold.moving-to-database=true",
                            "leasehold.moving-to-settings.table=moved")
                    .run(context -> {
                        try (Lease lease = context.getBean(LeaseClient.class).acquire("orders")) {
                            assertThat(next.inspect("orders").orElseThrow().leaseId())
                                    .contains(lease.fence().leaseId());
                        }
                    });
        }
    }

    @Test
    void aSettingThatWouldChangeTheNewStoreInTheLastStepStopsTheStart() {
        application
                .withPropertyValues(
                        "leasehold.uri=jdbc:h2:mem:old",
                        "leasehold.settings.table=shop",
                        "leasehold.moving-to=" + DATABASE)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("leasehold.settings.table applies only to the old store"));
        application
                .withPropertyValues("leasehold.uri=" + DATABASE, "leasehold.moving-to-settings.table=shop")
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("leasehold.moving-to is not set"));
    }

    @Test
    void onePropertyHoldsEachKeyInBothStores() throws InterruptedException {
        try (LeaseClient old = LeaseClient.open("local:spring-move-old");
                LeaseClient next = LeaseClient.open("local:spring-move-new")) {
            StoreMove.between(old, next).begin();
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                    .withPropertyValues(
                            "leasehold.uri=local:spring-move-old", "leasehold.moving-to=local:spring-move-new")
                    .run(context -> {
                        try (Lease lease = context.getBean(LeaseClient.class).acquire("orders")) {
                            assertThat(old.inspect("orders").orElseThrow().token())
                                    .contains(lease.token());
                            assertThat(next.inspect("orders").orElseThrow().leaseId())
                                    .contains(lease.fence().leaseId());
                        }
                    });
        }
    }
}
