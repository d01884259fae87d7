package io.leasehold.servers;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Starts one server on a free port of 127.0.0.1, with its data and its log in a directory of its own:
 *
 * <pre>{@code
 * RunningServer redis = new RedisLauncher(directory).options("--appendonly", "yes").start();
 * LeaseClient leases = LeaseClient.open(redis.uri());
 * }</pre>
 *
 * <p>A launcher belongs to one thread. Any number of them may start their servers at once.
 */
public abstract class Launcher {

    private static final Duration START = Duration.ofMinutes(3);

    final Path directory;
    final List<String> options = new ArrayList<>();
    final Map<String, String> environment = new HashMap<>();
    private int port = ServerProcess.freePort();
    private List<String> prefix = List.of();
    private @Nullable Readiness readiness;

    Launcher(Path directory) {
        this.directory = directory.toAbsolutePath();
    }

    /** Sets the port for clients, in place of a free one. */
    public final Launcher port(int port) {
        this.port = port;
        return this;
    }

    /** Adds options of the server. Each launcher says in which form it takes them. */
    public final Launcher options(List<String> more) {
        options.addAll(more);
        return this;
    }

    /** Adds options, as {@link #options(List)} does. */
    public final Launcher options(String... more) {
        return options(List.of(more));
    }

    /** Adds variables to the server's environment. */
    public final Launcher environment(Map<String, String> variables) {
        environment.putAll(variables);
        return this;
    }

    /** Puts words before the server's command, such as {@code setpriv --pdeathsig KILL}. */
    public final Launcher prefix(List<String> words) {
        prefix = List.copyOf(words);
        return this;
    }

    /** Replaces the check of whether the server is ready, for example for a member that cannot serve before its peers run. */
    public final Launcher readyWhen(Readiness check) {
        readiness = check;
        return this;
    }

    /**
     * Starts the server and blocks until it is ready. The caller closes it.
     *
     * @throws IllegalStateException if the server is not installed, ends, or is not ready within three minutes
     */
    public final RunningServer start() {
        List<String> command = new ArrayList<>(prefix);
        try {
            Files.createDirectories(directory);
            command.addAll(prepare(port));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ServerProcess.Builder builder = ServerProcess.builder(name(port), directory, command)
                .data(data())
                .ready(readiness == null ? readiness(port) : readiness, START);
        environment.forEach(builder::environment);
        return new RunningServer(builder.start(), port, uri(port));
    }

    /**
     * Starts a server for all tests of this JVM that do not disturb it. When the JVM ends, the server is killed and its directory is
     * deleted. Its log is kept for each test that fails.
     */
    public final RunningServer startShared() {
        FailureLogs.addShared(directory);
        RunningServer server = start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            if (server.process().isRunning()) {
                server.process().kill();
            }
            server.close();
            Directories.delete(directory);
        }));
        return server;
    }

    /** Returns the name of the process and of its log. */
    abstract String name(int port);

    /** Writes the files that the server needs, and returns its command. */
    abstract List<String> prepare(int port) throws IOException;

    abstract Readiness readiness(int port);

    abstract String uri(int port);

    /** Returns the directory that {@link ServerProcess#copyData()} copies. It holds no log, which a restore would replace. */
    Path data() {
        return directory.resolve("data");
    }

    /** Returns the text of a script among the resources of this package. */
    static String script(String name) throws IOException {
        try (InputStream text = Objects.requireNonNull(Launcher.class.getResourceAsStream(name), name)) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
