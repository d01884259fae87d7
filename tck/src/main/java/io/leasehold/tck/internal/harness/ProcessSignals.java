package io.leasehold.tck.internal.harness;

import io.leasehold.Durations;
import io.leasehold.tck.KitTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Pauses and resumes a process and its children. */
public final class ProcessSignals {

    private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(5);

    private ProcessSignals() {}

    /** Sends SIGSTOP to a process and its children. Where the system reports their state, returns only when all of them have stopped. */
    public static void pause(ProcessHandle process) {
        signal(process, "STOP");
        Path stat = Path.of("/proc", Long.toString(process.pid()), "stat");
        if (Files.exists(stat) && !KitTime.real().passUntil(SIGNAL_TIMEOUT, () -> isStopped(stat))) {
            throw new IllegalStateException(
                    "process " + process.pid() + " still runs " + Durations.text(SIGNAL_TIMEOUT) + " after SIGSTOP");
        }
        process.children().forEach(ProcessSignals::pause);
    }

    /** True also of a process that has ended. The state follows the program's name, which is in parentheses and may contain anything. */
    private static boolean isStopped(Path stat) {
        try {
            String line = Files.readString(stat);
            return line.substring(line.lastIndexOf(')') + 1).strip().matches("[TZ].*");
        } catch (IOException e) {
            return true;
        }
    }

    public static void resume(ProcessHandle process) {
        signal(process, "CONT");
        process.children().forEach(ProcessSignals::resume);
    }

    private static void signal(ProcessHandle process, String signal) {
        ProcessBuilder kill = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()));
        int code = Unchecked.call(() -> kill.start().waitFor());
        if (code != 0 && process.isAlive()) { // a server's helpers come and go
            throw new IllegalStateException(
                    "SIG%s to process %d failed: kill ended with %d".formatted(signal, process.pid(), code));
        }
    }
}
