package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Starts Redis or Valkey, which saves no snapshots. Options are pairs such as {@code "--appendonly", "yes"}. They go into a
 * configuration file, in which the server notes whose replica it is.
 */
public final class RedisLauncher extends Launcher {

    private static final int PING_TIMEOUT_MS = 500;

    private final String program;
    private final boolean isSentinel;

    /** Takes the program that {@link #redis()} returns. */
    public RedisLauncher(Path directory) {
        this(directory, redis());
    }

    /** Takes the path of another program. */
    public RedisLauncher(Path directory, String program) {
        this(directory, program, false);
    }

    private RedisLauncher(Path directory, String program, boolean isSentinel) {
        super(directory);
        this.program = program;
        this.isSentinel = isSentinel;
    }

    /** Returns the launcher of a sentinel. Its options name the master: {@code "--sentinel", "monitor NAME HOST PORT 2"}. */
    public static RedisLauncher sentinel(Path directory) {
        return new RedisLauncher(directory, redis(), true);
    }

    /** Returns the program that {@code LEASEHOLD_REDIS_SERVER} names, or else the installed {@code redis-server}. */
    public static String redis() {
        return Optional.ofNullable(System.getenv("LEASEHOLD_REDIS_SERVER"))
                .orElseGet(() -> Programs.ofDebian("redis-server", "redis-server"));
    }

    /** Returns the installed {@code valkey-server}. */
    public static String valkey() {
        return Programs.find("valkey-server", "build/install-servers provider-redis");
    }

    @Override
    String name(int port) {
        return (isSentinel ? "sentinel-" : "redis-") + port;
    }

    @Override
    List<String> prepare(int port) throws IOException {
        List<String> lines = new ArrayList<>(
                List.of("port " + port, "bind 127.0.0.1", "dir \"" + Directories.create(data()) + "\""));
        if (!isSentinel) {
            lines.add("save \"\"");
        }
        for (int i = 0; i < options.size(); i += 2) {
            lines.add(options.get(i).substring("--".length()) + " " + options.get(i + 1));
        }
        String configuration =
                Files.write(directory.resolve(name(port) + ".conf"), lines).toString();
        return isSentinel ? List.of(program, configuration, "--sentinel") : List.of(program, configuration);
    }

    /** A sentinel has nothing to load, and may ask for a password. */
    @Override
    Readiness readiness(int port) {
        return isSentinel ? Readiness.port(port) : server -> answersPing(port);
    }

    /** A server that still loads its data answers with an error. */
    private static boolean answersPing(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), PING_TIMEOUT_MS);
            socket.setSoTimeout(PING_TIMEOUT_MS);
            socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readNBytes(5), StandardCharsets.US_ASCII).equals("+PONG");
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    String uri(int port) {
        return "redis://127.0.0.1:" + port;
    }
}
