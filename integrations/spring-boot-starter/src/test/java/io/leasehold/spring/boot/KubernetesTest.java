package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.servers.KubernetesLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.spring.Leased;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The starter on a real API server of Kubernetes. */
@Tag("servers")
@Tag("slow")
class KubernetesTest {

    static class Job {
        @Leased("nightly-report")
        public boolean run(Callable<Boolean> work) throws Exception {
            return work.call();
        }
    }

    @Test
    void aMethodRunsUnderALeaseWithTheCertificateOfAnSslBundle(@TempDir Path directory) {
        try (RunningServer server = new KubernetesLauncher(directory).start()) {
            new ApplicationContextRunner()
                    .withConfiguration(
                            AutoConfigurations.of(LeaseholdAutoConfiguration.class, SslAutoConfiguration.class))
                    .withBean(Job.class)
                    .withPropertyValues(
                            "leasehold.uri=kubernetes://127.0.0.1:" + server.port(),
                            "leasehold.settings.token-file=" + directory.resolve("token"),
                            "leasehold.ssl.bundle=cluster",
                            "spring.ssl.bundle.pem.cluster.truststore.certificate=file:" + directory.resolve("ca.crt"))
                    .run(context -> {
                        LeaseClient leases = context.getBean(LeaseClient.class);
                        leases.acquire("warm-up", Duration.ofMinutes(1)).release();
                        Callable<Boolean> isHeld = () ->
                                leases.inspect("nightly-report").orElseThrow().namesLease();
                        assertThat(context.getBean(Job.class).run(isHeld)).isTrue();
                    });
        }
    }
}
