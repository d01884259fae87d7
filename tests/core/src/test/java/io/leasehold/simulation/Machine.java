package io.leasehold.simulation;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.internal.RunningClock;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Where one process runs. Its clocks have their own rate, its wall clock steps, and its monotonic clock stops in a suspend. It can be paused, stopped
 * with all its clocks, cut from the network, and switched off.
 */
class Machine implements LeaseClock {

    static final long START_MILLIS = 1_780_000_000_000L;

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long BOOT_RESOLUTION = 10 * NANOS_PER_MILLI;

    final String name;
    final double roundTrip;
    final double rate;
    private final VirtualTime time;
    private final long bootNanos;
    private final Set<MachineTimer> timers = new HashSet<>();
    private double wallOffset;
    private long suspendedNanos;
    private long stoppedNanos;
    private double stoppedUntil = -Scenario.FOREVER;
    private double pausedUntil = -Scenario.FOREVER;
    private double cutUntil = -Scenario.FOREVER;
    private double steppedAt = -Scenario.FOREVER;
    private double steppedBackAt = -Scenario.FOREVER;
    private boolean isOff;

    Machine(VirtualTime time, String name, double roundTrip, double rate, double wallOffset) {
        this.time = time;
        this.name = name;
        this.roundTrip = roundTrip;
        this.rate = rate;
        this.wallOffset = wallOffset + time.now();
        this.bootNanos = time.nanos();
    }

    static Machine of(
            boolean isRunning, VirtualTime time, String name, double roundTrip, double rate, double wallOffset) {
        return isRunning
                ? new Running(time, name, roundTrip, rate, wallOffset)
                : new Machine(time, name, roundTrip, rate, wallOffset);
    }

    /** Clients take its clock for the system's, and so use the defaults that a test's clock turns off. */
    static final class Running extends Machine implements RunningClock {
        Running(VirtualTime time, String name, double roundTrip, double rate, double wallOffset) {
            super(time, name, roundTrip, rate, wallOffset);
        }

        @Override
        public long wallMicros() {
            return wallMillis() * 1_000;
        }
    }

    private long runningNanos() {
        return (long) ((time.nanos() - bootNanos) * rate);
    }

    @Override
    public long nanoTime() {
        return name.hashCode() + runningNanos() - suspendedNanos;
    }

    @Override
    public long wallMillis() {
        return START_MILLIS + Math.floorDiv(runningNanos() + (long) (wallOffset * 1e9), NANOS_PER_MILLI);
    }

    @Override
    public OptionalLong bootNanos() {
        return OptionalLong.of((runningNanos() - stoppedNanos) / BOOT_RESOLUTION * BOOT_RESOLUTION);
    }

    void pause(double seconds) {
        pausedUntil = Math.max(pausedUntil, time.now() + seconds);
    }

    /** A pause in which only boot time and the wall clock go on. */
    void suspend(double seconds) {
        if (isAwake()) {
            pause(seconds);
            suspendedNanos += (long) (seconds * rate * 1e9);
        }
    }

    /** A hypervisor stops the machine with all its clocks. When it runs again, a step of the wall clock is the only sign of that. */
    void stop(double seconds) {
        if (isAwake()) {
            suspend(seconds);
            stoppedNanos += (long) (seconds * rate * 1e9);
            stoppedUntil = pausedUntil;
        }
    }

    double stoppedUntil() {
        return stoppedUntil;
    }

    double steppedBackAt() {
        return steppedBackAt;
    }

    void cut(double seconds) {
        cutUntil = Math.max(cutUntil, time.now() + seconds);
    }

    void stepWallClock(double seconds) {
        wallOffset += seconds;
        steppedAt = time.now();
        if (seconds < 0) {
            steppedBackAt = steppedAt;
        }
    }

    void switchOff() {
        isOff = true;
        List.copyOf(timers).forEach(MachineTimer::cancel); // they would keep the process in memory
    }

    boolean isOff() {
        return isOff;
    }

    boolean isAwake() {
        return !isOff && time.now() >= pausedUntil;
    }

    boolean isConnected() {
        return !isOff && time.now() >= cutUntil;
    }

    double pausedUntil() {
        return pausedUntil;
    }

    /** When its last fault ended, or will end. */
    double troubledUntil() {
        return Math.max(steppedAt, Math.max(pausedUntil, cutUntil));
    }

    /** Starts a task that may block, after a delay or at the end of a pause. */
    void task(double delay, Runnable task) {
        time.after(delay, () -> whenAwake(() -> time.start(task)));
    }

    /** Blocks the calling task until the signal is complete, or for that long. */
    void await(CompletableFuture<Void> signal, Duration longest) {
        AtomicBoolean isOver = new AtomicBoolean();
        time.await(wake -> {
            Runnable end = () -> whenAwake(() -> {
                if (!isOver.getAndSet(true)) {
                    wake.run();
                }
            });
            time.after(VirtualTime.seconds(longest) / rate, end);
            CompletableFuture<Void> unused = signal.thenRun(() -> time.after(0, end));
        });
    }

    void whenAwake(Runnable action) {
        if (isAwake()) {
            action.run();
        } else if (!isOff) {
            time.after(pausedUntil - time.now() + 1e-9, () -> whenAwake(action));
        }
    }

    @Override
    public LeaseScheduler newScheduler(String threadName) {
        return new LeaseScheduler() {
            private boolean isClosed;

            @Override
            public Timer schedule(Runnable task, Duration delay) {
                return new MachineTimer(delay, () -> {
                    if (!isClosed) {
                        task.run();
                    }
                });
            }

            @Override
            public void close() {
                isClosed = true;
            }
        };
    }

    /** Follows the monotonic clock, which a suspend delays. */
    private final class MachineTimer implements LeaseScheduler.Timer {
        private final long due;
        private final Runnable task;
        private VirtualTime.Event event;

        MachineTimer(Duration delay, Runnable task) {
            this.due = nanoTime() + Math.max(0, delay.toNanos());
            this.task = task;
            timers.add(this);
            schedule();
        }

        private void schedule() {
            event = time.after((due - nanoTime()) / rate / 1e9, () -> whenAwake(this::fire));
        }

        private void fire() {
            if (timers.contains(this) && due - nanoTime() > 0) {
                schedule();
            } else if (timers.remove(this)) {
                task.run();
            }
        }

        @Override
        public void cancel() {
            timers.remove(this);
            event.cancel();
        }
    }
}
