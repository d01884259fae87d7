package io.leasehold.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.servers.KubernetesLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applies the Role and the Deployment to a real API server. It has no nodes, so the test starts what the pods would run. */
@Tag("servers")
@Tag("slow")
class KubernetesLeaderTest {

    private static final Duration LONG = Duration.ofMinutes(3);
    private static final String LEADS = "leads with token ";

    @TempDir
    Path directory;

    private final int port = ServerProcess.freePort();

    @Test
    void onePodLeadsWithTheRoleAndTheOtherFollowsIt() throws Exception {
        try (RunningServer unused = new KubernetesLauncher(directory).port(port).start()) {
            kubectl("create", "namespace", "jobs");
            kubectl("label", "namespace", "jobs", "pod-security.kubernetes.io/warn=restricted");
            kubectl(
                    "apply",
                    "--warnings-as-errors",
                    "-f",
                    "../../provider-kubernetes/deploy/role.yaml",
                    "-f",
                    "kubernetes/leader.yaml");
            Files.writeString(directory.resolve("pod-token"), kubectl("create", "token", ofPods("serviceAccountName")));

            try (ServerProcess first = pod("first", LEADS);
                    ServerProcess second = pod("second", "waits to lead")) {
                assertThat(kubectl("get", "leases")).containsPattern("job +leasehold:\\S+-" + first.pid() + "-");
                assertThat(second.logTail()).doesNotContain(LEADS);
                first.kill();
                await().atMost(LONG).until(() -> second.logTail().contains(LEADS));
                assertThat(tokenOf(second)).isGreaterThan(tokenOf(first));
                assertThat(second.logTail()).doesNotContain("withdrawn");
            }
        }
    }

    /** Only the files of the service account are elsewhere than in a pod. */
    private ServerProcess pod(String name, String ready) throws Exception {
        Path work = Files.createDirectory(directory.resolve(name));
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path")));
        String account = "kubernetes:jobs?tls-ca=%s/ca.crt&token-file=%1$s/pod-token".formatted(directory);
        for (String argument : ofPods("containers[0].args[*]").split(" ", -1)) {
            command.add(argument.equals("kubernetes:") ? account : argument.replace("/work", work.toString()));
        }
        assertThat(command).contains(account);
        return ServerProcess.builder(name, work, command)
                .environment("KUBERNETES_SERVICE_HOST", "127.0.0.1")
                .environment("KUBERNETES_SERVICE_PORT", Integer.toString(port))
                .ready(Readiness.prints(ready), LONG)
                .start();
    }

    private static FencingToken tokenOf(ServerProcess pod) {
        return FencingToken.parse(pod.logTail().replaceFirst("(?s).*" + LEADS + "(\\S+).*", "$1"));
    }

    private String ofPods(String field) throws IOException, InterruptedException {
        return kubectl("get", "deployment", "job-leader", "-o", "jsonpath={.spec.template.spec." + field + "}");
    }

    private String kubectl(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                "kubectl",
                "--kubeconfig=" + directory.resolve("kubeconfig"),
                "--cache-dir=" + directory.resolve("cache"),
                "--namespace=jobs"));
        command.addAll(List.of(arguments));
        Path errors = directory.resolve("kubectl.log");
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile());
        builder.environment().put("NO_PROXY", "127.0.0.1");
        Process kubectl = builder.start();
        String output = new String(kubectl.getInputStream().readAllBytes(), UTF_8);
        assertThat(kubectl.waitFor())
                .as(() -> command + ": " + contentOf(errors.toFile()))
                .isZero();
        return output;
    }
}
