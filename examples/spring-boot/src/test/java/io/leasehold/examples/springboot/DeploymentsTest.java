package io.leasehold.examples.springboot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Two instances of a shop are restarted in turn under load. Before each restart, the password of their database changes. */
@Tag("servers")
@Tag("slow")
class DeploymentsTest {

    private static final int RESTARTS = 10;
    private static final int CALLERS = 8;
    private static final long PERIOD_SECONDS = 5;
    private static final String ACCEPTED = "accepted a request";
    private static final String ACCEPTED_HEADER = "Accepted";
    private static final String BEGINS = "the report begins";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Integer> ports = List.of(ServerProcess.freePort(), ServerProcess.freePort());
    private final List<Instance> all = new ArrayList<>();
    private final Queue<Integer> answers = new ConcurrentLinkedQueue<>();
    private volatile boolean hasLoad = true;

    /** The shop. It prints each request that it accepts, and reads new passwords from its standard input. */
    @EnableAutoConfiguration
    @EnableScheduling
    @Import({Orders.class, ReportJob.class})
    static class Deployed implements Filter {
        public static void main(String... arguments) {
            HikariDataSource pool =
                    SpringApplication.run(Deployed.class, arguments).getBean(HikariDataSource.class);
            System.out.println("is deployed");
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(password -> {
                pool.getHikariConfigMXBean().setPassword(password);
                System.out.println("has " + password);
            });
        }

        @Override
        public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
                throws IOException, ServletException {
            System.out.println(ACCEPTED);
            ((HttpServletResponse) response).setHeader(ACCEPTED_HEADER, "yes");
            chain.doFilter(request, response);
        }
    }

    @Test
    void noAcceptedRequestFailsAndEachRunHappensOnce(@TempDir Path directory) throws Exception {
        Path logins = Files.writeString(
                directory.resolve("logins"), "host all app all scram-sha-256\nhost all all all trust\n");
        ExecutorService callers = Executors.newCachedThreadPool();
        try (RunningServer server = new PostgresLauncher(directory)
                        .options("-c", "hba_file=" + logins)
                        .start();
                Connection admin = DriverManager.getConnection(server.uri());
                Statement sql = admin.createStatement()) {
            sql.execute("CREATE USER app SUPERUSER PASSWORD 'first'");
            Instance[] running = {start(0, server, "first"), start(1, server, "first")};
            List<Future<Object>> load = IntStream.range(0, CALLERS)
                    .mapToObj(caller -> callers.submit(() -> ship(caller)))
                    .toList();
            for (int i = 0; i < RESTARTS; i++) {
                String password = "password-" + i;
                changePassword(sql, password, running);
                running[i % 2].stop();
                running[i % 2] = start(i % 2, server, password);
            }
            awaitNext(BEGINS);
            hasLoad = false;
            for (Future<Object> caller : load) {
                caller.get();
            }
            for (Instance instance : running) {
                instance.stop();
            }
            try (LeaseClient operator = LeaseClient.open(server.uri())) {
                assertThat(operator.admin().list("order/", Duration.ofSeconds(10)))
                        .noneMatch(LeaseRecord::namesLease);
            }
        } finally {
            callers.shutdownNow();
            all.forEach(Instance::close);
        }

        List<Long> runs = lines(BEGINS)
                .map(line -> OffsetDateTime.parse(line.split(" ")[0]).toEpochSecond() / PERIOD_SECONDS)
                .sorted()
                .toList();
        System.out.printf("%d restarts, %d requests, %d runs%n", RESTARTS, answers.size(), runs.size());
        assertThat(answers).containsOnly(200).hasSameSizeAs(lines(ACCEPTED).toList());
        assertThat(runs)
                .hasSizeGreaterThan(RESTARTS)
                .isEqualTo(LongStream.rangeClosed(runs.get(0), runs.get(runs.size() - 1))
                        .boxed()
                        .toList());
        assertThat(lines("the report is done")).hasSameSizeAs(runs);
    }

    private Instance start(int number, RunningServer server, String password) throws IOException {
        Instance instance = Instance.start(
                Deployed.class,
                Instance.WITHOUT_WALLET_SETTINGS,
                Instance.WITHOUT_JPA,
                "--leasehold.strict=true",
                "--server.address=127.0.0.1",
                "--server.port=" + ports.get(number),
                "--spring.datasource.url=" + server.uri().replaceFirst("\\?.*", ""),
                "--spring.datasource.username=app",
                "--spring.datasource.password=" + password);
        all.add(instance);
        instance.awaitText("is deployed");
        return instance;
    }

    /** Does so during a run, and ends the connections of the old password. */
    private void changePassword(Statement sql, String password, Instance... running) throws Exception {
        awaitNext(BEGINS);
        sql.execute("ALTER USER app PASSWORD '" + password + "'");
        for (Instance instance : running) {
            instance.say(password);
            instance.awaitText("has " + password);
        }
        sql.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
    }

    private void awaitNext(String text) {
        long before = lines(text).count();
        await().atMost(Duration.ofMinutes(1)).until(() -> lines(text).count() > before);
    }

    private Stream<String> lines(String text) {
        return all.stream().flatMap(instance -> instance.lines().stream()).filter(line -> line.contains(text));
    }

    /** Four callers fight for each order. Each asks the instances in turn, as a load balancer does. */
    private Object ship(int caller) throws InterruptedException {
        for (int i = caller / 2; hasLoad; i++) {
            URI order = URI.create("http://127.0.0.1:" + ports.get(i % 2) + "/orders/" + caller % 2 + "/ship");
            try {
                HttpResponse<Void> answer = http.send(
                        HttpRequest.newBuilder(order)
                                .POST(HttpRequest.BodyPublishers.noBody())
                                .build(),
                        HttpResponse.BodyHandlers.discarding());
                // A Tomcat that begins to stop after a request's first line skips the headers, and refuses it with 400.
                if (answer.statusCode() != 400
                        || answer.headers().firstValue(ACCEPTED_HEADER).isPresent()) {
                    answers.add(answer.statusCode());
                }
            } catch (IOException e) {
                // the instance is down; if it had accepted the request, the counts differ in the end
            }
        }
        return null;
    }
}
