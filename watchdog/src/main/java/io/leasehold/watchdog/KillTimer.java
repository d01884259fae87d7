package io.leasehold.watchdog;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import java.time.Duration;

/**
 * A POSIX timer whose signal is {@code SIGKILL}. The kernel sends it, so it needs neither a running thread nor a privilege. Its time is the kernel's boot
 * time, which goes on while the machine is suspended; a {@code LeaseClock} reads that too coarsely, and may be a test's. Thread-safe.
 */
final class KillTimer implements AutoCloseable {

    private static final int CLOCK_BOOTTIME = 7;
    private static final int TIMER_ABSTIME = 1;
    private static final int SIGKILL = 9;

    /** A {@code struct sigevent} has 64 bytes, and the signal follows one pointer. Zeros in the rest mean {@code SIGEV_SIGNAL}. */
    private static final int INTS_OF_SIGEVENT = 16;

    private static final int INDEX_OF_SIGNAL = 2;

    private final long id;

    @GuardedBy("this")
    private boolean isDeleted;

    /** Is loaded at the first call. */
    private static final class Libc {
        static final NativeLibrary WITH_TIMERS = load();

        static {
            Native.register(Libc.class, WITH_TIMERS);
        }

        /** Unlike other calls through JNA, this needs no heap. So work that an {@link OutOfMemoryError} ends can disarm its timer. */
        static native int timer_delete(long id);

        private static NativeLibrary load() {
            NativeLibrary process = NativeLibrary.getProcess();
            try {
                process.getFunction("timer_create");
                return process;
            } catch (UnsatisfiedLinkError beforeGlibc234) {
                return NativeLibrary.getInstance("librt.so.1");
            }
        }
    }

    /** The timer does not run yet. */
    KillTimer() {
        int[] event = new int[INTS_OF_SIGEVENT];
        event[INDEX_OF_SIGNAL] = SIGKILL;
        long[] created = new long[1];
        call("timer_create", CLOCK_BOOTTIME, event, created);
        id = created[0];
    }

    /** Throws {@link UnsupportedOperationException} with the reason, unless a timer can kill this process. */
    static void requireSupported() {
        if (!isLinux()) {
            throw new UnsupportedOperationException(
                    "the watchdog needs Linux, and this is " + System.getProperty("os.name", ""));
        }
        if (ProcessHandle.current().pid() == 1) {
            throw new UnsupportedOperationException(
                    "the watchdog cannot kill this JVM, because it is PID 1; start it with tini, or with 'docker run --init'."
                            + " In Kubernetes, set 'shareProcessNamespace: true' in the pod's spec");
        }
        try {
            if (Native.POINTER_SIZE != Long.BYTES) {
                throw new UnsupportedOperationException("the watchdog needs a 64-bit JVM");
            }
            new KillTimer().close();
        } catch (LinkageError | IllegalCallerException e) {
            throw new UnsupportedOperationException(
                    "the watchdog cannot load JNA, which needs native access and a directory in which it may write and run a file (-Djna.tmpdir): "
                            + e,
                    e);
        } catch (IllegalStateException e) {
            throw new UnsupportedOperationException(e.getMessage(), e);
        }
    }

    static boolean isLinux() {
        return "Linux".equals(System.getProperty("os.name"));
    }

    /** The time since the boot. */
    static Duration now() {
        long[] time = new long[2];
        call("clock_gettime", CLOCK_BOOTTIME, time);
        return Duration.ofSeconds(time[0], time[1]);
    }

    /** Replaces the time of the kill, unless the timer is closed. A time in the past kills at once. */
    synchronized void killAt(Duration sinceBoot) {
        if (!isDeleted) { // its id may belong to another timer by now
            long[] periodAndTime = {0, 0, sinceBoot.getSeconds(), sinceBoot.getNano()};
            call("timer_settime", id, TIMER_ABSTIME, periodAndTime, 0L);
        }
    }

    @Override
    public synchronized void close() {
        if (!isDeleted) {
            if (Libc.timer_delete(id) != 0) {
                throw refusal("timer_delete");
            }
            isDeleted = true;
        }
    }

    private static void call(String function, Object... arguments) {
        if (Libc.WITH_TIMERS.getFunction(function).invokeInt(arguments) != 0) {
            throw refusal(function);
        }
    }

    private static IllegalStateException refusal(String function) {
        return new IllegalStateException("the kernel refuses the watchdog's " + function + " with errno "
                + Native.getLastError() + "; check 'ulimit -i' and the seccomp profile");
    }
}
