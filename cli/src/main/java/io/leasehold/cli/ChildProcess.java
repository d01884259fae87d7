package io.leasehold.cli;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClock;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * COMMAND and all processes that it starts. On Linux they run in a session of their own, see {@link InSession}. Elsewhere COMMAND is
 * a {@link Plain} child of this process.
 *
 * <p>One thread uses a child process. Only {@link #signal} may be called by another one.
 */
abstract class ChildProcess implements AutoCloseable {

    /** The variable with KEY. If the lease is one of a recipe, {@link #begin} sets it to the key of that lease. */
    static final String KEY = "LEASEHOLD_KEY";

    /**
     * Prepares COMMAND in the best way that this system has. COMMAND starts with {@link #begin}.
     *
     * @param environment variables to add to those of this process
     * @param graceAfterLoss how long COMMAND may run on after its lease was lost
     */
    static ChildProcess prepare(
            List<String> command, Map<String, String> environment, Duration graceAfterLoss, Console console)
            throws IOException, InterruptedException {
        warnOfLostVariables(console);
        if (InSession.isPossible()) {
            return new InSession(command, environment, graceAfterLoss);
        }
        console.tell(
                "this system has no /proc, setsid, mkfifo, or shell (bash or busybox): leasehold stops COMMAND when the lease is lost,"
                        + " but COMMAND runs on if leasehold itself is killed or stopped",
                Map.of("warning", "NoSession"));
        return new Plain(command, environment);
    }

    /** Prepares COMMAND behind {@code gate.sh}, which holds the lock of this file for it. */
    static ChildProcess behindGate(String lockFile, List<String> command, Console console) {
        warnOfLostVariables(console);
        String pid = Long.toString(ProcessHandle.current().pid());
        boolean hasShell = Shell.isAvailable();
        // dash knows no descriptor above 9
        List<String> line = Shell.scriptLine(
                hasShell ? Shell.command() : List.of("sh"),
                "gate.sh",
                lockFile,
                pid,
                hasShell ? InheritedDescriptors.redirections() : "");
        return new Plain(JobEnvironment.ofThisProcess().throughShell(line, command), false);
    }

    private static void warnOfLostVariables(Console console) {
        for (String name : JobEnvironment.ofThisProcess().lost(System.getenv())) {
            console.tell(
                    "COMMAND does not get the variable " + name
                            + ", because it is not text in the encoding of this locale",
                    Map.of("warning", "VariableLost"));
        }
    }

    /** The id of the session in which COMMAND runs; empty if it has none of its own. */
    OptionalLong session() {
        return OptionalLong.empty();
    }

    /** The processes of COMMAND that still run. Without a session, they cannot be found. */
    final List<Processes.Stat> running() {
        return session().isPresent() ? Processes.inSession(session().getAsLong()) : List.of();
    }

    /** Starts COMMAND, with the token and the fence in its environment. */
    abstract void begin(Fence fence);

    /** Sets the time at which COMMAND must have ended, even if this process hangs then: soon after the end of the lease. */
    void extendDeadline(Lease lease) {}

    /** COMMAND itself. */
    abstract Process process();

    /** Waits until COMMAND itself has ended, but not longer than the timeout. Returns whether it has ended. */
    final boolean waitFor(Duration timeout) throws InterruptedException {
        return process().waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Forwards a signal to the process group of COMMAND, as a terminal does. */
    abstract void signal(String name);

    /**
     * Sends TERM to all processes, and KILL after the grace period or at the deadline, whichever comes first. Returns when no
     * process is left.
     */
    abstract void stop(Duration grace);

    /** Kills all processes that are left, and waits for their end. */
    @Override
    public abstract void close();

    /**
     * COMMAND in a session of its own, so that signals reach every process that it starts. A {@link Guard} ends the session if this
     * process cannot.
     *
     * <p>The first process of the session starts before the lease is acquired, because the record of the lease names the session. It
     * waits for {@link #begin} and then becomes COMMAND. The script is {@code run.sh}.
     */
    static final class InSession extends ChildProcess {

        private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
        private static final long HUNDREDTH = 10_000_000;

        private final LeaseClock clock = LeaseClock.system();
        private final Duration graceAfterLoss;
        private final String key;
        private final Path fifo;
        private final FileChannel go;
        private final Process process;
        private Guard guard;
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

        InSession(List<String> command, Map<String, String> environment, Duration graceAfterLoss)
                throws IOException, InterruptedException {
            this.graceAfterLoss = graceAfterLoss;
            this.key = environment.getOrDefault(KEY, "");
            this.guard = TemporaryFiles.inFirstUsable(TemporaryFiles.directories(), Guard::below);
            this.fifo = guard.fifo();
            try {
                // for reading too: a channel that only writes would wait for a reader, which may have died
                this.go = FileChannel.open(fifo, READ, WRITE);
                List<String> line = new ArrayList<>(List.of("setsid"));
                line.addAll(Shell.scriptLine(
                        Shell.command(), "run.sh", fifo.toString(), InheritedDescriptors.redirections()));
                ProcessBuilder builder = JobEnvironment.ofThisProcess().throughShell(line, command);
                builder.environment().putAll(environment);
                this.process = builder.start();
                guard.tell(process.pid() + " - -");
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
            String line = fence.token().text() + " " + fence.text() + " "
                    + fence.key().substring(key.length()) + "\n";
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
                Guard failed = guard;
                guard = new Guard(fifo);
                guard.tell(process.pid() + " - -");
                failed.discard();
                killAt = 0;
            }
            long now = now(); // before the lease is asked: a pause in between makes the deadline earlier, never later
            long termAt = now + hundredths(lease.remaining());
            long newKillAt = termAt + hundredths(graceAfterLoss);
            if (newKillAt > killAt + 2) { // a smaller difference is only the resolution of the clock
                guard.tell(process.pid() + " " + termAt + " " + newKillAt);
                killAt = newKillAt;
            }
        }

        /** The clock that the guard reads as well. */
        private long now() {
            return clock.bootNanos()
                            .orElseThrow(() -> new IllegalStateException("/proc/uptime cannot be read any more"))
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

    /**
     * A second process that ends the session of COMMAND when this one cannot: at the deadline if this process was stopped, at once if
     * it was killed. The guard has its own session too, so that signals for the others do not reach it. If it dies or hangs, it is
     * replaced. The script is {@code session.sh}.
     */
    private static final class Guard implements AutoCloseable {

        private static final String READY = "ready\n";
        private static final int MAX_UNANSWERED = 3;

        /** See session.sh. */
        private static final int EXIT_WITHOUT_FIFO = 73;

        private final Process process;
        private final Path fifo;
        private int unanswered;

        /** Starts the first guard, with its fifo in a new directory. */
        static Guard below(Path parent) throws IOException {
            Path directory = Files.createTempDirectory(parent, "leasehold-");
            try {
                return new Guard(directory.resolve("go"));
            } catch (UncheckedIOException e) {
                Files.delete(directory);
                if (e.getCause() instanceof FileSystemException refusal) { // only then may another directory help
                    throw refusal;
                }
                throw e;
            }
        }

        /** Starts a guard. It creates the fifo if there is none, and in the end it deletes the directory of the fifo. */
        Guard(Path fifo) {
            this.fifo = fifo;
            List<String> line = new ArrayList<>(List.of("setsid"));
            line.addAll(Shell.scriptLine(Shell.command(), "session.sh", "guard", fifo.toString()));
            process = Shell.start(new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT));
            try {
                if (process.getInputStream().readNBytes(READY.length()).length < READY.length()) {
                    throw process.onExit().join().exitValue() == EXIT_WITHOUT_FIFO
                            ? new FileSystemException(fifo.toString(), null, "mkfifo failed")
                            : new IOException("the guard of COMMAND did not start");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        Path fifo() {
            return fifo;
        }

        /** Whether the guard runs and answers. */
        boolean isWell() {
            return process.isAlive() && unanswered < MAX_UNANSWERED;
        }

        /** Tells the guard its session, the time for TERM and the time for KILL. It answers each message with a line. */
        void tell(String state) {
            try {
                InputStream answers = process.getInputStream();
                if (answers.available() > 0) {
                    answers.skipNBytes(answers.available());
                    unanswered = 0;
                }
                unanswered++;
                process.getOutputStream().write(("lease " + state + "\n").getBytes(StandardCharsets.US_ASCII));
                process.getOutputStream().flush();
            } catch (IOException e) {
                unanswered = MAX_UNANSWERED;
            }
        }

        /** Makes the guard kill what is left of the session, and end. */
        @Override
        public void close() {
            try {
                process.getOutputStream().close();
            } catch (IOException e) {
                discard();
            }
        }

        /** Ends the guard only. */
        void discard() {
            process.destroyForcibly();
        }
    }

    /**
     * COMMAND as a plain child of this process. When it is stopped, its descendants that this process can still see are stopped too. If
     * this process is killed or stopped, COMMAND runs on.
     */
    static final class Plain extends ChildProcess {

        private final ProcessBuilder builder;
        private final boolean setsKey;
        private @Nullable Process process;

        Plain(List<String> command, Map<String, String> environment) {
            this(new ProcessBuilder(command).inheritIO(), true);
            JobEnvironment.ofThisProcess().restore(builder);
            builder.environment().putAll(environment);
        }

        Plain(ProcessBuilder builder, boolean setsKey) {
            this.builder = builder;
            this.setsKey = setsKey;
        }

        @Override
        Process process() {
            if (process == null) {
                throw new IllegalStateException("COMMAND was not started");
            }
            return process;
        }

        @Override
        void begin(Fence fence) {
            if (setsKey) {
                builder.environment().put(KEY, fence.key());
            }
            builder.environment().put("LEASEHOLD_TOKEN", fence.token().text());
            builder.environment().put("LEASEHOLD_FENCE", fence.text());
            process = Shell.start(builder);
        }

        @Override
        void signal(String name) {
            String pid = Long.toString(process().pid());
            Process unused =
                    Shell.start(new ProcessBuilder("sh", "-c", "kill -s \"$1\" \"$2\"", "leasehold", name, pid));
        }

        @Override
        void stop(Duration grace) {
            if (process == null) {
                return;
            }
            List<ProcessHandle> all = new ArrayList<>(process().descendants().toList());
            all.add(process().toHandle());
            all.forEach(ProcessHandle::destroy);
            all.forEach(one -> one.onExit()
                    .completeOnTimeout(one, grace.toMillis(), TimeUnit.MILLISECONDS)
                    .join());
            all.forEach(ProcessHandle::destroyForcibly);
            process().onExit().join();
        }

        @Override
        public void close() {
            stop(Duration.ZERO);
        }
    }

    /**
     * Forwards signals to COMMAND while it runs; this process ends after COMMAND. While no COMMAND runs, TERM, INT and HUP interrupt the
     * thread that waits for the lease, and USR1 and USR2 do nothing. A signal that was ignored when the JVM started stays ignored.
     */
    static final class Signals {

        private static final List<String> ENDING = List.of("TERM", "INT", "HUP");
        private static final List<String> OTHERS = List.of("USR1", "USR2");

        private final Thread waiting;
        private @Nullable Consumer<String> forward;
        private int received;

        /** A signal told this process to end while no COMMAND ran. */
        static final class SignalledException extends RuntimeException {

            private static final long serialVersionUID = 1L;

            final int exitCode;

            SignalledException(int signal) {
                super("ended by signal " + signal);
                this.exitCode = 128 + signal; // as in a shell
            }
        }

        /** Handles the signals of this process from now on, and interrupts the current thread if one comes too early. */
        Signals() {
            this.waiting = Thread.currentThread();
            ENDING.forEach(this::handle);
            OTHERS.forEach(this::handle);
        }

        // by reflection, because javac warns of sun.misc and the warning cannot be turned off
        private void handle(String name) {
            try {
                Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
                Class<?> signalType = Class.forName("sun.misc.Signal");
                Object signal = signalType.getConstructor(String.class).newInstance(name);
                int number = ((Number) signalType.getMethod("getNumber").invoke(signal)).intValue();
                InvocationHandler invocation = (proxy, method, args) -> {
                    if (method.getName().equals("handle")) {
                        onSignal(name, number);
                    }
                    return null;
                };
                Object handler = Proxy.newProxyInstance(
                        Signals.class.getClassLoader(), new Class<?>[] {handlerType}, invocation);
                signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, handler);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("this JVM cannot handle SIG" + name, e);
            }
        }

        private synchronized void onSignal(String name, int number) {
            boolean isEnding = ENDING.contains(name);
            if (isEnding) {
                received = number;
            }
            if (forward != null) {
                forward.accept(name);
            } else if (isEnding) {
                waiting.interrupt();
            }
        }

        /** Starts COMMAND and forwards signals to it from then on. If a signal came before, throws it instead. */
        synchronized void start(Runnable command, Consumer<String> target) {
            throwIfReceived();
            command.run();
            forward = target;
        }

        /** Stops forwarding, because COMMAND has ended. */
        synchronized void end() {
            forward = null;
        }

        /** COMMAND itself has ended. A forwarded signal would now end its background processes unnamed. */
        synchronized void onlyNote() {
            forward = name -> {};
        }

        synchronized boolean isEnding() {
            return received != 0;
        }

        /** Throws if a signal told this process to end. That is also what an interrupt means. */
        synchronized void throwIfReceived() {
            if (received != 0) {
                throw new SignalledException(received);
            }
        }
    }
}
