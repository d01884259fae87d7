package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.servers.RunningServer;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.tck.ServerProcess;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * Cuts a member from its peers while clients still reach it. MongoDB has one address for both, so a proxy stands before each member, and looks up in
 * {@code /proc} which member has opened a connection.
 */
final class PeerNetwork implements AutoCloseable {

    private static final int NOBODY = -1;

    private final List<RunningServer> members = new CopyOnWriteArrayList<>();
    private final List<ServerSocket> listeners = new ArrayList<>();
    private int isolated = NOBODY;

    /** Returns the port under which peers and clients know the member. */
    int add(RunningServer member) {
        int target = members.size();
        members.add(member);
        try {
            ServerSocket listener = new ServerSocket(ServerProcess.freePort(), 500, InetAddress.getLoopbackAddress());
            listeners.add(listener);
            start(() -> {
                while (true) {
                    Socket caller = listener.accept();
                    start(() -> serve(caller, target));
                }
            });
            return listener.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized void isolate(int member) {
        isolated = member;
        notifyAll();
    }

    void heal() {
        isolate(NOBODY);
    }

    synchronized boolean isIsolated(int member) {
        return isolated == member;
    }

    private void serve(Socket caller, int target) throws IOException, InterruptedException {
        try (caller;
                Socket server = new Socket(
                        InetAddress.getLoopbackAddress(), members.get(target).port())) {
            InputStream requests = new BufferedInputStream(caller.getInputStream());
            byte[] hello = new byte[4096];
            requests.mark(hello.length);
            int length = Math.max(0, requests.read(hello));
            requests.reset();
            int origin = new String(hello, 0, length, UTF_8).contains("mongo-java-driver") ? NOBODY : memberAt(caller);
            start(() -> copy(server.getInputStream(), caller, origin, target));
            copy(requests, server, origin, target);
        }
    }

    private void copy(InputStream from, Socket to, int origin, int target) throws IOException, InterruptedException {
        try (to) {
            to.setTcpNoDelay(true);
            byte[] bytes = new byte[16_384];
            for (int length; (length = from.read(bytes)) >= 0; ) {
                awaitLink(origin, target);
                to.getOutputStream().write(bytes, 0, length);
            }
        }
    }

    private synchronized void awaitLink(int origin, int target) throws InterruptedException {
        while (origin != NOBODY && (origin == isolated) != (target == isolated)) {
            wait();
        }
    }

    /** If it fails, the connection ends and the peer makes another one. So none escapes a cut. */
    private int memberAt(Socket caller) throws IOException {
        String ends = ":%04X 0100007F:%04X ".formatted(caller.getPort(), caller.getLocalPort());
        List<Path> sockets = Files.readAllLines(Path.of("/proc/net/tcp")).stream()
                .filter(line -> line.contains(ends))
                .map(line -> Path.of("socket:[" + line.strip().split(" +")[9] + "]"))
                .toList();
        for (int i = 0; i < members.size(); i++) {
            ServerProcess process = members.get(i).process();
            if (process.isRunning()) {
                try (Stream<Path> files = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
                    if (files.map(PeerNetwork::targetOf).anyMatch(sockets::contains)) {
                        return i;
                    }
                }
            }
        }
        throw new IOException("no member has this connection");
    }

    private static Path targetOf(Path link) {
        try {
            return Files.readSymbolicLink(link);
        } catch (IOException closedMeanwhile) {
            return link;
        }
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private static void start(Task task) {
        DaemonThreads.start("peer-network", () -> {
            try {
                task.run();
            } catch (IOException | UncheckedIOException | InterruptedException e) {
                // Its socket is closed, which the other side sees.
            }
        });
    }

    @Override
    public void close() {
        heal();
        for (ServerSocket listener : listeners) {
            try {
                listener.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
