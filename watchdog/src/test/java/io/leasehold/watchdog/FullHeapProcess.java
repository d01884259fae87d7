package io.leasehold.watchdog;

import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.testing.TestLeases;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs out of memory at one step of a guard, in a JVM that may be killed. The lease's clock stands still, so only the watchdog needs memory. */
final class FullHeapProcess {

    private static final Duration TTL = Duration.ofSeconds(3);

    /** Fails the constructor of each thread that a thread of the guard makes. */
    private static final ThreadLocal<Boolean> NO_NEW_THREADS = new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean value) {
            if (Thread.currentThread().getName().startsWith("leasehold-guard")) {
                throw new OutOfMemoryError("imitated");
            }
            return value;
        }
    };

    private static Object[] filling;

    private final TestLeases leases = TestLeases.open();
    private final CountDownLatch asked = new CountDownLatch(1);

    public static void main(String[] step) throws Exception {
        FullHeapProcess process = new FullHeapProcess();
        Lease lease = process.leases.client().acquire(LeaseSpec.of("device").ttl(TTL));
        switch (step[0]) {
            case "poll" -> process.whilePolling(lease);
            case "close" -> process.whileClosing(lease);
            case "stop" -> process.whileMakingThreads(lease);
            case "warn" -> process.whileWarning(lease);
            default -> throw new IllegalArgumentException(step[0]);
        }
        System.out.println("survived");
    }

    private void whilePolling(Lease lease) throws InterruptedException {
        Watch guard = Watchdog.create().guard(lease, asked::countDown);
        Thread.sleep(1); // links the call, which needs memory
        fillHeap();
        Thread.sleep(300);
        filling = null;
        stopWhenAsked(lease, guard);
    }

    private void whileClosing(Lease lease) throws InterruptedException {
        Watchdog.create().guard(lease, () -> {}).close(); // links the call
        Watch guard = Watchdog.create().guard(lease, () -> {});
        fillHeap();
        try {
            guard.close();
        } finally {
            filling = null;
        }
        Thread.sleep(TTL.toMillis());
    }

    private void whileMakingThreads(Lease lease) throws InterruptedException {
        NO_NEW_THREADS.set(true);
        stopWhenAsked(lease, Watchdog.create().guard(lease, asked::countDown));
    }

    private void whileWarning(Lease lease) throws InterruptedException {
        AtomicBoolean hasFailed = new AtomicBoolean();
        System.setErr(new PrintStream(System.err) {
            @Override
            public void println(String line) {
                if (line.contains("the watchdog tells")) {
                    if (!hasFailed.getAndSet(true)) {
                        throw new OutOfMemoryError("imitated");
                    }
                    asked.countDown();
                }
                super.println(line);
            }
        });
        stopWhenAsked(lease, Watchdog.create().guard(lease, () -> {}));
    }

    private void stopWhenAsked(Lease lease, Watch guard) throws InterruptedException {
        leases.expire(lease);
        asked.await();
        guard.close();
    }

    private static void fillHeap() {
        for (int size = 1 << 16; size > 0; ) {
            try {
                Object[] more = new Object[size];
                more[0] = filling;
                filling = more;
            } catch (OutOfMemoryError full) {
                size /= 16;
            }
        }
    }
}
