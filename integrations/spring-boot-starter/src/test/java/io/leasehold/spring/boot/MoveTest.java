package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.move.StoreMove;
import io.leasehold.spring.LeaseSetupException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.StandardEnvironment;

@ExtendWith(OutputCaptureExtension.class)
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
    void aSettingThatWouldChangeTheNewStoreInTheLastStepStopsTheStart() throws InterruptedException {
        moving("unstated", "shop", "leasehold", "")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll(
                                "leasehold.settings.table is 'shop', but the new store has 'leasehold'",
                                "leasehold.moving-to",
                                "leasehold.uri"));
    }

    @Test
    void theNewStoresOwnSettingDoesNotHideTheMistake() throws InterruptedException {
        moving("stated", "shop", "moved", "")
                .withPropertyValues("leasehold.moving-to-settings.table=moved")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("leasehold.settings.table is 'shop', but the new store has 'moved'"));
    }

    @Test
    void aMoveInWhichNoLineCanBeForgottenGetsNoWarning(CapturedOutput log) throws InterruptedException {
        for (ApplicationContextRunner moving : List.of(
                moving("in-uri", "shop", "moved", "?table=moved"),
                moving("default", "leasehold", "leasehold", ""),
                moving("same", "shop", "shop", "").withPropertyValues("leasehold.moving-to-settings.table=shop"))) {
            moving.withPropertyValues("leasehold.strict=true")
                    .run(context ->
                            context.getBean(LeaseClient.class).acquire("orders").close());
        }
        assertThat(log.getAll()).doesNotContain("leasehold.settings");
    }

    @Test
    void aForgottenSettingLeavesTheLeasesInTheStoreOfTheUri(CapturedOutput log) throws InterruptedException {
        String uri = database("forgotten") + "?table=moved";
        ApplicationContextRunner lastStep = application.withPropertyValues("leasehold.uri=" + uri);
        try (LeaseClient other = LeaseClient.open(uri);
                Lease lease = other.acquire("orders")) {
            for (String table : List.of("shop", "moved")) {
                lastStep.withPropertyValues("leasehold.settings.table=" + table)
                        .run(context -> assertThat(
                                        context.getBean(LeaseClient.class).tryAcquire(lease.key()))
                                .isEmpty());
            }
        }
        assertThat(log.getAll())
                .containsOnlyOnce("leasehold.settings.table is")
                .contains("leasehold.settings.table is 'shop', but the URI has 'moved'");
        lastStep.withPropertyValues("leasehold.settings.table=shop", "leasehold.strict=true")
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll("'shop'", "'moved'"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis://old            | namespace     | redis://new                      | its default
            redis://old            | namespace     | etcd://new                       | 'leasehold'
            redis://old            | namespace     | jdbc:postgresql://new/db         |
            jdbc:postgresql://o/db | currentSchema | jdbc:postgresql://new/db         | its default
            mongodb://old          | collection    | mongodb://new                    | 'leasehold'
            mongodb://old          | database      | mongodb://new/billing            | 'billing'
            mongodb://old          | database      | mongodb://new/shop               |
            azure-blob://old/c     | endpoint      | azure-blob://new/c               | its default
            azure-blob://old/c     | connection-string-file | azure-blob://new/c      | its default
            redis://old            | client-name   | redis://new                      |
            """)
    void eachSettingThatChoosesTheStoreCounts(String old, String name, String next, @Nullable String ofNew) {
        if (ofNew == null) {
            check(old, name, "shop", next);
        } else {
            assertThatThrownBy(() -> check(old, name, "shop", next))
                    .isInstanceOf(LeaseSetupException.class)
                    .hasMessageContainingAll("leasehold.settings." + name + " is 'shop'", ofNew);
        }
    }

    @Test
    void aRefusalShowsNoSecret() {
        String endpoint = "https://ann:hunter2@old/?code=hunter2";
        assertThatThrownBy(() -> check("azure-blob://old/c", "endpoint", endpoint, "azure-blob://new/c"))
                .hasMessageContainingAll("leasehold.settings.endpoint", "@old")
                .hasMessageNotContaining("hunter2");
    }

    /** Connects to nothing. */
    private static void check(String old, String name, String value, String next) {
        StandardEnvironment environment = new StandardEnvironment();
        Binder binder = new Binder(new MapConfigurationPropertySource(
                Map.of("leasehold.uri", old, "leasehold.settings[" + name + "]", value, "leasehold.moving-to", next)));
        new NewStore(
                        binder.bindOrCreate("leasehold", LeaseholdProperties.class),
                        environment,
                        new DefaultListableBeanFactory())
                .requireSafeLastStep(Optional.of(ProviderSettings.parse(old)), ProviderSettings.parse(next));
    }

    private static String database(String name) {
        return "jdbc:h2:mem:spring-move-" + name + ";DB_CLOSE_DELAY=-1";
    }

    /** Begins a move between two tables, and gives the application of step 2. */
    private ApplicationContextRunner moving(String name, String oldTable, String newTable, String inNewUri)
            throws InterruptedException {
        try (LeaseClient old = LeaseClient.open(database(name + "-old") + "?table=" + oldTable);
                LeaseClient next = LeaseClient.open(database(name + "-new") + "?table=" + newTable)) {
            StoreMove.between(old, next).begin();
        }
        return application.withPropertyValues(
                "leasehold.uri=" + database(name + "-old"),
                "leasehold.settings.table=" + oldTable,
                "leasehold.moving-to=" + database(name + "-new") + inNewUri);
    }

    @Test
    void settingsWithoutANewStoreStopTheStart() {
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
