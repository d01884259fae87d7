package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ThreadLeaseSchedulerTest {

    private static final Duration NEVER = Duration.ofDays(1);

    @Test
    void taskRunsOnceOnANamedDaemonThread() throws InterruptedException {
        try (LeaseScheduler scheduler = LeaseClock.system().newScheduler("timer-under-test")) {
            AtomicReference<Thread> ran = new AtomicReference<>();
            CountDownLatch done = new CountDownLatch(1);
            scheduler.schedule(
                    () -> {
                        ran.set(Thread.currentThread());
                        done.countDown();
                    },
                    Duration.ofMillis(1));

            assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(ran.get().getName()).isEqualTo("timer-under-test");
            assertThat(ran.get().isDaemon()).isTrue();
        }
    }

    @Test
    void tasksRunInTheOrderOfTheirTimeAndAFailureAffectsNoOther() throws InterruptedException {
        try (LeaseScheduler scheduler = new SystemLeaseClock.ThreadLeaseScheduler("timer-under-test")) {
            List<String> ran = new CopyOnWriteArrayList<>();
            CountDownLatch done = new CountDownLatch(1);
            // only this delay is so long that no pause of this thread can change the order
            scheduler.schedule(() -> ran.add("last"), NEVER);
            scheduler.schedule(
                    () -> {
                        ran.add("first");
                        throw new IllegalStateException("on purpose");
                    },
                    Duration.ZERO);
            scheduler.schedule(() -> ran.add("second"), Duration.ofMillis(40));
            scheduler.schedule(done::countDown, Duration.ofMillis(60));

            assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(ran).containsExactly("first", "second");
        }
    }

    @Test
    void cancelledTaskDoesNotRun() throws InterruptedException {
        try (LeaseScheduler scheduler = new SystemLeaseClock.ThreadLeaseScheduler("timer-under-test")) {
            AtomicBoolean ran = new AtomicBoolean();
            CountDownLatch done = new CountDownLatch(1);
            LeaseScheduler.Timer timer = scheduler.schedule(() -> ran.set(true), Duration.ofMillis(20));
            timer.cancel();
            timer.cancel();
            scheduler.schedule(done::countDown, Duration.ofMillis(40));

            assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(ran).isFalse();
        }
    }

    @Test
    void aTaskForLaterWakesNoThread() throws InterruptedException {
        try (LeaseScheduler scheduler = LeaseClock.system().newScheduler("timer-under-test")) {
            AtomicReference<Thread> timer = new AtomicReference<>();
            scheduler.schedule(() -> timer.set(Thread.currentThread()), Duration.ZERO);
            await().until(() -> timer.get() != null);
            long id = timer.get().threadId();
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            long before = threads.getThreadInfo(id).getWaitedCount();
            for (int i = 0; i < 1_000; i++) {
                scheduler.schedule(() -> {}, Duration.ofMinutes(1)).cancel();
                LockSupport.parkNanos(50_000); // as long as a request takes, so that each wake-up would count
            }
            assertThat(threads.getThreadInfo(id).getWaitedCount() - before).isLessThan(500);
        }
    }

    @Test
    void r12_1_closeEndsTheThreadAndDropsWhatWaits() {
        LeaseScheduler scheduler = new SystemLeaseClock.ThreadLeaseScheduler("timer-to-close");
        AtomicReference<Thread> thread = new AtomicReference<>();
        AtomicBoolean ran = new AtomicBoolean();
        scheduler.schedule(() -> thread.set(Thread.currentThread()), Duration.ZERO);
        scheduler.schedule(() -> ran.set(true), NEVER);
        await().until(() -> thread.get() != null);

        scheduler.close();
        scheduler.close();
        LeaseScheduler.Timer late = scheduler.schedule(() -> ran.set(true), Duration.ZERO);
        late.cancel();

        await().until(() -> !thread.get().isAlive());
        assertThat(ran).isFalse();
    }

    @Test
    void taskMayCloseItsOwnScheduler() {
        LeaseScheduler scheduler = new SystemLeaseClock.ThreadLeaseScheduler("timer-to-close");
        AtomicReference<Thread> thread = new AtomicReference<>();
        scheduler.schedule(
                () -> {
                    thread.set(Thread.currentThread());
                    scheduler.close();
                },
                Duration.ZERO);

        await().until(() -> thread.get() != null && !thread.get().isAlive());
    }
}
