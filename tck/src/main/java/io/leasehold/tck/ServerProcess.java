package io.leasehold.tck;

import io.leasehold.Durations;
import io.leasehold.tck.internal.harness.ProcessSignals;
import io.leasehold.tck.internal.harness.Unchecked;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server under test as a process of its own: started and ready, stopped and continued by signals, killed, restarted with its
 * data, and given back an older copy of them. What it prints goes to a log file, whose end is part of every failure's message.
 * The file is {@code NAME.log}. At a restart it is renamed to {@code NAME.1.log}, at the next to {@code NAME.2.log}, and so on.
 *
 * <p>For POSIX systems. Not thread-safe, except that {@link #pid()} and {@link #logTail()} may be called from any thread.
 */
public final class ServerProcess implements AutoCloseable {

    private static final Duration END = Duration.ofSeconds(10);
    private static final int TAIL_LINES = 40;

    private final Builder setup;
    private final Path log;
    private @Nullable Process process;
    private @Nullable Path copy;

    private ServerProcess(Builder setup) {
        this.setup = setup;
        this.log = setup.directory.resolve(setup.name + ".log");
    }

    /** Whether a server that was started can be used. */
    @FunctionalInterface
    public interface Readiness {

        /** Asks a server once that was started. */
        boolean isReady(ServerProcess server);

        /** Ready when it takes connections on this port of the loopback interface. */
        static Readiness port(int port) {
            return server -> {
                try (Socket socket = new Socket()) {
                    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 200);
                    return true;
                } catch (IOException e) {
                    return false;
                }
            };
        }

        /** Ready when it has printed this part of a line since it was started last. */
        static Readiness prints(String text) {
            return server -> server.log().contains(text);
        }
    }

    /** Sets up a server that is ready at once and has no data. Its log is in its working directory, which exists. */
    public static Builder builder(String name, Path directory, List<String> command) {
        return new Builder(name, directory, command);
    }

    /**
     * Finds a port of the loopback interface on which no process listens now. While the server is down, no outgoing connection
     * takes the port, and no other JVM that calls this method gets it. Fails with {@link IllegalStateException} if none is free.
     */
    public static int freePort() {
        return PortBlock.OF_THIS_JVM.next();
    }

    /**
     * Starts the server, which is not running, with the data that it left, and waits until it is ready. If it ends or
     * is not ready in time, this fails with {@link IllegalStateException} and the end of the log.
     */
    public void start() {
        if (isRunning()) {
            throw new IllegalStateException(setup.name + " is running already, as process " + pid());
        }
        setLogAside();
        ProcessBuilder builder = new ProcessBuilder(setup.command)
                .directory(setup.directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().putAll(setup.environment);
        process = Unchecked.call(builder::start);
        awaitReady();
    }

    private void setLogAside() {
        for (int number = 1; Files.exists(log); number++) {
            Path earlier = log.resolveSibling(setup.name + "." + number + ".log");
            if (!Files.exists(earlier)) {
                Unchecked.call(() -> Files.move(log, earlier));
            }
        }
    }

    private void awaitReady() {
        boolean settled = KitTime.real().passUntil(setup.timeout, () -> !isRunning() || setup.readiness.isReady(this));
        if (!isRunning()) {
            throw failure("ended while it was started");
        }
        if (!settled) {
            kill();
            throw failure("was not ready within " + Durations.text(setup.timeout));
        }
    }

    private IllegalStateException failure(String what) {
        return new IllegalStateException(setup.name + " " + what + "; the end of its log:\n" + logTail());
    }

    /** {@return whether the process exists; true also while it is paused} */
    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** {@return the process id of the present or the last process} */
    public long pid() {
        return running().pid();
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException(setup.name + " was never started");
        }
        return process;
    }

    /** Stops the process and those that it started by SIGSTOP; returns when they are paused. They lose nothing and answer nothing. */
    public void pause() {
        ProcessSignals.pause(running().toHandle());
    }

    /** Lets a paused process go on, by SIGCONT. */
    public void resume() {
        ProcessSignals.resume(running().toHandle());
    }

    /** Ends the process and those that it started by SIGKILL, paused or not; returns when they are gone. */
    public void kill() {
        List<ProcessHandle> children = running().descendants().toList();
        running().destroyForcibly();
        if (!endsInTime()) {
            throw failure("still runs " + Durations.text(END) + " after SIGKILL, as process " + pid());
        }
        children.forEach(ProcessHandle::destroyForcibly);
        children.forEach(child -> child.onExit().join());
    }

    private boolean endsInTime() {
        return Unchecked.call(() -> running().waitFor(END.toMillis(), TimeUnit.MILLISECONDS));
    }

    /** Shuts the process down cleanly by SIGTERM, and by SIGKILL if it does not end within ten seconds. */
    public void stop() {
        resume(); // a process that is paused does not follow
        running().destroy();
        if (!endsInTime()) {
            kill();
        }
    }

    /** Shuts it down cleanly and starts it again with its data. */
    public void restart() {
        stop();
        start();
    }

    /** Kills it and starts it again with what of its data has reached the operating system. */
    public void killAndRestart() {
        kill();
        start();
    }

    /**
     * Keeps a copy of the data as they are now, in place of an earlier copy. Of a running server that is what a careless backup
     * has; pause or stop it first for a copy of one instant.
     */
    public void copyData() {
        Path data = setup.data.orElseThrow(() -> new IllegalStateException(setup.name + " has no data directory"));
        deleteCopy();
        copy = Unchecked.call(() -> copy(data, Files.createTempDirectory("tck-copy-")));
    }

    /**
     * Kills the server if it is running, puts the kept copy in the place of its data, and starts it again: what was
     * written since the copy is lost.
     */
    public void putBackData() {
        Path kept = copy;
        if (kept == null) {
            throw new IllegalStateException("no copy of the data of " + setup.name + " was made");
        }
        if (isRunning()) {
            kill();
        }
        Unchecked.call(() -> copy(kept, delete(setup.data.orElseThrow())));
        start();
    }

    private void deleteCopy() {
        Path old = copy;
        if (old != null) {
            Unchecked.call(() -> delete(old));
            copy = null;
        }
    }

    /** Copies what it finds: a running server creates and deletes files meanwhile. */
    private static Path copy(Path from, Path to) throws IOException {
        Files.walkFileTree(from, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                    throws IOException {
                Files.createDirectories(to.resolve(from.relativize(directory)));
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (attributes.isRegularFile()) {
                    Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
        return to;
    }

    private static Path delete(Path root) throws IOException {
        if (Files.exists(root)) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        return root;
    }

    private String log() {
        try {
            return Files.readString(log, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            return ""; // another thread restarts the server, or its directory is gone
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@return the last 40 lines that it printed since it was started last} */
    public String logTail() {
        List<String> lines = log().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    }

    /** Ends the process, cleanly if possible, and deletes the copy of its data. Its data and its log stay. Repeatable. */
    @Override
    public void close() {
        if (isRunning()) {
            stop();
        }
        deleteCopy();
    }

    /** Sets up a server. Not thread-safe. */
    public static final class Builder {
        private final String name;
        private final Path directory;
        private final List<String> command;
        private final Map<String, String> environment = new HashMap<>();
        private Optional<Path> data = Optional.empty();
        private Readiness readiness = server -> true;
        private Duration timeout = Duration.ofSeconds(30);

        private Builder(String name, Path directory, List<String> command) {
            this.name = name;
            this.directory = directory;
            this.command = List.copyOf(command);
        }

        /** Names the directory of its data, for {@link ServerProcess#copyData()}. The server may make it. */
        public Builder data(Path data) {
            this.data = Optional.of(data);
            return this;
        }

        /** Adds a variable to the environment, which is otherwise that of this process. */
        public Builder environment(String variable, String value) {
            environment.put(variable, value);
            return this;
        }

        /** Says when it is ready, and how long after the start that may take. The check is asked again and again. */
        public Builder ready(Readiness check, Duration within) {
            this.readiness = check;
            this.timeout = within;
            return this;
        }

        /** Starts the server and waits until it is ready, as {@link ServerProcess#start()} does. The caller closes it. */
        public ServerProcess start() {
            ServerProcess server = new ServerProcess(this);
            server.start();
            return server;
        }
    }

    /**
     * Ports that are given out in this JVM alone. A JVM claims a block by listening on its first port for as long as it lives. The
     * blocks are below the ports that systems give to outgoing connections.
     */
    static final class PortBlock {
        private static final PortBlock OF_THIS_JVM = claim();
        private static final int FIRST = 15_000;
        private static final int SIZE = 500;
        private static final int BLOCKS = 30;

        private final ServerSocket claim;
        private int given;

        private PortBlock(ServerSocket claim) {
            this.claim = claim;
        }

        /** Claims a block that no JVM has claimed, from a random one on. */
        static PortBlock claim() {
            int start = ThreadLocalRandom.current().nextInt(BLOCKS);
            for (int i = 0; i < BLOCKS; i++) {
                ServerSocket claimed = listen(FIRST + (start + i) % BLOCKS * SIZE);
                if (claimed != null) {
                    return new PortBlock(claimed);
                }
            }
            throw new IllegalStateException("each block of " + SIZE + " ports from " + FIRST + " to "
                    + (FIRST + BLOCKS * SIZE - 1) + " is claimed");
        }

        /** The next port on which no process listens now. Each port is given again only after all others. */
        synchronized int next() {
            for (int tries = 1; tries < SIZE; tries++) {
                given = given % (SIZE - 1) + 1;
                try (ServerSocket free = listen(claim.getLocalPort() + given)) {
                    if (free != null) {
                        return free.getLocalPort();
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            throw new IllegalStateException("no port from " + (claim.getLocalPort() + 1) + " to "
                    + (claim.getLocalPort() + SIZE - 1) + " is free");
        }

        /** Null if another process listens there. */
        private static @Nullable ServerSocket listen(int port) {
            try {
                return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
            } catch (BindException taken) {
                return null;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
