package io.leasehold.cli.exec;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClock;
import io.leasehold.cli.base.TemporaryFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Runs COMMAND in a session of its own, so that signals reach every process that it starts. A {@link SessionGuard} ends the session if this
 * process cannot.
 *
 * <p>The first process of the session starts before the lease is acquired, because the record of the lease names the session. It
 * waits for {@link #begin} and then becomes COMMAND. The script is {@code run.sh}.
 */
final class ChildInSession extends ChildProcess {

    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
    private static final long HUNDREDTH = 10_000_000;

    private final LeaseClock clock = LeaseClock.system();
    private final Duration graceAfterLoss;
    private final String key;
    private final Path fifo;
    private final FileChannel go;
    private final Process process;
    private SessionGuard guard;
    /** The deadline that the guard knows, in hundredths of seconds since boot. */
    private long killAt;

    private boolean hasEnded;

    /** Whether this system has what the scripts need. */
    static boolean isPossible() {
        return Files.isReadable(Path.of("/proc/uptime"))
                && Files.isReadable(Path.of("/proc/self/stat"))
                && Stream.of("setsid", "mkfifo").allMatch(Shell::isProgram)
                && Shell.isAvailable();
    }

    ChildInSession(List<String> command, Map<String, String> environment, Duration graceAfterLoss)
            throws IOException, InterruptedException {
        this.graceAfterLoss = graceAfterLoss;
        this.key = environment.getOrDefault(KEY, "");
        this.guard = TemporaryFiles.inFirstUsable(TemporaryFiles.directories(), SessionGuard::below);
        this.fifo = guard.fifo();
        try {
            // for reading too: a channel that only writes would wait for a reader, which may have died
            this.go = FileChannel.open(fifo, READ, WRITE);
            List<String> line = new ArrayList<>(List.of("setsid"));
            line.addAll(
                    Shell.scriptLine(Shell.command(), "run.sh", fifo.toString(), InheritedDescriptors.redirections()));
            ProcessBuilder builder = JobEnvironment.ofThisProcess().throughShell(line, command);
            builder.environment().putAll(environment);
            this.process = builder.start();
            guard.send(process.pid() + " - -");
            awaitSession();
        } catch (IOException | InterruptedException | RuntimeException e) {
            guard.close();
            throw e;
        }
    }

    /** Waits until the process has left our session. Signals to its own session would not reach it before. */
    private void awaitSession() throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (Processes.stat(process.pid())
                .filter(stat -> stat.session() == process.pid())
                .isEmpty()) {
            if (!process.isAlive() || System.nanoTime() - start > START_TIMEOUT.toNanos()) {
                throw new IOException("setsid did not start a session for COMMAND");
            }
            LockSupport.parkNanos(1_000_000);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }

    @Override
    Process process() {
        return process;
    }

    @Override
    OptionalLong session() {
        return OptionalLong.of(process.pid());
    }

    @Override
    void begin(Fence fence) {
        // what a recipe adds to its name is ASCII, unlike the name
        String line =
                fence.token().text() + " " + fence.text() + " " + fence.key().substring(key.length()) + "\n";
        try {
            go.write(ByteBuffer.wrap(line.getBytes(StandardCharsets.US_ASCII)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * The guard sends TERM when the lease is no longer held, 0.80 of the ttl after the last heartbeat began. It sends KILL before
     * somebody else can get the key, which is after the whole ttl.
     */
    @Override
    void extendDeadline(Lease lease) {
        if (!guard.isWell()) {
            SessionGuard failed = guard;
            guard = new SessionGuard(fifo);
            guard.send(process.pid() + " - -");
            failed.discard();
            killAt = 0;
        }
        long now = now(); // before the lease is asked: a pause in between makes the deadline earlier, never later
        Duration remaining = lease.remaining();
        long termAt = now + hundredths(remaining);
        long newKillAt = termAt + hundredths(graceAfterLoss);
        // a step of the wall clock shortens the lease; a pause since the first reading only seems to
        boolean isShortened = !remaining.isZero() && newKillAt + (now() - now) < killAt - 2;
        if (isShortened || newKillAt > killAt + 2) { // a smaller difference is only the resolution of the clock
            guard.send(process.pid() + " " + termAt + " " + newKillAt);
            killAt = newKillAt;
        }
    }

    /** The clock that the guard reads as well. */
    private long now() {
        return clock.bootNanos().orElseThrow(() -> new IllegalStateException("/proc/uptime cannot be read any more"))
                / HUNDREDTH;
    }

    private static long hundredths(Duration duration) {
        return duration.toNanos() / HUNDREDTH;
    }

    @Override
    void signal(String name) {
        runScript("signal", name);
    }

    @Override
    void stop(Duration grace) {
        long deadline = Math.min(killAt, now() + hundredths(grace));
        runScript("stop", Long.toString(deadline)).onExit().join();
        process.onExit().join();
        hasEnded = true;
    }

    private Process runScript(String action, String argument) {
        List<String> line =
                Shell.scriptLine(Shell.command(), "session.sh", action, Long.toString(process.pid()), argument);
        return Shell.start(new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT));
    }

    @Override
    public void close() {
        try (go) {
            if (!hasEnded) {
                stop(Duration.ZERO);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            guard.close();
        }
    }
}
