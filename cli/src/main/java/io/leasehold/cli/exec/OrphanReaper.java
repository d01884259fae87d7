package io.leasehold.cli.exec;

import io.leasehold.cli.base.Console;
import io.leasehold.spi.DaemonThreads;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Reaps orphans as PID 1 of a container: each process whose parent has ended becomes our child, and stays a zombie until we reap it. Java has no API
 * for that, so the launcher opens {@code java.lang}.
 */
public final class OrphanReaper {

    private static final long INIT = 1;
    private static final Duration PERIOD = Duration.ofMillis(200);

    private OrphanReaper() {}

    public static void startIfInit(Console console) {
        if (ProcessHandle.current().pid() == INIT) {
            DaemonThreads.start("leasehold-reaper", () -> reapForever(console));
        }
    }

    private static void reapForever(Console console) {
        try {
            Set<Long> before = Set.of();
            while (true) {
                LockSupport.parkNanos(PERIOD.toNanos());
                Set<Long> zombies = Processes.zombiesOf(INIT);
                for (long pid : zombies) {
                    // a new zombie may be a process that we have just started, and whose exit code we need
                    if (before.contains(pid)) {
                        reap(pid);
                    }
                }
                before = zombies;
            }
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            console.tell(
                    "this JVM is PID 1 but cannot reap the zombies of COMMAND; give the container an init process, as with docker run --init",
                    Map.of("warning", "NoReaper"));
        }
    }

    /** The JDK waits for its own children with this method, and lets all callers share one result. */
    private static void reap(long pid) throws ReflectiveOperationException {
        Method completion =
                Class.forName("java.lang.ProcessHandleImpl").getDeclaredMethod("completion", long.class, boolean.class);
        completion.setAccessible(true);
        completion.invoke(null, pid, true);
    }
}
