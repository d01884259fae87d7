package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.leasehold.raft.member.RaftNodeConfig;
import io.leasehold.tck.Certificates;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** What starts members in production: the systemd unit and the Kubernetes manifests. */
@Tag("servers")
class PackagingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Path PACKAGING = Path.of("../packaging");
    private static final Map<String, Class<? extends HasMetadata>> KINDS = Map.of(
            "Service", Service.class,
            "ConfigMap", ConfigMap.class,
            "StatefulSet", StatefulSet.class,
            "PodDisruptionBudget", PodDisruptionBudget.class,
            "NetworkPolicy", NetworkPolicy.class);

    /** The classes of the client keep fields that they do not know. Here, such a field is an error. */
    private static final YAMLMapper STRICT = YAMLMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .annotationIntrospector(new JacksonAnnotationIntrospector() {
                @Override
                public Boolean hasAnySetter(MapperConfig<?> config, Annotated member) {
                    return false;
                }
            })
            .build();

    @TempDir
    private Path directory;

    private final List<RunningCommand> started = new ArrayList<>();

    @AfterEach
    void endAll() {
        started.forEach(RunningCommand::close);
    }

    private static List<HasMetadata> read(String manifests) throws IOException {
        List<HasMetadata> all = new ArrayList<>();
        for (JsonNode one :
                STRICT.readerFor(JsonNode.class).<JsonNode>readValues(manifests).readAll()) {
            all.add(STRICT.treeToValue(one, KINDS.get(one.path("kind").asString())));
        }
        return all;
    }

    private static <T> T only(List<HasMetadata> all, Class<T> kind) {
        assertThat(all).filteredOn(kind::isInstance).hasSize(1);
        return all.stream().filter(kind::isInstance).map(kind::cast).findFirst().orElseThrow();
    }

    @Test
    void aFieldThatKubernetesDoesNotKnowIsRefused() throws IOException {
        String manifests = Files.readString(PACKAGING.resolve("kubernetes/leasehold-raft.yaml"));
        assertThat(read(manifests)).hasSize(KINDS.size());
        for (String field : List.of("topologyKey", "runAsNonRoot", "containerPort", "maxUnavailable", "podSelector")) {
            assertThatThrownBy(() -> read(manifests.replace(field, field + "s")))
                    .isInstanceOf(DatabindException.class)
                    .hasMessageContaining(field + "s");
        }
    }

    /** Each has the command line, the environment and the files that Kubernetes would give it, and an address of its own on this host. */
    @Test
    @Tag("slow")
    void theManifestsStartThreeMembers() throws Exception {
        List<HasMetadata> all = read(Files.readString(PACKAGING.resolve("kubernetes/leasehold-raft.yaml")));
        StatefulSet set = only(all, StatefulSet.class);
        Service service = only(all, Service.class);
        assertThat(set.getSpec().getServiceName())
                .isEqualTo(service.getMetadata().getName());
        assertThat(set.getSpec().getTemplate().getMetadata().getLabels())
                .containsAllEntriesOf(service.getSpec().getSelector())
                .containsAllEntriesOf(set.getSpec().getSelector().getMatchLabels());
        Container container =
                set.getSpec().getTemplate().getSpec().getContainers().get(0);
        Path config = Files.createDirectory(directory.resolve("config"));
        for (Map.Entry<String, String> file :
                only(all, ConfigMap.class).getData().entrySet()) {
            Files.writeString(config.resolve(file.getKey()), file.getValue());
        }
        Path tls = certificatesOfTheReadme();
        int replicas = set.getSpec().getReplicas();
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        for (int i = 0; i < replicas; i++) {
            hosts.append("%s %s-%d.%s%n"
                    .formatted(
                            address(i),
                            set.getMetadata().getName(),
                            i,
                            service.getMetadata().getName()));
        }
        String resolver = "-Djdk.net.hosts.file=" + Files.writeString(directory.resolve("hosts"), hosts);
        for (int i = 0; i < replicas; i++) {
            Map<String, Path> volumes =
                    Map.of("config", config, "tls", tls, "data", directory.resolve("data-" + i), "tmp", directory);
            Map<String, String> environment = environment(
                    container,
                    Map.of("metadata.name", set.getMetadata().getName() + "-" + i, "status.podIP", address(i)),
                    volumes);
            environment.put("JAVA_TOOL_OPTIONS", resolver);
            started.add(RunningCommand.start(
                    directory,
                    Path.of("/dev/null"),
                    environment,
                    container.getArgs().toArray(String[]::new)));
        }
        for (int i = 0; i < replicas; i++) {
            for (Probe probe :
                    List.of(container.getStartupProbe(), container.getLivenessProbe(), container.getReadinessProbe())) {
                awaitOk(i, probe, container);
            }
        }
        String uri =
                "raft://leasehold-1.leasehold:9701?tls=on&tls-ca=%1$s/ca.crt&tls-cert=%1$s/tls.crt&tls-key=%1$s/tls.key"
                        .formatted(tls);
        RunningCommand job = RunningCommand.start(
                directory,
                Path.of("/dev/null"),
                Map.of("JAVA_TOOL_OPTIONS", resolver),
                "exec",
                "--provider",
                uri,
                "job",
                "--",
                "true");
        started.add(job);
        assertThat(job.exitCode()).as(job.err()).isZero();
    }

    private static String address(int member) {
        return "127.0.1." + (member + 1);
    }

    private Path certificatesOfTheReadme() throws Exception {
        Matcher block = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(PACKAGING.resolve("kubernetes/README.md")));
        assertThat(block.find()).isTrue();
        String unused = run("bash", "-e", "-c", block.group(1));
        return directory.resolve("target/try/tls");
    }

    /** As the kubelet computes it, with the volumes elsewhere. */
    private static Map<String, String> environment(
            Container container, Map<String, String> fields, Map<String, Path> volumes) {
        Map<String, String> environment = new HashMap<>();
        for (EnvVar variable : container.getEnv()) {
            String value = variable.getValueFrom() == null
                    ? variable.getValue()
                    : fields.get(variable.getValueFrom().getFieldRef().getFieldPath());
            for (Map.Entry<String, String> known : environment.entrySet()) {
                value = value.replace("$(" + known.getKey() + ")", known.getValue());
            }
            environment.put(variable.getName(), inVolume(value, container, volumes));
        }
        return environment;
    }

    private static String inVolume(String value, Container container, Map<String, Path> volumes) {
        return container.getVolumeMounts().stream()
                .filter(mount -> value.startsWith(mount.getMountPath() + "/"))
                .max(Comparator.comparing(VolumeMount::getMountPath))
                .map(mount -> volumes.get(mount.getName())
                        + value.substring(mount.getMountPath().length()))
                .orElse(value);
    }

    private void awaitOk(int member, Probe probe, Container container) {
        int port = container.getPorts().stream()
                .filter(named ->
                        named.getName().equals(probe.getHttpGet().getPort().getStrVal()))
                .map(ContainerPort::getContainerPort)
                .findFirst()
                .orElseThrow();
        URI uri = URI.create(
                "http://" + address(member) + ":" + port + probe.getHttpGet().getPath());
        HttpClient http = HttpClient.newHttpClient();
        await(uri + " says yes")
                .atMost(TIMEOUT)
                .ignoreException(java.net.ConnectException.class)
                .until(() -> {
                    RunningCommand process = started.get(member);
                    assertThat(process.isAlive())
                            .as(process.out() + process.err())
                            .isTrue();
                    return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.discarding())
                                    .statusCode()
                            == 200;
                });
    }

    /** The analysis is in Debian's package {@code systemd}. */
    @Test
    void systemdFindsNoMistakeInTheUnitAndFewRights() throws Exception {
        String unit = Files.readString(PACKAGING.resolve("systemd/leasehold-raft.service"));
        assertThat(unit).contains("ExecStart=/usr/bin/leasehold raft start --config ");
        Path installed = Files.writeString(
                directory.resolve("leasehold-raft.service"), unit.replace("/usr/bin/leasehold ", "/bin/true "));
        // without the other units of this machine: that of pgpool2 has a mistake
        assertThat(run("systemd-analyze", "verify", "--man=no", "--recursive-errors=no", installed.toString()))
                .isEmpty();
        String highest = "15"; // of 100, where an ordinary service has 96
        assertThat(run("systemd-analyze", "security", "--offline=yes", "--threshold=" + highest, installed.toString()))
                .contains("Overall exposure level");
    }

    @Test
    void theSettingsForSystemdAreAccepted() throws Exception {
        Certificates certificates = Certificates.in(directory);
        Path unused = Files.move(certificates.issue("member"), directory.resolve("member.pem"));
        Path file = Files.writeString(
                directory.resolve("raft.conf"),
                Files.readString(PACKAGING.resolve("systemd/raft.conf")).replace("/etc/leasehold", "" + directory));
        RaftNodeConfig config = RaftNodeConfig.fromFile(file);
        assertThat(config.peers()).hasSize(3).contains(config.self());
    }

    private String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor())
                .as("%s%n%s", String.join(" ", command), said)
                .isZero();
        return said;
    }
}
