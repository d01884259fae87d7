package io.leasehold.servers;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts a member of etcd. Options are flags such as {@code --max-txn-ops=16}, and override those of this launcher. So the member is
 * a cluster of one, unless {@code --initial-cluster} names others. With {@code --cert-file}, it speaks TLS to clients.
 */
public final class EtcdLauncher extends Launcher {

    private final String member;
    private final int peerPort;

    /** Names the member {@code n1}. */
    public EtcdLauncher(Path directory) {
        this(directory, "n1", ServerProcess.freePort());
    }

    /** Members with different names may share a directory. */
    public EtcdLauncher(Path directory, String member, int peerPort) {
        super(directory);
        this.member = member;
        this.peerPort = peerPort;
    }

    @Override
    String name(int port) {
        return member;
    }

    @Override
    List<String> prepare(int port) {
        boolean hasTls = options.stream().anyMatch(option -> option.startsWith("--cert-file"));
        String clientUrl = (hasTls ? "https" : "http") + "://127.0.0.1:" + port;
        String peerUrl = "http://127.0.0.1:" + peerPort;
        List<String> command = new ArrayList<>(List.of(
                Programs.ofDebian("etcd", "etcd-server"),
                "--name=" + member,
                "--data-dir=" + data(),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + member + "=" + peerUrl,
                "--logger=zap",
                "--log-outputs=stdout"));
        command.addAll(options);
        return command;
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.prints("serving client traffic");
    }

    @Override
    String uri(int port) {
        return "etcd://127.0.0.1:" + port;
    }

    @Override
    Path data() {
        return directory.resolve(member + ".etcd");
    }
}
