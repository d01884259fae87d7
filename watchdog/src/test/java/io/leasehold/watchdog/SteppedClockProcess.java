package io.leasehold.watchdog;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Steps the wall clock forward under a watchdog, in a JVM that may be killed. The lease is valid for 48 minutes, and no heartbeat is due during the
 * test, so only the step can bring the kill forward.
 */
@NullMarked
final class SteppedClockProcess implements LeaseClock {

    private static final LeaseSpec SPEC = LeaseSpec.of("device").ttl(Duration.ofHours(1));
    private static final Duration GRACE = Duration.ofSeconds(2);

    private volatile Duration ahead = Duration.ZERO;

    /** Takes what the step is to leave of the validity, and whether the work stops when it is asked. */
    public static void main(String[] arguments) throws InterruptedException {
        new SteppedClockProcess().play(Duration.parse(arguments[0]), Boolean.parseBoolean(arguments[1]));
        System.out.println("survived");
    }

    private void play(Duration left, boolean stops) throws InterruptedException {
        LeaseClient leases = LeaseClient.builder()
                .provider(new ScriptedProvider(LeaseClock.system()))
                .clock(this)
                .open();
        Lease lease = leases.acquire(SPEC);
        CountDownLatch asked = new CountDownLatch(1);
        Watch guard = Watchdog.withGrace(GRACE).guard(lease, asked::countDown);
        ahead = lease.remaining().minus(left);
        boolean isAsked = asked.await(2 * GRACE.toSeconds(), TimeUnit.SECONDS);
        System.out.println("asked: " + isAsked + ", held: " + lease.isHeld());
        if (isAsked) {
            if (stops) {
                guard.close();
            }
            Thread.sleep(GRACE.multipliedBy(stops ? 2 : 10));
        }
    }

    @Override
    public long nanoTime() {
        return LeaseClock.system().nanoTime();
    }

    @Override
    public long wallMillis() {
        return LeaseClock.system().wallMillis() + ahead.toMillis();
    }

    @Override
    public OptionalLong bootNanos() {
        return LeaseClock.system().bootNanos();
    }

    @Override
    public LeaseScheduler newScheduler(String threadName) {
        return LeaseClock.system().newScheduler(threadName);
    }
}
