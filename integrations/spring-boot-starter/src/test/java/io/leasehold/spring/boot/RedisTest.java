package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.ProviderOpener;
import io.leasehold.ProviderSettings;
import io.leasehold.move.StoreMove;
import io.leasehold.redis.RedisLeases;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.ServerProcess;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** What the application has set up for its server anyway: the client, and certificates. */
@Tag("servers")
class RedisTest {

    private static final int TLS_PORT = ServerProcess.freePort();

    @TempDir
    private static Path directory;

    private static Certificates certificates;
    private static RunningServer server;

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class, SslAutoConfiguration.class));

    @BeforeAll
    static void start() {
        certificates = Certificates.in(directory);
        String own = certificates.issue("server").toString();
        server = new RedisLauncher(directory)
                .options("--tls-port", "" + TLS_PORT, "--tls-cert-file", own, "--tls-key-file", own)
                .options("--tls-ca-cert-file", "" + certificates.authority())
                .start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static void requireLease(LeaseClient client) throws InterruptedException {
        client.acquire("k", Duration.ofSeconds(60)).close();
    }

    @Test
    void sslBundlesBringTheCertificates() {
        Path own = certificates.issue("client");
        application
                .withPropertyValues(
                        "leasehold.uri=rediss://127.0.0.1:" + TLS_PORT,
                        "leasehold.settings.connect-timeout=20s",
                        "leasehold.ssl.bundle=redis",
                        "spring.ssl.bundle.pem.redis.truststore.certificate=file:" + certificates.authority(),
                        "spring.ssl.bundle.pem.redis.keystore.certificate=file:" + own,
                        "spring.ssl.bundle.pem.redis.keystore.private-key=file:" + own)
                .run(context -> requireLease(context.getBean(LeaseClient.class)));
    }

    @Test
    void theNewStoreOfAMoveHasItsOwnBundle() throws InterruptedException {
        Path own = certificates.issue("moving");
        try (LeaseClient old = LeaseClient.open("local:moves-to-tls");
                LeaseClient next = LeaseClient.builder()
                        .settings(ProviderSettings.from(server.uri())
                                .set("namespace", "moved")
                                .build())
                        .open()) {
            StoreMove.between(old, next).begin();
            application
                    .withPropertyValues(
                            "leasehold.uri=local:moves-to-tls",
                            "leasehold.moving-to=rediss://127.0.0.1:" + TLS_PORT,
                            "leasehold.moving-to-settings.namespace=moved",
                            "leasehold.moving-to-settings.connect-timeout=20s",
                            "leasehold.moving-to-ssl-bundle=redis",
                            "spring.ssl.bundle.pem.redis.truststore.certificate=file:" + certificates.authority(),
                            "spring.ssl.bundle.pem.redis.keystore.certificate=file:" + own,
                            "spring.ssl.bundle.pem.redis.keystore.private-key=file:" + own)
                    .run(context -> requireLease(context.getBean(LeaseClient.class)));
        }
    }

    static class OwnClient {
        @Bean(destroyMethod = "shutdown")
        RedisClient redisClient() {
            RedisClient client = RedisClient.create();
            client.setOptions(ClientOptions.builder()
                    .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                    .build());
            return client;
        }

        @Bean
        RedisURI redisUri() {
            return RedisURI.create("127.0.0.1", server.port());
        }

        @Bean
        ProviderOpener leaseProvider(RedisClient redisClient, RedisURI redisUri) {
            return RedisLeases.using(redisClient, redisUri);
        }
    }

    @Test
    void theClientOfTheApplicationIsUsed() {
        application.withUserConfiguration(OwnClient.class).run(context -> {
            requireLease(context.getBean(LeaseClient.class));
            assertThat(context.getBean(RedisClient.class)
                            .connect(context.getBean(RedisURI.class))
                            .sync()
                            .keys("*"))
                    .isNotEmpty();
        });
    }
}
