package io.leasehold.zookeeper;

import io.leasehold.servers.RunningServer;
import io.leasehold.servers.ZooKeeperLauncher;
import io.leasehold.tck.ServerProcess;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;

/** A real ZooKeeper server in a process of its own, standing alone or as a member of an ensemble. */
final class TestServer implements AutoCloseable {

    private final int port;
    private final ServerProcess process;

    private TestServer(RunningServer server) {
        this.port = server.port();
        this.process = server.process();
    }

    static TestServer start(Path directory, String... moreConfiguration) {
        return start(directory, ServerProcess.freePort(), List.of(), List.of(moreConfiguration));
    }

    static TestServer start(Path directory, int port, List<String> jvmOptions, List<String> moreConfiguration) {
        return new TestServer(new ZooKeeperLauncher(directory, ZooKeeperLauncher.smallJvm(jvmOptions))
                .port(port)
                .options(moreConfiguration)
                .start());
    }

    /** Starts one that ends with this JVM, which then deletes the directory. */
    static TestServer startShared(Path directory) {
        return new TestServer(new ZooKeeperLauncher(directory).startShared());
    }

    ServerProcess process() {
        return process;
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    int port() {
        return port;
    }

    boolean isLeader() {
        return process.isRunning() && ask("srvr").contains("Mode: leader");
    }

    /** One of ZooKeeper's four-letter words; empty if there is no answer. */
    String ask(String word) {
        return ZooKeeperLauncher.ask(port, word);
    }

    /** A counter of {@code mntr}. */
    int counter(String name) {
        return ask("mntr")
                .lines()
                .filter(line -> line.startsWith(name + "\t"))
                .map(line -> (int) Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("mntr has no " + name + " but:\n" + ask("mntr")));
    }

    @Override
    public void close() {
        if (process.isRunning()) {
            process.kill();
        }
        process.close();
    }
}
