package io.leasehold.cli.exec;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.cli.base.Console;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Starts COMMAND, and signals and stops it with all processes that it starts.
 * On Linux they run in a session of their own, see {@link ChildInSession}. Elsewhere COMMAND is
 * a {@link PlainChild} of this process.
 *
 * <p>One thread uses a child process. Only {@link #signal} and {@link #running} may be called by another one.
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
        if (ChildInSession.isPossible()) {
            return new ChildInSession(command, environment, graceAfterLoss);
        }
        console.tell(
                "this system has no /proc, setsid, mkfifo, or shell (bash or busybox): leasehold stops COMMAND when the lease is lost,"
                        + " but COMMAND runs on if leasehold itself is killed or stopped",
                Map.of("warning", "NoSession"));
        return new PlainChild(command, environment);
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
        return new PlainChild(JobEnvironment.ofThisProcess().throughShell(line, command), false);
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
}
