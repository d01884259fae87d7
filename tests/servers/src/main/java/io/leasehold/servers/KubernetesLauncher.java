package io.leasehold.servers;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts an API server of Kubernetes and its etcd by {@code provider-kubernetes/api-server}. It takes no options. The directory gets
 * {@code ca.crt}, and the administrator's {@code token} and {@code kubeconfig}.
 */
public final class KubernetesLauncher extends Launcher {

    /** The URI of the server names the namespace {@code default} and the administrator's token. */
    public KubernetesLauncher(Path directory) {
        super(directory);
    }

    @Override
    String name(int port) {
        return "kubernetes";
    }

    @Override
    List<String> prepare(int port) {
        Path script = Directories.checkout().resolve("provider-kubernetes/api-server");
        return Stream.of(script, directory, port, ServerProcess.freePort(), ServerProcess.freePort())
                .map(Object::toString)
                .toList();
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.prints("ready: ");
    }

    @Override
    String uri(int port) {
        return "kubernetes://127.0.0.1:%d/default?tls-ca=%s&token-file=%s"
                .formatted(port, directory.resolve("ca.crt"), directory.resolve("token"));
    }

    @Override
    Path data() {
        return directory.resolve("etcd");
    }
}
