package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.leasehold.servers.KubernetesLauncher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The Leases of one namespace, without what the server makes anew when a backup is restored. */
final class KubernetesStore extends EntryStore {

    private static final ObjectMapper JSON = new ObjectMapper();

    KubernetesStore(Path work) {
        super(work);
    }

    @Override
    public String start() {
        return run(new KubernetesLauncher(work));
    }

    @Override
    List<Entry> read() throws IOException, InterruptedException {
        List<Entry> entries = new ArrayList<>();
        for (JsonNode lease :
                JSON.readTree(kubectl("get", "leases", "--output=json")).path("items")) {
            ObjectNode metadata = (ObjectNode) lease.get("metadata");
            metadata.remove(List.of("creationTimestamp", "resourceVersion", "uid"));
            entries.add(Entry.of(metadata.get("name").asText(), JSON.writeValueAsBytes(lease)));
        }
        return entries;
    }

    @Override
    void clear() throws IOException, InterruptedException {
        kubectl("delete", "--raw=/apis/coordination.k8s.io/v1/namespaces/default/leases");
    }

    @Override
    void write(List<Entry> entries) throws IOException, InterruptedException {
        Path leases = Files.write(
                work.resolve("leases.json"), entries.stream().map(Entry::text).toList());
        kubectl("create", "--validate=false", "--filename=" + leases);
    }

    private String kubectl(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder("kubectl", "--kubeconfig=kubeconfig", "--cache-dir=cache", "--namespace=default");
        builder.command().addAll(List.of(arguments));
        builder.environment().put("NO_PROXY", "127.0.0.1");
        Process kubectl =
                builder.directory(work.toFile()).redirectErrorStream(true).start();
        String output = new String(kubectl.getInputStream().readAllBytes(), UTF_8);
        assertThat(kubectl.waitFor()).as(output).isZero();
        return output;
    }
}
