package io.leasehold.tck;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The clock of one client: it follows the common clock, but may run at another rate, step, stop or miss time, as the clocks of
 * different machines do. Thread-safe.
 */
public final class ClientClock implements LeaseClock {

    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final int READINGS_KEPT = 4_096;

    private final LeaseClock common;
    private final long startWall;

    /** The last readings of this clock and of the common clock. Rounding could change the order of events at one instant. */
    private final Map<Long, Long> readings = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Long> eldest) {
            return size() > READINGS_KEPT;
        }
    };

    private final List<Runnable> late = new ArrayList<>();
    private double rate = 1;
    private long commonAnchor;
    private long ownAnchor;
    private long suspended;
    private long wallOffset;
    private State state = State.RUNNING;

    private enum State {
        RUNNING,
        STOPPED,
        SUSPENDED
    }

    /** A clock that runs with the common one. */
    public ClientClock(LeaseClock common) {
        this.common = common;
        this.commonAnchor = common.nanoTime();
        this.ownAnchor = commonAnchor;
        this.startWall = common.wallMillis() - commonAnchor / NANOS_PER_MILLI;
    }

    @Override
    public synchronized long nanoTime() {
        long now = common.nanoTime();
        long own = state == State.SUSPENDED ? ownAnchor : ownAnchor + (long) ((now - commonAnchor) * rate);
        readings.put(own, now);
        return own;
    }

    private long sinceAnchor() {
        return (long) ((common.nanoTime() - commonAnchor) * rate);
    }

    @Override
    public synchronized long wallMillis() {
        return startWall + (ownAnchor + sinceAnchor() + suspended + wallOffset) / NANOS_PER_MILLI;
    }

    @Override
    public synchronized OptionalLong bootNanos() {
        return OptionalLong.of(ownAnchor + sinceAnchor() + suspended);
    }

    @Override
    public LeaseScheduler newScheduler(String threadName) {
        LeaseScheduler scheduler = common.newScheduler(threadName);
        return new LeaseScheduler() {
            @Override
            public Timer schedule(Runnable task, Duration delay) {
                AtomicBoolean cancelled = new AtomicBoolean();
                Runnable unlessCancelled = () -> {
                    if (!cancelled.get()) {
                        task.run();
                    }
                };
                Timer timer = scheduler.schedule(() -> runWhenRunning(unlessCancelled), onCommonClock(delay));
                return () -> {
                    cancelled.set(true);
                    timer.cancel();
                };
            }

            @Override
            public void close() {
                scheduler.close();
            }
        };
    }

    private void runWhenRunning(Runnable task) {
        synchronized (this) {
            if (!isRunning()) {
                late.add(task);
                return;
            }
        }
        task.run();
    }

    private synchronized Duration onCommonClock(Duration delay) {
        return Duration.ofNanos((long) Math.ceil(delay.toNanos() / rate));
    }

    /** Lets the clock run faster (above 1) or slower from now on. Timers that are set already keep their time. */
    public synchronized void rate(double rate) {
        moveAnchor();
        this.rate = rate;
    }

    private void moveAnchor() {
        long now = common.nanoTime();
        ownAnchor = ownAnchor + (long) ((now - commonAnchor) * rate);
        commonAnchor = now;
    }

    /** Steps the wall clock alone, backward if the step is negative. */
    public synchronized void stepWall(Duration step) {
        wallOffset += step.toNanos();
    }

    /** False while the process is stopped or its machine is suspended. */
    synchronized boolean isRunning() {
        return state == State.RUNNING;
    }

    /** The process stops: its clocks go on and its timers come late, after {@link #resume()}. */
    public synchronized void stop() {
        halt(State.STOPPED);
    }

    /** The machine is suspended: as {@link #stop()}, and its monotonic time stands still; boot time and wall clock go on. */
    public synchronized void suspend() {
        halt(State.SUSPENDED);
    }

    private void halt(State next) {
        if (state != State.RUNNING) {
            throw new IllegalStateException("the process is " + state + " already");
        }
        moveAnchor();
        state = next;
    }

    /** The process is awake again, but none of its timers has run yet: what its clocks read now is what a thread sees first. */
    public synchronized void wake() {
        if (state == State.SUSPENDED) {
            long own = ownAnchor;
            moveAnchor();
            suspended += ownAnchor - own;
            ownAnchor = own;
            state = State.STOPPED;
        }
    }

    /** The process goes on, and timers that came due meanwhile run now. */
    public void resume() {
        wake();
        List<Runnable> due;
        synchronized (this) {
            state = State.RUNNING;
            due = List.copyOf(late);
            late.clear();
        }
        due.forEach(Runnable::run);
    }

    /** Converts a reading of this clock to the common clock: exactly if it is one of the last, otherwise within a few nanoseconds. */
    private synchronized long toCommon(long own) {
        Long exact = readings.get(own);
        return exact != null ? exact : commonAnchor + (long) ((own - ownAnchor) / rate);
    }

    /** Converts the times of an event to the common clock, so that the histories of clients can be compared. */
    LeaseEvent toCommon(LeaseEvent event) {
        long at = toCommon(event.nanoTime());
        return switch (event) {
            case LeaseEvent.AttemptSent sent ->
                new LeaseEvent.AttemptSent(sent.key(), sent.leaseId(), sent.term(), at, sent.isShortLived());
            case LeaseEvent.Granted granted ->
                new LeaseEvent.Granted(
                        granted.fence(), granted.holder(), toCommon(granted.validUntil()), granted.waited(), at);
            case LeaseEvent.Refused refused ->
                new LeaseEvent.Refused(refused.key(), refused.leaseId(), refused.outcome(), refused.detail(), at);
            case LeaseEvent.Extended extended ->
                new LeaseEvent.Extended(
                        extended.fence(), toCommon(extended.validUntil()), took(extended, extended.took()), at);
            case LeaseEvent.BeatMissed missed ->
                new LeaseEvent.BeatMissed(missed.fence(), missed.remaining(), missed.took(), missed.cause(), at);
            case LeaseEvent.Lost lost ->
                new LeaseEvent.Lost(lost.fence(), lost.reason(), lost.held(), at, lost.explanation());
            case LeaseEvent.Released released -> new LeaseEvent.Released(released.fence(), released.held(), at);
            case LeaseEvent.ReleaseAnswered answered ->
                new LeaseEvent.ReleaseAnswered(
                        answered.key(), answered.leaseId(), answered.outcome(), took(answered, answered.took()), at);
            case LeaseEvent.CapabilityWithdrawn withdrawn ->
                new LeaseEvent.CapabilityWithdrawn(withdrawn.capability(), withdrawn.reason(), withdrawn.at(), at);
        };
    }

    /** The same time span on the common clock; the event is at its end. */
    private Duration took(LeaseEvent event, Duration own) {
        return Duration.ofNanos(toCommon(event.nanoTime()) - toCommon(event.nanoTime() - own.toNanos()));
    }
}
