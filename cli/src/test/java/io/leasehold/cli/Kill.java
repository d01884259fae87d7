package io.leasehold.cli;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Signals, and whether a process is still there. */
public final class Kill {

    private Kill() {}

    public static void send(String signal, Collection<Long> pids) {
        if (pids.isEmpty()) {
            return;
        }
        List<String> line =
                new ArrayList<>(List.of("sh", "-c", "s=$1; shift; kill -s $s \"$@\" 2>/dev/null || :", "kill", signal));
        pids.forEach(pid -> line.add(pid.toString()));
        try {
            new ProcessBuilder(line).inheritIO().start().onExit().join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static void send(String signal, long pid) {
        send(signal, List.of(pid));
    }

    /**
     * Stops processes, but not in the middle of a write to {@code file:}. Nobody can take the key while its holder stands still there (see the
     * README of provider-local).
     */
    public static void stop(Collection<Long> pids) {
        do {
            send("CONT", pids);
            send("STOP", pids);
            await().until(() -> pids.stream().noneMatch(pid -> "RSD".indexOf(state(pid)) >= 0));
        } while (pids.stream().anyMatch(Kill::hasLockedAFile));
    }

    /** Java's locks are those of POSIX. The JVM itself always has another one. */
    private static boolean hasLockedAFile(long pid) {
        try {
            return Files.readAllLines(Path.of("/proc/locks")).stream()
                    .anyMatch(line -> line.contains(" POSIX ") && line.contains(" " + pid + " "));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** False for one that has ended, though nobody has reaped it yet. */
    public static boolean isRunning(long pid) {
        return "ZX".indexOf(state(pid)) < 0;
    }

    /** As in proc(5); X if the process is gone. */
    private static char state(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
            return stat.charAt(stat.lastIndexOf(") ") + 2);
        } catch (IOException e) {
            return 'X';
        }
    }

    /** Grows with each child that has ended; see cminflt in proc(5). */
    public static long faultsOfEndedChildren(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
            return Long.parseLong(stat.substring(stat.lastIndexOf(") ") + 2).split(" ", -1)[8]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
