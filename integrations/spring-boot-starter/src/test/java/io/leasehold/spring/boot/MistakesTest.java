package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.Leased;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.data.domain.Page;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.context.TestContextManager;
import reactor.core.publisher.Flux;

/** What can never work stops the start, and what is probably wrong gets one warning. */
@ExtendWith(OutputCaptureExtension.class)
class MistakesTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withInitializer(
                    context -> context.getEnvironment().getPropertySources().remove("systemProperties"))
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.uri=local:" + UUID.randomUUID());

    public record Order(long id, List<Order> parts) {}

    static class Orders {
        @Leased(value = "${key:order}", ttl = "${ttl:}")
        void ship(long id, Order order, Map<String, String> names) {}
    }

    private static void requireRefused(ApplicationContextRunner application, String problem, String cure) {
        application.run(context -> {
            assertThat(context).hasFailed();
            FailureAnalysis analysis = new SetupFailureAnalyzer().analyze(context.getStartupFailure());
            assertThat(analysis)
                    .as("the analysis of %s", context.getStartupFailure())
                    .isNotNull();
            assertThat(analysis.getDescription()).contains(problem);
            assertThat(analysis.getAction()).contains(cure);
        });
    }

    private static void requireOneWarningOrStrictRefusal(
            ApplicationContextRunner application, CapturedOutput log, String problem) {
        application.run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll()).containsOnlyOnce(problem);
        requireRefused(application.withPropertyValues("leasehold.strict=true"), problem, "leasehold.strict");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            leasehold.uri=zookeeper://127.0.0.1:1       | no provider            | io.leasehold:leasehold-provider-zookeeper
            leasehold.moving-to=zookeeper://127.0.0.1:1 | no provider            | io.leasehold:leasehold-provider-zookeeper
            leasehold.uri=jdbc:sqlite:leases            | No suitable driver     | dependencies
            leasehold.settings.namespace=shop           | no setting 'namespace' | leasehold.settings
            leasehold.ttl=30ms                          | minimum is 50 ms       | 30s
            leasehold.leases.order.ttl=30ms             | minimum is 50 ms       | 30s
            leasehold.ttl=600                           | bare number            | 30s
            leasehold.leases.nightly-report.ttl=600     | bare number            | 30s
            leasehold.leases[a/b.c].ttl=600             | bare number            | 30s
            ttl=600                                     | bare number            | 30s
            leasehold.url=redis://localhost             | mean leasehold.uri?    | Correct
            leasehold.fenced-transaction=true           | fenced-transactions?   | Correct
            key=#id                                     | names the parameter id | #{#id}
            key=order/{id}                              | names the parameter id | #{#id}
            key=#{#id}/#order.id                        | the parameter order    | #{#order}
            leasehold.fenced-transactions=true          | no DataSource          | JDBC
            key=order/#{id}                             | 'id' is unknown        | #{#id}
            key=order/#{order.id}                       | 'order' is unknown     | #{#order}
            key=order/#{#order.number}                  | uses 'number'          | name
            key=order/#{#ids}                           | uses #ids              | annotation
            key=order/#{#root.args[0]}                  | 'args' is unknown      | parameter
            key=order/#{@keys.of(#id)}                  | no bean @keys          | bean
            key=order/#{T(Objects).hash(#id)}           | no class               | package
            key=order/#{keyOf(#id)}                     | called on nothing      | bean
            """)
    void whatCanNeverWorkStopsTheStart(String property, String problem, String cure) {
        requireRefused(application.withBean(Orders.class).withPropertyValues(property), problem, cure);
    }

    @Test
    void lazyBeansAndLeadersAreCheckedToo() {
        ApplicationContextRunner wrong = application.withPropertyValues("leasehold.ttl=30ms");
        requireRefused(
                wrong.withBean(Orders.class, Orders::new, definition -> definition.setLazyInit(true)),
                "Orders.ship",
                "30s");
        requireRefused(wrong.withBean(StarterTest.Listener.class), "@LeaderOnly", "30s");
    }

    @ParameterizedTest
    @CsvSource({"key=${of.another.profile}, of.another.profile", "key=#{@tenant}, there is no bean"})
    void aLazyBeanMayLackWhatOnlyAnotherProfileHas(String property, String problem, CapturedOutput log) {
        requireOneWarningOrStrictRefusal(
                application
                        .withBean(Orders.class, Orders::new, definition -> definition.setLazyInit(true))
                        .withPropertyValues(property),
                log,
                problem);
    }

    @SpringBootTest(
            classes = {Orders.class, LeaseholdAutoConfiguration.class},
            properties = {"leasehold.uri=local:part", "leasehold.fenced-transactions=true", "key=#{@tenant}"})
    static class Part {}

    @Test
    void aTestMayLeaveOutTheDatabaseAndOtherBeans(CapturedOutput log) {
        try (ConfigurableApplicationContext context = (ConfigurableApplicationContext)
                new TestContextManager(Part.class).getTestContext().getApplicationContext()) {
            assertThat(context.isRunning()).isTrue();
            assertThat(log.getAll()).contains("no write would be fenced", "there is no bean @tenant");
        }
    }

    @Test
    void aServerOrAFileThatMayStillComeStopsNothing(@TempDir Path directory) {
        ApplicationContextRunner down = application
                .withBean(Orders.class)
                .withPropertyValues(
                        "leasehold.strict=true",
                        "leasehold.uri=rediss://127.0.0.1:" + ServerProcess.freePort() + "?connect-timeout=100ms");
        down.run(context -> assertThat(context).hasNotFailed());
        down.withPropertyValues("leasehold.settings.tls-ca=" + directory.resolve("ca.pem"))
                .run(context -> assertThat(context).hasNotFailed());
        requireRefused(down.withPropertyValues("leasehold.ttl=30ms"), "at least 50 ms", "30s");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            key={id}/#{#id}                   | names the parameter id
            key={order-service}/#{#id}        | names the parameter order
            leasehold.team=payments           | leasehold.team
            leasehold.leases.a.b.ttl=1m       | leasehold.leases.a.b.ttl
            leasehold.use-spring-redis=true   | has no effect
            """)
    void whatIsProbablyWrongGetsOneWarning(String property, String problem, CapturedOutput log) {
        requireOneWarningOrStrictRefusal(application.withBean(Orders.class).withPropertyValues(property), log, problem);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "key=order/id#identity",
                "key=#{#order.id % 16}",
                "key=#{#order.parts.![id]}x",
                "key=#{#names[shop] ?: 'all'}",
                "key=#{T(java.lang.Math).abs(#p0)}",
                "key=#{#id.toString().length()}",
                "key=#{@leaseClient.closed}",
                "leasehold.leases[reports/a.b].minimumHold=1s",
                "leasehold.require[0]=FAIR_QUEUE",
                "leasehold.ttl=15000",
                "ttl=600ms",
                "leasehold.at_most_for=1h"
            })
    void whatIsRightPassesTheStrictCheck(String property) {
        application
                .withBean(Orders.class)
                .withPropertyValues("leasehold.strict=true", property)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    context.getBean(Orders.class).ship(1, new Order(1, List.of()), Map.of());
                });
    }

    @Test
    void onlyMisspeltVariablesAreRefused(CapturedOutput log) {
        Map<String, Object> variables = Map.of(
                "LEASEHOLD_URL",
                "hunter2",
                "LEASEHOLD_TOKEN",
                "1",
                "LEASEHOLD_SERVICE_HOST",
                "a",
                "LEASEHOLD_AT_MOST_FOR",
                "1h");
        requireRefused(
                application.withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables))),
                "this property is unknown, and has no effect: leasehold.url",
                "Correct");
        assertThat(log.getAll()).doesNotContain("hunter2");
    }

    @Test
    void aPlaceholderMayReadAVariableThatLooksMisspelt() {
        application
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource(
                                "systemEnvironment", Map.of("LEASEHOLD_URL", "local:passed-on"))))
                .withPropertyValues("leasehold.uri=${LEASEHOLD_URL}", "leasehold.strict=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    static class Prices {
        @Scheduled(fixedRate = 60_000)
        @Leased(value = "prices", atLeastFor = "${hold:}")
        void refresh() {}
    }

    @Test
    void aFixedRateNeedsAMinimumHold(CapturedOutput log) {
        requireOneWarningOrStrictRefusal(application.withBean(Prices.class), log, "has a fixedRate and no atLeastFor");
        for (String cure : List.of("hold=50s", "hold=0s", "leasehold.leases.prices.minimum-hold=50s")) {
            application
                    .withBean(Prices.class)
                    .withPropertyValues("leasehold.strict=true", cure)
                    .run(context -> assertThat(context).hasNotFailed());
        }
    }

    static class Results {
        @Leased("k")
        Stream<String> stream() {
            return Stream.of();
        }

        @Leased("k")
        Future<String> future() {
            return new FutureTask<>(() -> "");
        }

        @Leased("k")
        Optional<Flux<String>> wrapped() {
            return Optional.empty();
        }

        @Leased("k")
        @Cacheable("prices")
        String cached() {
            return "";
        }

        @Leased("k")
        @CacheEvict("prices")
        CompletableFuture<Page<String>> fine() {
            return new CompletableFuture<>();
        }
    }

    @Test
    void lazyResultsAndCachesGetAWarningThatStopsNoStart(CapturedOutput log) {
        application
                .withBean(Results.class)
                .withPropertyValues("leasehold.strict=true")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll())
                .containsOnlyOnce("Results.stream returns a Stream")
                .containsOnlyOnce("Results.future returns a Future")
                .containsOnlyOnce("Results.wrapped returns a Flux")
                .containsOnlyOnce("Results.cached is @Cacheable")
                .doesNotContain("Results.fine");
    }

    @Test
    void usersOfR2dbcLearnWhatNeedsJdbc(CapturedOutput log) {
        String r2dbc = "spring.r2dbc.url=r2dbc:postgresql://localhost/shop";
        requireRefused(
                new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                        .withPropertyValues(r2dbc),
                "leasehold.uri is not set",
                "Add the database's JDBC driver.");

        application
                .withBean(DataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:"))
                .withPropertyValues(r2dbc, "leasehold.fenced-transactions=true", "leasehold.strict=true")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll()).containsOnlyOnce("writes through R2DBC are not fenced");
    }
}
