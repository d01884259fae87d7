package io.leasehold.spring;

import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

/** Acquires the lease, runs the method, and releases the lease. */
final class LeasedInterceptor implements MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    /** The attribute of a record that names the firing of its last grant. */
    private static final String FIRING = "firing";

    private static final CompletionStage<Boolean> DONE = CompletableFuture.completedStage(true);

    private final Supplier<LeaseClient> client;
    private final Supplier<LeaseSpecs> specs;
    private final Function<MethodInvocation, LeasedMethod> methods;

    /** Those that ask for a lease or have one, with their ends. */
    private final Map<MethodInvocation, CompletableFuture<Boolean>> calls = new ConcurrentHashMap<>();

    private volatile boolean stopping;

    LeasedInterceptor(
            Supplier<LeaseClient> client,
            Supplier<LeaseSpecs> specs,
            Function<MethodInvocation, LeasedMethod> methods) {
        this.client = client;
        this.specs = specs;
        this.methods = methods;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        LeasedMethod method = methods.apply(call);
        String key = method.key(call.getArguments());
        Optional<Lease> own =
                CurrentLease.find().filter(lease -> lease.key().equals(key)).filter(Lease::isHeld);
        if (own.isPresent()) {
            method.pass(own.get(), call.getArguments());
            return call.proceed();
        }
        return callUnderLease(call, method, key);
    }

    private @Nullable Object callUnderLease(MethodInvocation call, LeasedMethod method, String key) throws Throwable {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        calls.put(
                call, end); // before the look at stopping: a cron job is either waited for, or left to another instance
        Object result = null;
        try {
            Optional<Lease> lease = acquire(method, key);
            result = lease.isPresent() ? run(call, method, lease.get()) : null;
            return result;
        } finally {
            CompletionStage<?> last = result instanceof CompletionStage<?> later ? later : DONE;
            last.whenComplete((value, error) -> {
                calls.remove(call);
                end.complete(true);
            });
        }
    }

    void start() {
        stopping = false;
    }

    /** Begins no cron job any more, and calls back when all methods that run now have ended. */
    void stop(Runnable callback) {
        stopping = true;
        CompletableFuture<Void> unused = CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new))
                .thenRun(callback);
    }

    boolean isRunning() {
        return !stopping;
    }

    /** Empty if the method is to be skipped. */
    private Optional<Lease> acquire(LeasedMethod method, String key) throws InterruptedException {
        LeaseSpec spec = method.spec(specs.get().of(key));
        Optional<Instant> firing = isCalledByScheduler() ? method.firings().latest() : Optional.empty();
        if (firing.isPresent()) {
            if (stopping || hasRun(method, key, firing.get())) {
                LOG.debug("'{}' needs no run here for its firing at {}", key, firing.get());
                return Optional.empty();
            }
            spec = noting(firing.get(), method.firings().hold(firing.get()), spec);
        }
        try {
            return Optional.of(client.get().acquire(spec.waitOutDeadHolder(), method.waitFor()));
        } catch (LeaseHeldByOtherException e) {
            if (method.returnsNothing()) {
                LOG.debug("'{}' does not run here: {}", key, e.getMessage());
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Somebody may also call the method by hand, and expects it to run. */
    private static boolean isCalledByScheduler() {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.anyMatch(frame -> frame.getClassName().equals(ScheduledMethodRunnable.class.getName())));
    }

    private static LeaseSpec noting(Instant firing, Duration hold, LeaseSpec spec) {
        Map<String, String> attributes = new HashMap<>(spec.attributes());
        attributes.put(FIRING, firing.toString());
        return spec.attributes(attributes).minimumHold(Collections.max(List.of(spec.minimumHold(), hold)));
    }

    private boolean hasRun(LeasedMethod method, String key, Instant firing) throws InterruptedException {
        return client.get()
                .inspect(key)
                .map(record -> record.attributes().get(FIRING))
                .map(Instant::parse)
                .filter(last -> method.firings().isDone(firing, last))
                .isPresent();
    }

    private static @Nullable Object run(MethodInvocation call, LeasedMethod method, Lease lease) throws Throwable {
        boolean returned = false;
        try (Worker worker = new Worker()) {
            if (method.mayBeInterrupted()) {
                lease.ended().thenAccept(reason -> worker.interrupt());
            }
            method.pass(lease, call.getArguments());
            Object result = CurrentLease.with(lease, call::proceed);
            if (result instanceof CompletionStage<?> later) {
                returned = true;
                return later.whenComplete((value, error) -> lease.close());
            }
            return result;
        } catch (Throwable e) {
            throw lease.state() == LeaseState.LOST ? lost(lease, e) : e;
        } finally {
            if (!returned) {
                lease.close();
            }
        }
    }

    private static LeaseLostException lost(Lease lease, Throwable cause) {
        LossReason reason = lease.ended().toCompletableFuture().join();
        LeaseLostException lost = new LeaseLostException(lease.fence(), reason);
        lost.initCause(cause);
        return lost;
    }

    /** The thread that runs the method. It is interrupted while it does, and never later. */
    private static final class Worker implements AutoCloseable {
        private final Thread thread = Thread.currentThread();
        private boolean interrupted;
        private boolean over;

        synchronized void interrupt() {
            if (!over) {
                interrupted = true;
                thread.interrupt();
            }
        }

        @Override
        public synchronized void close() {
            over = true;
            if (interrupted) {
                boolean unused = Thread.interrupted();
            }
        }
    }
}
