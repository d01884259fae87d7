package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Drills the page on locking an entity. In each round, both instances get a request that pays the same order, and both have made their early reads
 * before either asks for the lease. So of the requests that break the page's rule, exactly one a round would overwrite the other.
 */
@ExtendWith(OutputCaptureExtension.class)
class PaymentsDrillTest {

    private static final Path PAGE = Path.of("../../../docs/how-to/lock-an-entity.md");
    private static final int ROUNDS = 10;
    private static final String STALE_ENTITY = "Till.pay would overwrite com.example.shop.Order.paid";
    private static final String SNAPSHOT = "Till.pay got its lease inside a transaction at REPEATABLE READ";

    private final HttpClient http = HttpClient.newHttpClient();
    private final CyclicBarrier bothHaveRead = new CyclicBarrier(2);
    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
    private RunningServer server;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "mariadb"})
    void withThePagesSettingsNoPaymentIsLost(String database, CapturedOutput log) throws Exception {
        start(database, settingsOfThePage());
        assertThat(refusedOf("payments")).isZero();
        assertThat(refusedOf("payments?lookUp=1")).isZero();
        assertThat(refusedOf("own-payments?lookUp=1")).isZero();
        assertOnlyTheOwnerPays();
        assertThat(log).doesNotContain(STALE_ENTITY, SNAPSHOT);

        assertThat(refusedOf("payments?transaction=DEFAULT&lookUp=1")).as("in a caller's transaction").isEqualTo(ROUNDS);
        assertThat(log.getAll().contains(SNAPSHOT)).isEqualTo(database.equals("mariadb"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "mariadb"})
    void withOpenInViewEachPaymentIsBookedOrRefused(String database, CapturedOutput log) throws Exception {
        int refusedForASnapshot = database.equals("mariadb") ? ROUNDS : 0;
        start(database);
        assertThat(refusedOf("own-payments")).as("after an ownership check").isZero();
        assertThat(refusedOf("own-payments?lookUp=2")).as("after another entity, such as the user").isZero();
        assertThat(refusedOf("own-payments?transaction=DEFAULT")).isZero();
        assertThat(refusedOf("own-payments?transaction=READ_COMMITTED&lookUp=2")).isZero();
        assertOnlyTheOwnerPays();
        assertThat(refusedOf("payments?lookUp=1&refresh=PESSIMISTIC_WRITE")).isZero();
        assertThat(refusedOf("payments?transaction=DEFAULT&lookUp=1&refresh=PESSIMISTIC_WRITE")).isZero();
        assertThat(refusedOf("payments-found-again")).isZero();
        assertThat(refusedOf("payments?transaction=READ_COMMITTED&lookUp=2")).isZero();
        assertThat(log).doesNotContain("would overwrite");

        assertThat(refusedOf("payments?lookUp=1")).as("with open-in-view").isEqualTo(ROUNDS);
        assertThat(log).contains(STALE_ENTITY);
        assertThat(refusedOf("payments?transaction=DEFAULT&lookUp=1&refresh=NONE")).isEqualTo(refusedForASnapshot);
        assertThat(refusedOf("payments?transaction=DEFAULT&lookUp=2")).isEqualTo(refusedForASnapshot);
    }

    private static String[] settingsOfThePage() throws Exception {
        return Pattern.compile("(?s)```properties\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .flatMap(block -> block.group(1).lines())
                .toArray(String[]::new);
    }

    private void start(String database, String... settings) {
        server = (database.equals("mariadb") ? new InnoDbLauncher(directory, database) : new PostgresLauncher(directory))
                .start();
        Race race = () -> {
            try {
                bothHaveRead.await(1, TimeUnit.MINUTES);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        };
        for (int i = 0; i < 2; i++) {
            instances.add(new SpringApplicationBuilder(Shop.class)
                    .initializers(context -> context.getBeanFactory().registerSingleton("race", race))
                    .properties("server.address=127.0.0.1", "server.port=0", "leasehold.strict=true")
                    .properties("spring.datasource.url=" + server.uri())
                    .properties(settings)
                    .run());
        }
        sql().execute("create table orders (id bigint primary key, paid bigint, owner varchar(20))");
        sql().execute("insert into orders values (1, 0, 'ann'), (2, 0, 'bob')");
    }

    private JdbcTemplate sql() {
        return instances.get(0).getBean(JdbcTemplate.class);
    }

    /** Returns how many payments were answered with an error. The order must have all the others. */
    private int refusedOf(String request) {
        sql().update("update orders set paid = 0");
        List<Integer> statuses = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            List<CompletableFuture<HttpResponse<Void>>> answers =
                    instances.stream().map(instance -> post(instance, request)).toList();
            answers.forEach(answer -> statuses.add(answer.join().statusCode()));
        }
        int booked = sql().queryForObject("select paid from orders where id = 1", Integer.class);
        assertThat(statuses).as(request).isSubsetOf(200, 500).filteredOn(status -> status == 200).hasSize(booked);
        return 2 * ROUNDS - booked;
    }

    private void assertOnlyTheOwnerPays() {
        sql().update("update orders set paid = 0");
        for (int round = 0; round < ROUNDS; round++) {
            CompletableFuture<HttpResponse<Void>> stranger = post(instances.get(0), "own-payments?user=bob");
            assertThat(post(instances.get(1), "own-payments").join().statusCode()).isEqualTo(200);
            assertThat(stranger.join().statusCode()).isEqualTo(403);
        }
        assertThat(sql().queryForObject("select paid from orders where id = 1", Integer.class)).isEqualTo(ROUNDS);
    }

    private CompletableFuture<HttpResponse<Void>> post(ConfigurableApplicationContext instance, String request) {
        String port = instance.getEnvironment().getProperty("local.server.port");
        return http.sendAsync(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/orders/1/" + request))
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.discarding());
    }

    @AfterEach
    void stop() {
        instances.forEach(ConfigurableApplicationContext::close);
        if (server != null) {
            server.close();
        }
    }
}
