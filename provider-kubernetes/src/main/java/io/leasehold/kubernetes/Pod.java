package io.leasehold.kubernetes;

import io.leasehold.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/**
 * What Kubernetes tells a container about its cluster.
 *
 * @param serviceAccount the directory with token, CA and namespace
 */
record Pod(Map<String, String> environment, Path serviceAccount) {

    static final Pod THIS = new Pod(System.getenv(), Path.of("/var/run/secrets/kubernetes.io/serviceaccount"));

    /** The API server, as {@code host:port}. */
    String server() {
        String host = environment.getOrDefault("KUBERNETES_SERVICE_HOST", "");
        if (host.isEmpty()) {
            throw new IllegalArgumentException(
                    "'kubernetes:' without a host works in a pod, but KUBERNETES_SERVICE_HOST is not set;"
                            + " needed: kubernetes://HOST:PORT/NAMESPACE?tls-ca=FILE&token-file=FILE,"
                            + " or run 'kubectl proxy' and use kubernetes://127.0.0.1:8001/NAMESPACE?tls=off");
        }
        return (host.contains(":") ? "[" + host + "]" : host) + ":"
                + environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    }

    String namespace() {
        return read("namespace");
    }

    Path token() {
        return readable("token");
    }

    Path authority() {
        return readable("ca.crt");
    }

    private Path readable(String name) {
        String unused = read(name);
        return serviceAccount.resolve(name);
    }

    private String read(String name) {
        Path file = serviceAccount.resolve(name);
        try {
            return TextFile.read(file).strip();
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "the service account's file " + file + " cannot be read: " + TextFile.reason(e)
                            + "; needed: a pod with automountServiceAccountToken: true",
                    e);
        }
    }
}
