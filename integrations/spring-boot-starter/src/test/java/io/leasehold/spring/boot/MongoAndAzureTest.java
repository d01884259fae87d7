package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderOpener;
import io.leasehold.mongodb.MongoLeases;
import io.leasehold.servers.AzuriteLauncher;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.spring.Leased;
import io.leasehold.tck.Certificates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** The starter on MongoDB and on Azurite. */
@Tag("servers")
@Tag("slow")
class MongoAndAzureTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withBean(Job.class);

    @TempDir
    Path directory;

    static class Job {
        @Leased("nightly-report")
        public boolean run(Callable<Boolean> work) throws Exception {
            return work.call();
        }
    }

    static class OwnClient {
        @Bean
        ProviderOpener leaseProvider(MongoClient mongo) {
            return MongoLeases.using(mongo, "leases").collection("locks");
        }
    }

    @Test
    void mongoDbByTheApplicationsConnectionStringAndByItsClient() {
        try (RunningServer server = new MongoLauncher(directory).start()) {
            String uri = server.uri() + "?collection=locks";
            ApplicationContextRunner withMongo = application
                    .withConfiguration(AutoConfigurations.of(MongoAutoConfiguration.class))
                    .withPropertyValues("spring.mongodb.uri=" + server.uri() + "?retryWrites=true&w=0");
            assertKeepsOthersOut(
                    withMongo.withPropertyValues(
                            "leasehold.uri=${spring.mongodb.uri}", "leasehold.settings.collection=locks"),
                    uri);
            assertKeepsOthersOut(withMongo.withUserConfiguration(OwnClient.class), uri);
        }
    }

    @Test
    void azureBlobStorage() {
        try (RunningServer server = new AzuriteLauncher(directory, "locks").start()) {
            assertKeepsOthersOut(application.withPropertyValues("leasehold.uri=" + server.uri()), server.uri());
        }
    }

    @Test
    void bothTrustAnSslBundle() {
        Certificates certificates = Certificates.in(directory.resolve("tls"));
        Path authority = certificates.authority();
        String own = certificates.issue("server").toString();
        ApplicationContextRunner withBundle = application
                .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
                .withPropertyValues(
                        "leasehold.ssl.bundle=store",
                        "spring.ssl.bundle.pem.store.truststore.certificate=file:" + authority);
        try (RunningServer mongo = new MongoLauncher(directory.resolve("mongo"))
                        .options(
                                "--tlsMode=requireTLS",
                                "--tlsCertificateKeyFile=" + own,
                                "--tlsCAFile=" + authority,
                                "--tlsAllowConnectionsWithoutCertificates")
                        .start();
                RunningServer azurite = new AzuriteLauncher(directory.resolve("azurite"), "locks")
                        .options("--cert", own, "--key", own)
                        .start()) {
            assertKeepsOthersOut(
                    withBundle.withPropertyValues("leasehold.uri=" + mongo.uri()),
                    mongo.uri() + "?tls-ca=" + authority);
            assertKeepsOthersOut(
                    withBundle.withPropertyValues("leasehold.uri=" + azurite.uri()),
                    azurite.uri() + "&tls-ca=" + authority);
        }
    }

    private static void assertKeepsOthersOut(ApplicationContextRunner application, String uri) {
        try (LeaseClient other = LeaseClient.open(uri)) {
            application.run(context -> {
                context.getBean(LeaseClient.class)
                        .acquire("warm-up", Duration.ofMinutes(1))
                        .release();
                assertThat(context.getBean(Job.class)
                                .run(() -> other.tryAcquire("nightly-report").isEmpty()))
                        .isTrue();
                assertThat(other.tryAcquire("nightly-report")).isPresent();
            });
        }
    }
}
