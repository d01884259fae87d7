package io.leasehold.spi;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Secrets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs the methods of a {@link LockServiceProvider} on other threads, so that each call ends at its timeout or at an interrupt whatever the driver does. */
final class LockServiceCalls {

    /** The client has far fewer calls under way. Only a driver that neither times out nor obeys interrupts gets here. */
    private static final int MAX_THREADS = 1_024;

    private static final long IDLE_SECONDS = 5;

    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final ExecutorService threads = new ThreadPoolExecutor(
            0,
            MAX_THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreads.named("leasehold-lock-service"));

    <A> A run(String verb, String key, Duration timeout, Callable<A> request) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        String what = verb + " of '" + key + "'";
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        Future<A> answer = start(what, request);
        try {
            return deadline.await(answer);
        } catch (CompletionException e) {
            throw failure(what, Objects.requireNonNullElse(e.getCause(), e));
        } finally {
            answer.cancel(true);
        }
    }

    private <A> Future<A> start(String what, Callable<A> request) {
        try {
            return threads.submit(request);
        } catch (RejectedExecutionException e) {
            if (isClosed.get()) {
                throw new IllegalStateException("the provider is closed", e);
            }
            throw new LeaseUnavailableException(
                    what + " was not sent, because " + MAX_THREADS
                            + " earlier calls hang in the driver; give the driver a timeout",
                    e);
        }
    }

    /** Even a refused connection leaves the outcome unknown: the method may have sent another request before. */
    private static RuntimeException failure(String what, Throwable thrown) {
        if (thrown instanceof LeaseException || thrown instanceof IllegalArgumentException) {
            return (RuntimeException) thrown;
        }
        Throwable shown = Causes.unwrapped(thrown);
        return new LeaseOutcomeUnknownException(what + " failed: " + Secrets.maskMessage(shown.toString()), thrown);
    }

    /** True for the first call. */
    boolean close() {
        boolean isFirst = !isClosed.getAndSet(true);
        threads.shutdownNow();
        return isFirst;
    }
}
