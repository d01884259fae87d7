package io.leasehold.tck.internal.harness;

import io.leasehold.tck.KitTime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records what this process has open at one moment.
 *
 * @param threads all live threads, without those of the JVM
 * @param files open file descriptors, sockets among them; zero where the platform does not report them
 * @param timers timers that wait in virtual time
 */
public record OpenResources(Set<Thread> threads, int files, int timers) {

    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    /** The JVM runs virtual threads on these. The JDK does not export the class. */
    private static final String CARRIER = "jdk.internal.misc.CarrierThread";

    /** Threads of the JVM, of its shared pool, of JUnit and of the TCK come and go as they like. */
    private static final List<String> NOT_OURS = List.of(
            ConcurrentStart.THREAD_NAME,
            "ForkJoinPool.commonPool-",
            "process reaper",
            "Cleaner-",
            "Common-Cleaner",
            "Attach Listener",
            "VirtualThread-",
            "Read-Poller",
            "Write-Poller",
            "junit-jupiter-timeout-",
            "Timer-junit");

    /** Takes a sample in real time, where no timers are counted. */
    public static OpenResources now() {
        return now(() -> 0);
    }

    public static OpenResources now(IntSupplier pendingTimers) {
        Set<Thread> threads = allThreads()
                .filter(thread -> !runsTests(thread))
                .filter(thread -> !thread.getClass().getName().equals(CARRIER))
                .filter(thread -> NOT_OURS.stream().noneMatch(thread.getName()::startsWith))
                .collect(Collectors.toSet());
        String[] files = DESCRIPTORS.toFile().list();
        return new OpenResources(threads, files == null ? 0 : files.length, pendingTimers.getAsInt());
    }

    /** Asks for no stack traces, because the JVM stops all threads for them. */
    private static Stream<Thread> allThreads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        for (int room = root.activeCount() + 16; ; room *= 2) {
            Thread[] threads = new Thread[room];
            int count = root.enumerate(threads);
            if (count < room) {
                return Arrays.stream(threads, 0, count);
            }
        }
    }

    /** With parallel execution, JUnit's pool grows while a test blocks. The caller is one of its threads. */
    private static boolean runsTests(Thread thread) {
        return thread instanceof ForkJoinWorkerThread worker && worker.getPool().equals(ForkJoinTask.getPool());
    }

    /** The names of threads that were not there at this moment, and that do not end in time. */
    public List<String> threadsLeft(Duration timeout, List<String> shared) {
        // Another sample after an empty one could meet a thread that has just begun, and has had no time to end.
        boolean haveEnded =
                KitTime.real().passUntil(timeout, () -> threadsLeft(shared).isEmpty());
        return haveEnded ? List.of() : threadsLeft(shared);
    }

    private List<String> threadsLeft(List<String> shared) {
        return now().threads().stream()
                .filter(thread -> !threads.contains(thread))
                .map(Thread::getName)
                .filter(name -> shared.stream().noneMatch(name::startsWith))
                .sorted()
                .toList();
    }

    /** The threads of the SDK and of the TCK's clients. */
    private long ownThreads() {
        return threads.stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("leasehold") || name.startsWith("tck-"))
                .count();
    }

    /** Whether there is not much more than before. Some threads and files come and go by themselves. */
    public boolean isWithin(OpenResources before, int slack) {
        return files <= before.files + slack
                && ownThreads() <= before.ownThreads() + slack
                && timers <= before.timers + slack;
    }

    @Override
    public String toString() {
        return files + " files and sockets, " + ownThreads() + " threads, " + timers + " timers";
    }
}
