package io.leasehold.internal.shutdown;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Scanner;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Finds a virtual thread that has called {@code System.exit} under a lock. Only a thread dump shows the stack and the monitors of such a thread. */
@NullMarked
final class VirtualExit {

    private static final String EXIT = "java.lang.Runtime.exit(";
    private static final String AWAITS_MONITOR = "- waiting to lock ";

    private VirtualExit() {}

    /** Whether that thread waits for a lock of a thread inside {@code System.exit}. Takes no dump before the JVM shuts down. */
    static boolean blocks(Thread waiter) {
        try {
            return isShuttingDown() && awaitsLockOfExit(waiter);
        } catch (IOException | LinkageError | RuntimeException _) {
            return false; // a runtime without jdk.management, or without a temporary directory
        }
    }

    private static boolean awaitsLockOfExit(Thread waiter) throws IOException {
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(waiter.threadId());
        if (waiter.getState() == Thread.State.WAITING && info != null && info.getLockOwnerId() > 0) {
            return dump(withId(info.getLockOwnerId())).stream().anyMatch(owner -> owner.contains(EXIT));
        } else if (waiter.getState() != Thread.State.BLOCKED) {
            return false;
        }
        // A ThreadInfo does not name a monitor that a parked virtual thread owns.
        Predicate<String> isWaiter = withId(waiter.threadId());
        List<String> threads = dump(isWaiter.or(thread -> thread.contains(EXIT)));
        return threads.stream()
                .filter(isWaiter)
                .flatMap(String::lines)
                .filter(line -> line.contains(AWAITS_MONITOR))
                .map(line -> line.replace(AWAITS_MONITOR, "- locked "))
                .anyMatch(locked ->
                        threads.stream().filter(isWaiter.negate()).anyMatch(thread -> thread.contains(locked)));
    }

    private static Predicate<String> withId(long id) {
        return thread -> thread.startsWith("#" + id + " ");
    }

    /** Returns the paragraphs of some threads in a new dump. */
    private static List<String> dump(Predicate<String> wanted) throws IOException {
        Path directory = Files.createTempDirectory("leasehold-");
        Path file = directory.resolve("threads").toAbsolutePath();
        try {
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .dumpThreads(file.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
            try (Scanner threads = new Scanner(Files.newBufferedReader(file)).useDelimiter("\\R{2,}(?=#)")) {
                return threads.tokens().filter(wanted).toList();
            }
        } finally {
            Files.deleteIfExists(file);
            Files.delete(directory);
        }
    }

    private static boolean isShuttingDown() {
        try {
            Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
            return false;
        } catch (IllegalStateException _) {
            return true;
        }
    }
}
