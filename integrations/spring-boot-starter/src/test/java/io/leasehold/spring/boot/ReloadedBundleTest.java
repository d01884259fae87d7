package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.servers.AzuriteLauncher;
import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A server restarts with the certificate of a new CA, and Spring reloads the bundle. The running client has to follow. */
@Tag("servers")
class ReloadedBundleTest {

    @TempDir
    Path directory;

    private String own;
    private String authority;

    @BeforeEach
    void issue() throws IOException {
        Certificates certificates = Certificates.in(Files.createTempDirectory(directory, "ca"));
        own = Files.copy(
                        certificates.issue("server"), directory.resolve("own.pem"), StandardCopyOption.REPLACE_EXISTING)
                .toString();
        authority = Files.copy(
                        certificates.authority(), directory.resolve("ca.pem"), StandardCopyOption.REPLACE_EXISTING)
                .toString();
    }

    private SslBundle bundle() throws IOException {
        String pem = Files.readString(Path.of(own));
        return SslBundle.of(new PemSslStoreBundle(
                PemSslStoreDetails.forCertificate(pem).withPrivateKey(pem),
                PemSslStoreDetails.forCertificate(Files.readString(Path.of(authority)))));
    }

    private void requireFollowed(Launcher launcher, UnaryOperator<String> uri) throws IOException {
        DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("store", bundle());
        try (RunningServer server = launcher.start()) {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                    .withBean(SslBundles.class, () -> bundles)
                    .withPropertyValues("leasehold.uri=" + uri.apply(server.uri()), "leasehold.ssl.bundle=store")
                    .run(context -> {
                        LeaseClient client = context.getBean(LeaseClient.class);
                        client.acquire("before", Duration.ofMinutes(1)).close();

                        issue();
                        bundles.updateBundle("store", bundle());
                        server.process().restart();

                        try (Lease lease = client.acquire("after", Duration.ofMinutes(1))) {
                            assertThat(lease.isHeld()).isTrue();
                        }
                    });
        }
    }

    @Test
    void redis() throws IOException {
        int port = ServerProcess.freePort();
        requireFollowed(
                new RedisLauncher(directory)
                        .options(
                                "--tls-port",
                                "" + port,
                                "--tls-cert-file",
                                own,
                                "--tls-key-file",
                                own,
                                "--tls-ca-cert-file",
                                authority,
                                "--appendonly",
                                "yes",
                                "--appendfsync",
                                "always"),
                plain -> "rediss://127.0.0.1:" + port);
    }

    @Test
    @Tag("slow")
    void mongoDb() throws IOException {
        requireFollowed(
                new MongoLauncher(directory)
                        .options("--tlsMode=requireTLS", "--tlsCertificateKeyFile=" + own, "--tlsCAFile=" + authority),
                uri -> uri);
    }

    @Test
    @Tag("slow")
    void azureBlobStorage() throws IOException {
        requireFollowed(new AzuriteLauncher(directory, "locks").options("--cert", own, "--key", own), uri -> uri);
    }

    @Test
    @Tag("slow")
    void etcd() throws IOException {
        requireFollowed(
                new EtcdLauncher(directory)
                        .options(
                                "--cert-file=" + own,
                                "--key-file=" + own,
                                "--trusted-ca-file=" + authority,
                                "--client-cert-auth"),
                uri -> uri);
    }
}
