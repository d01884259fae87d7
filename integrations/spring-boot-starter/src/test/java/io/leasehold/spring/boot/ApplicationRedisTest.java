package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.data.redis.core.StringRedisTemplate;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientType;
import redis.clients.jedis.params.ClientKillParams;

/** Leases in the Redis of {@code spring.data.redis}. The application itself uses Jedis. */
@Tag("servers")
class ApplicationRedisTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    LeaseholdAutoConfiguration.class, DataRedisAutoConfiguration.class, SslAutoConfiguration.class))
            .withPropertyValues(
                    "leasehold.use-spring-redis=true",
                    "spring.data.redis.client-type=jedis",
                    "spring.data.redis.host=127.0.0.1");

    @TempDir
    Path directory;

    private static void requireLeaseInItsRedis(ApplicationContext context) throws InterruptedException {
        String key = UUID.randomUUID().toString();
        try (Lease lease = context.getBean(LeaseClient.class).acquire(key, Duration.ofSeconds(30))) {
            assertThat(context.getBean(StringRedisTemplate.class).keys("*" + key + "*"))
                    .isNotEmpty();
        }
    }

    @Test
    void aServerWithAUserAndADatabase() {
        try (RunningServer server = new RedisLauncher(directory)
                .options("--user", "ann on >a:b@c ~* &* +@all", "--user", "default on nopass -@all +ping")
                .start()) {
            application
                    .withPropertyValues(
                            "spring.data.redis.port=" + server.port(),
                            "spring.data.redis.database=3",
                            "spring.data.redis.username=ann",
                            "spring.data.redis.password=a:b@c")
                    .run(ApplicationRedisTest::requireLeaseInItsRedis);
        }
    }

    @Test
    void sentinelsWithAPasswordOfTheirOwn() {
        try (RunningServer master = new RedisLauncher(directory.resolve("master")).start();
                RunningServer sentinel = RedisLauncher.sentinel(directory.resolve("sentinel"))
                        .options(
                                "--sentinel",
                                "monitor shop 127.0.0.1 " + master.port() + " 1",
                                "--requirepass",
                                "watch")
                        .start()) {
            application
                    .withPropertyValues(
                            "spring.data.redis.sentinel.master=shop",
                            "spring.data.redis.sentinel.nodes=127.0.0.1:" + sentinel.port(),
                            "spring.data.redis.sentinel.password=watch",
                            "spring.data.redis.database=2")
                    .run(ApplicationRedisTest::requireLeaseInItsRedis);
        }
    }

    @Test
    void aCluster() {
        try (RunningServer node = new RedisLauncher(directory)
                        .options(
                                "--cluster-enabled",
                                "yes",
                                "--cluster-port",
                                "" + ServerProcess.freePort(),
                                "--cluster-announce-ip",
                                "127.0.0.1")
                        .start();
                Jedis admin = new Jedis("127.0.0.1", node.port())) {
            admin.clusterAddSlotsRange(0, 16_383);
            await().until(() -> admin.clusterInfo().contains("cluster_state:ok"));
            application
                    .withPropertyValues("spring.data.redis.cluster.nodes=127.0.0.1:" + node.port())
                    .run(ApplicationRedisTest::requireLeaseInItsRedis);
        }
    }

    @Test
    void tlsWithABundle() {
        Certificates certificates = Certificates.in(directory);
        String own = certificates.issue("server").toString();
        int port = ServerProcess.freePort();
        try (RunningServer server = new RedisLauncher(directory)
                .options(
                        "--tls-port",
                        "" + port,
                        "--tls-cert-file",
                        own,
                        "--tls-key-file",
                        own,
                        "--tls-auth-clients",
                        "no")
                .start()) {
            application
                    .withPropertyValues(
                            "spring.data.redis.port=" + port,
                            "spring.data.redis.ssl.bundle=redis",
                            "spring.ssl.bundle.pem.redis.truststore.certificate=file:" + certificates.authority())
                    .run(ApplicationRedisTest::requireLeaseInItsRedis);
        }
    }

    /** A {@code @ServiceConnection} declares such a bean. */
    @Test
    void connectionDetailsWinAndAreAskedForEachNewConnection() {
        AtomicReference<String> password = new AtomicReference<>("first");
        try (RunningServer server = new RedisLauncher(directory).start();
                Jedis admin = new Jedis("127.0.0.1", server.port())) {
            admin.configSet("requirepass", password.get());
            admin.auth(password.get());
            DataRedisConnectionDetails details = new DataRedisConnectionDetails() {
                @Override
                public String getPassword() {
                    return password.get();
                }

                @Override
                public Standalone getStandalone() {
                    return Standalone.of("127.0.0.1", server.port());
                }
            };
            application
                    .withPropertyValues("spring.data.redis.port=" + ServerProcess.freePort())
                    .withBean(DataRedisConnectionDetails.class, () -> details)
                    .run(context -> {
                        requireLeaseInItsRedis(context);
                        password.set("second");
                        admin.configSet("requirepass", password.get());
                        assertThat(admin.clientKill(new ClientKillParams().type(ClientType.NORMAL)))
                                .isPositive();

                        context.getBean(LeaseClient.class)
                                .acquire("later", Duration.ofSeconds(30))
                                .close();
                        assertThat(admin.keys("*later*")).isNotEmpty();
                    });
        }
    }

    @Test
    void aBundleThatDoesNotExistStopsTheStart() {
        application
                .withPropertyValues(
                        "spring.data.redis.port=" + ServerProcess.freePort(), "spring.data.redis.ssl.bundle=misspelt")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("'leaseClient'")
                        .hasRootCauseInstanceOf(NoSuchSslBundleException.class));
    }

    @Test
    void withoutSpringBootsRedisTheErrorNamesItsStarter() {
        ApplicationContextRunner unconfigured = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                .withPropertyValues("leasehold.use-spring-redis=true");
        for (ApplicationContextRunner each : List.of(
                unconfigured, application.withClassLoader(new FilteredClassLoader(DataRedisConnectionDetails.class)))) {
            each.run(context ->
                    assertThat(context).getFailure().hasStackTraceContaining("Add spring-boot-starter-data-redis"));
        }
    }

    @Test
    void withoutThePropertyRedisIsNotChosen() {
        application
                .withPropertyValues("leasehold.use-spring-redis=false")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("leasehold.uri is not set"));
    }
}
