package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts ZooKeeper from this JVM's class path, which needs ZooKeeper, {@code metrics-core} and {@code snappy-java}. Options are lines
 * of {@code zoo.cfg}, and override those of this launcher.
 */
public final class ZooKeeperLauncher extends Launcher {

    /** With a short tick, the session of a killed client ends soon after its timeout. */
    private static final String CONFIGURATION = """
            tickTime=500
            initLimit=20
            syncLimit=10
            minSessionTimeout=1000
            maxSessionTimeout=60000
            clientPortAddress=127.0.0.1
            maxClientCnxns=0
            admin.enableServer=false
            4lw.commands.whitelist=*
            """;

    private final List<String> jvmOptions;

    /** Uses {@link #smallJvm} with no further options. */
    public ZooKeeperLauncher(Path directory) {
        this(directory, smallJvm(List.of()));
    }

    /** Takes all options of the JVM. */
    public ZooKeeperLauncher(Path directory, List<String> jvmOptions) {
        super(directory);
        this.jvmOptions = List.copyOf(jvmOptions);
    }

    /** Returns the options of a JVM for tests, followed by these. */
    public static List<String> smallJvm(List<String> more) {
        List<String> all = new ArrayList<>(ServerJvm.SHORT_LIVED);
        all.addAll(List.of("-Xmx192m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"));
        all.addAll(more);
        return all;
    }

    /** Sends one of ZooKeeper's four-letter words and returns the answer, which is empty if there is none. */
    public static String ask(int port, String word) {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(10_000);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
            socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        } catch (IOException e) {
            return "";
        }
    }

    @Override
    String name(int port) {
        return "zookeeper-" + port;
    }

    @Override
    List<String> prepare(int port) throws IOException {
        Path configuration = Files.writeString(
                directory.resolve("zoo.cfg"),
                CONFIGURATION + "dataDir=" + Directories.create(data()) + "\nclientPort=" + port + "\n"
                        + String.join("\n", options) + "\n");
        return ServerJvm.command(
                jvmOptions,
                absoluteClassPath(),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                List.of(configuration.toString()));
    }

    /** The server has another working directory. */
    private static String absoluteClassPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    @Override
    Readiness readiness(int port) {
        return server -> ask(port, "srvr").contains("Mode: ");
    }

    @Override
    String uri(int port) {
        return "zookeeper://127.0.0.1:" + port;
    }
}
