package io.leasehold.watchdog;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.recipe.WorkGuard;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the kernel kill this process before its lease can pass to somebody else, also if the JVM is paused. That frees the locks of an embedded database, and
 * protects a resource that cannot check a fencing token.
 *
 * <pre>{@code
 * SingleWriter writer = SingleWriter.openGuarded(leases, LeaseSpec.of("orders-db"), Watchdog.create(), listener);
 * }</pre>
 *
 * <p>The watchdog asks before it kills. When only the grace period is left of the lease, or when the lease has ended early, it tells the work to stop. If the
 * work has stopped when the validity of the lease ends, the process lives on. Otherwise it gets {@code SIGKILL}: it logs nothing, runs no shutdown hook, and has
 * the exit code 137.
 *
 * <p>It needs 64-bit Linux, and a JVM that is not PID 1. It cannot stop a write that has left the process, and it comes too late if the key is freed before
 * its time. So use a {@link io.leasehold.fencing.FencingGate} as well where the resource can have one.
 *
 * <p>One watchdog can guard many leases, and needs no closing. Each open guard has a timer of the kernel and a thread. Thread-safe.
 */
public final class Watchdog implements WorkGuard {

    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

    private static final int GRACE_PART_OF_VALIDITY = 4;

    /** As {@link LeaseSpec#heartbeatPeriod()} documents it. */
    private static final int DEFAULT_HEARTBEATS_PER_TTL = 5;

    private final Optional<Duration> grace;
    private final AtomicBoolean hasAnnounced = new AtomicBoolean();

    private Watchdog(Optional<Duration> grace) {
        KillTimer.requireSupported();
        this.grace = grace;
    }

    /**
     * Makes a watchdog whose grace period is a quarter of the lease's validity. That is a fifth of the ttl by default, or a quarter of an
     * {@link LeaseSpec#atMostFor} that is shorter than the validity.
     *
     * @throws UnsupportedOperationException with the reason, if the kernel cannot kill this process
     */
    public static Watchdog create() {
        return new Watchdog(Optional.empty());
    }

    /**
     * Makes a watchdog with a grace period of your choice.
     *
     * @param grace how long the work may take to stop. If it is too short, an outage of the store kills the process. If it is too long, one late heartbeat
     *     stops the work
     * @throws IllegalArgumentException if it is not positive
     * @throws UnsupportedOperationException with the reason, if the kernel cannot kill this process
     */
    public static Watchdog withGrace(Duration grace) {
        if (grace.isNegative() || grace.isZero()) {
            throw new IllegalArgumentException(
                    "the grace period is " + Durations.text(grace) + "; it must be positive");
        }
        return new Watchdog(Optional.of(grace));
    }

    /**
     * Tells whether {@link #create()} works in this process. If not, it logs the reason, on Linux as a warning.
     *
     * <p>Do not use it to skip the guard: it is also false in a container whose JVM is PID 1, so production would run unguarded. Let a setting of your
     * application turn the watchdog off on a developer's machine.
     */
    public static boolean isSupported() {
        try {
            KillTimer.requireSupported();
            return true;
        } catch (UnsupportedOperationException e) {
            if (KillTimer.isLinux()) {
                LOG.warn("no watchdog can guard this process: {}", e.getMessage());
            } else {
                LOG.info("{}", e.getMessage());
            }
            return false;
        }
    }

    /**
     * Arms the watchdog for a lease. Call this before the work begins. Close the result when the work has stopped, and release the lease after that.
     * <b>Nothing else disarms it</b>, neither a loss nor a release. This method sends nothing.
     *
     * <pre>{@code
     * try (Lease lease = leases.acquire("device");
     *         Watch guard = watchdog.guard(lease, device::cancel)) {
     *     device.run();
     * }
     * }</pre>
     *
     * <p>A lease does not tell its ttl. So the default grace period is a quarter of the most that has been left of it since this call, and only
     * {@link #requireGuardable} can tell that a grace period is too long. If you guard a lease late, or shorten it with {@link Lease#holdAtMostFor}, use
     * {@link #withGrace}.
     *
     * @param stop tells the work to stop. It runs at most once, on a thread of its own, and may block or close the guard. Closing the guard does not wait for it
     * @throws io.leasehold.LeaseLostException if the lease is over, or less is left of it than {@link #withGrace} has named; nothing is armed
     * @throws IllegalStateException if the kernel gives this process no further timer
     */
    @Override
    public Watch guard(Lease lease, Runnable stop) {
        Objects.requireNonNull(stop, "stop is null");
        if (!hasAnnounced.getAndSet(true)) {
            LOG.info(
                    "the watchdog is armed for '{}'. If guarded work still runs when its lease ends, the kernel kills this process"
                            + " with exit code 137, and nothing more is logged",
                    lease.key());
        }
        return ArmedGuard.arm(lease, this::graceOf, stop);
    }

    /** Refuses a spec whose work would be told to stop although the store is healthy. */
    @Override
    public void requireGuardable(LeaseSpec spec) {
        Duration validity = Duration.ofMillis(Math.round(spec.ttl().toMillis() * (1 - spec.margin())));
        Duration period = spec.heartbeatPeriod().orElse(spec.ttl().dividedBy(DEFAULT_HEARTBEATS_PER_TTL));
        Duration longest = Durations.min(validity, spec.atMostFor().orElse(validity));
        Duration shortest = Durations.min(validity.minus(period), longest);
        if (graceOf(longest).compareTo(shortest) >= 0) {
            throw new IllegalArgumentException("the watchdog's grace period is " + Durations.text(graceOf(longest))
                    + ", but a healthy lease of '" + spec.key() + "' has only " + Durations.text(shortest)
                    + " left; shorten the grace period or the heartbeat period, or lengthen the ttl or atMostFor");
        }
    }

    private Duration graceOf(Duration validity) {
        return grace.orElseGet(() -> validity.dividedBy(GRACE_PART_OF_VALIDITY));
    }
}
