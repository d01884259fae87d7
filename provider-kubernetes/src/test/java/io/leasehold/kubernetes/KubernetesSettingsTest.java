package io.leasehold.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** None of these tests connects. */
class KubernetesSettingsTest {

    @TempDir
    Path account;

    private Pod pod(String host) throws IOException {
        Files.writeString(account.resolve("namespace"), "of-pod");
        Files.writeString(account.resolve("token"), "secret-of-pod");
        return new Pod(Map.of("KUBERNETES_SERVICE_HOST", host, "KUBERNETES_SERVICE_PORT", "6443"), account);
    }

    @ParameterizedTest
    @CsvSource({
        "kubernetes:, https://127.0.0.1:6443, of-pod, secret-of-pod",
        "kubernetes:jobs, https://127.0.0.1:6443, jobs, secret-of-pod",
        "kubernetes:///jobs/, https://127.0.0.1:6443, jobs, secret-of-pod",
        "kubernetes:?namespace=jobs, https://127.0.0.1:6443, jobs, secret-of-pod",
        "kubernetes://127.0.0.2, https://127.0.0.2, default, ''",
        "kubernetes://:own@127.0.0.2:1/jobs, https://127.0.0.2:1, jobs, own",
        "kubernetes://127.0.0.2:8001?tls=off, http://127.0.0.2:8001, default, ''"
    })
    void onlyAUriWithoutAHostUsesThePod(String uri, String server, String namespace, String token) throws IOException {
        Cluster cluster = Cluster.of(ProviderSettings.parse(uri), pod("127.0.0.1"));
        assertThat(cluster.server()).hasToString(server);
        assertThat(cluster.namespace()).isEqualTo(namespace);
        assertThat(cluster.token().get()).isEqualTo(token);
    }

    @Test
    void aClusterMayHaveIpv6() throws IOException {
        assertThat(Cluster.of(ProviderSettings.parse("kubernetes:"), pod("::1")).server())
                .hasToString("https://[::1]:6443");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "kubernetes: | KUBERNETES_SERVICE_HOST is not set",
                "kubernetes:jobs | kubectl proxy",
                "kubernetes://127.0.0.1:1,127.0.0.1:2 | several hosts",
                "kubernetes://127.0.0.1:99999 | port up to 65535",
                "kubernetes://127.0.0.1:1/Jobs | the namespace is 'Jobs'",
                "kubernetes://127.0.0.1:1/a/b | the namespace is 'a/b'",
                "kubernetes://127.0.0.1:1/a?namespace=b | needed: one of them",
                "kubernetes://user:s3cret@127.0.0.1:1 | takes a token, and no user",
                "kubernetes://:s3cret%0Ax@127.0.0.1:1 | the token in the URI is malformed",
                "kubernetes://:s3cret@127.0.0.1:1?tls=off | plain text",
                "kubernetes://127.0.0.1:1?tls=off&tls-ca=ca.crt | 'tls-ca' is given, but 'tls' is 'off'",
                "kubernetes://127.0.0.1:1?token-file=no-such-file | the token file 'no-such-file' cannot be read",
                "kubernetes://127.0.0.1:1?tls-ca=no-such-file | setting 'tls-ca' is 'no-such-file'",
                "kubernetes://127.0.0.1:1?kubeconfig=x | has no setting 'kubeconfig'"
            })
    void aBadUriGetsAClearError(String uri, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new KubernetesProviderFactory(TestCluster.NO_POD)
                        .create(ProviderSettings.parse(uri), ProviderContext.system()))
                .withMessageContaining(message)
                .withMessageNotContaining("s3cret");
    }

    @Test
    void aPodWithoutItsServiceAccountIsToldWhatItLacks() {
        Pod pod = new Pod(Map.of("KUBERNETES_SERVICE_HOST", "127.0.0.1"), account);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cluster.of(ProviderSettings.parse("kubernetes:"), pod))
                .withMessageContaining("automountServiceAccountToken");
    }
}
