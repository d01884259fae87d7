package io.leasehold.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.leasehold.LeaseClock;
import io.leasehold.ProviderSettings;
import io.leasehold.kubernetes.ApiServer.Request;
import io.leasehold.recordstore.json.Json;
import io.leasehold.servers.KubernetesLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** A real API server on loopback, and what its administrator does. */
final class TestCluster implements AutoCloseable {

    static final Pod NO_POD = new Pod(Map.of(), Path.of("no-service-account"));
    static final List<String> ALL_VERBS = List.of("get", "create", "patch", "list", "watch", "delete");

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final Path directory;
    private final int port;
    private final ServerProcess process;
    private final AtomicInteger namespaces = new AtomicInteger();

    /** The flags are those of {@code kube-apiserver}. */
    TestCluster(Path directory, String... flags) {
        this.directory = directory;
        RunningServer server = new KubernetesLauncher(directory)
                .environment(Map.of("API_SERVER_FLAGS", String.join(" ", flags)))
                .start();
        port = server.port();
        process = server.process();
    }

    ServerProcess process() {
        return process;
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    String version() {
        return "Kubernetes "
                + send(Request.get("/version")).json().path("gitVersion").asText();
    }

    /** A new namespace, with the objects of {@code deploy/role.yaml}. */
    Namespace newNamespace() {
        Namespace namespace = new Namespace("test-" + namespaces.incrementAndGet());
        create("/api/v1/namespaces", json("{'metadata': {'name': '%s'}}", namespace.name));
        YAMLMapper yaml = new YAMLMapper();
        try {
            for (Object document : yaml.readerFor(Object.class)
                    .readValues(Path.of("deploy", "role.yaml").toFile())
                    .readAll()) {
                Json object = new Json(document);
                String version = object.path("apiVersion").asText();
                String kinds = object.path("kind").asText().toLowerCase(Locale.ROOT) + "s";
                create(
                        (version.contains("/") ? "/apis/" : "/api/") + version + "/namespaces/" + namespace.name + "/"
                                + kinds,
                        object);
            }
            Json token = create(
                    "/api/v1/namespaces/" + namespace.name + "/serviceaccounts/leasehold/token",
                    json("{'spec': {'expirationSeconds': 36000}}"));
            Files.writeString(namespace.token(), token.path("status", "token").asText());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        namespace.await("get", true);
        return namespace;
    }

    static Json json(String format, Object... values) {
        try {
            return Json.parse(format.formatted(values).replace('\'', '"'));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Json create(String path, Json object) {
        return require(Request.of("POST", path, object));
    }

    Json require(Request request) {
        Answer answer = send(request);
        assertThat(answer.status()).as("%s: %s", request, answer).isBetween(200, 299);
        return answer.json();
    }

    /** On connections of its own, so that nothing stays open while the TCK counts. */
    Answer send(Request request) {
        Cluster cluster = Cluster.of(ProviderSettings.parse(uri(port, "default", file("token"))), NO_POD);
        try (ApiServer admin = new ApiServer(cluster, cluster.token())) {
            return admin.send(request, new Deadline(PATIENCE, LeaseClock.system()));
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private String uri(int through, String namespace, Path token) {
        return "kubernetes://127.0.0.1:%d/%s?tls-ca=%s&token-file=%s"
                .formatted(through, namespace, file("ca.crt"), token);
    }

    /** Starts a program of Kubernetes with the administrator's kubeconfig. */
    ProcessBuilder program(String name, String... arguments) {
        Path installed = Path.of(
                        "..", "target", name.equals("kubectl") ? "conda-kubectl" : "conda-kube-apiserver", "bin", name)
                .toAbsolutePath();
        List<String> command = new ArrayList<>(
                List.of(Files.exists(installed) ? installed.toString() : name, "--kubeconfig=" + file("kubeconfig")));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("NO_PROXY", "127.0.0.1");
        builder.environment().put("KUBECACHEDIR", file("cache").toString());
        return builder;
    }

    @Override
    public void close() {
        process.close();
    }

    /** A namespace with the service account {@code leasehold}. */
    final class Namespace {
        final String name;

        private Namespace(String name) {
            this.name = name;
        }

        Path token() {
            return file(name + ".token");
        }

        String uri() {
            return uriThrough(address());
        }

        String uriThrough(InetSocketAddress proxy) {
            return TestCluster.this.uri(proxy.getPort(), name, token());
        }

        String pathOf(String key) {
            return "/apis/coordination.k8s.io/v1/namespaces/" + name + "/leases/" + LeaseObject.nameOf(key);
        }

        Json lease(String key) {
            return require(Request.get(pathOf(key)));
        }

        void patch(String key, Json change) {
            require(Request.of("PATCH", pathOf(key), change));
        }

        /** Changes the Role, and returns when the server goes by it. */
        void allow(List<String> verbs) {
            Json role = json("{'rules': [{'apiGroups': ['coordination.k8s.io'], 'resources': ['leases']}]}");
            role.path("rules").elements().getFirst().put("verbs", verbs);
            require(Request.of(
                    "PATCH", "/apis/rbac.authorization.k8s.io/v1/namespaces/" + name + "/roles/leasehold", role));
            ALL_VERBS.forEach(verb -> await(verb, verbs.contains(verb)));
        }

        private void await(String verb, boolean isAllowed) {
            Json review = json(
                    "{'spec': {'user': 'system:serviceaccount:%s:leasehold', 'resourceAttributes':"
                            + " {'namespace': '%s', 'group': 'coordination.k8s.io', 'resource': 'leases', 'verb': '%s'}}}",
                    name, name, verb);
            assertThat(KitTime.real()
                            .passUntil(
                                    PATIENCE,
                                    () -> isAllowed
                                            == create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
                                                    .path("status", "allowed")
                                                    .asBoolean()))
                    .as("whether the server follows the Role")
                    .isTrue();
        }

        String kubectl(String... arguments) throws IOException, InterruptedException {
            ProcessBuilder builder = program("kubectl", arguments);
            builder.command().add("--namespace=" + name);
            Process kubectl = builder.start();
            String output = new String(kubectl.getInputStream().readAllBytes(), UTF_8);
            assertThat(kubectl.waitFor()).as(output).isZero();
            return output;
        }
    }
}
