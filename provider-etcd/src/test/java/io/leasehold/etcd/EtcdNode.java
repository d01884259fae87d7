package io.leasehold.etcd;

import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;

/** One etcd as a process of its own, on free ports of the loopback interface. */
final class EtcdNode implements AutoCloseable {

    private final ServerProcess process;
    private final int clientPort;

    private EtcdNode(ServerProcess process, int clientPort) {
        this.process = process;
        this.clientPort = clientPort;
    }

    /** A cluster of one, with additional arguments. */
    static EtcdNode alone(Path directory, String... arguments) {
        int peer = ServerProcess.freePort();
        return start(launcher(directory, "n1", peer).options(arguments));
    }

    /** Name and ports of a member. */
    record Ports(String name, int client, int peer) {}

    static EtcdNode start(Path directory, Ports ports, Readiness ready, List<String> arguments) {
        return start(launcher(directory, ports.name(), ports.peer())
                .port(ports.client())
                .options(arguments)
                .readyWhen(ready));
    }

    private static Launcher launcher(Path directory, String name, int peer) {
        return new EtcdLauncher(directory, name, peer)
                .options("--initial-cluster-token=" + peer, "--heartbeat-interval=50", "--election-timeout=500");
    }

    private static EtcdNode start(Launcher launcher) {
        RunningServer server = launcher.start();
        return new EtcdNode(server.process(), server.port());
    }

    /** Such as {@code etcd 3.4.23}. */
    static String version() {
        try (BufferedReader said =
                new ProcessBuilder("etcd", "--version").start().inputReader()) {
            return said.readLine().replace(" Version:", "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String http(int port) {
        return "http://127.0.0.1:" + port;
    }

    ServerProcess process() {
        return process;
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), clientPort);
    }

    String uri() {
        return uri(address());
    }

    static String uri(InetSocketAddress address) {
        return "etcd://127.0.0.1:" + address.getPort();
    }

    @Override
    public void close() {
        process.close();
    }
}
