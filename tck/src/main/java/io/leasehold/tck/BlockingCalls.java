package io.leasehold.tck;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/**
 * Runs calls that block, each on a thread of its own. Virtual time passes only while all of them wait for a key or a timer. So no lease
 * expires because its thread was slow, or in the middle of a request.
 */
final class BlockingCalls {

    private static final Duration LONGEST_STEP = Duration.ofSeconds(60);

    private final Kit kit;
    private final List<CompletableFuture<?>> calls = new ArrayList<>();
    private final Map<Thread, Future<?>> awaited = new HashMap<>();

    /** What blocks. It uses no other client than the one that it gets. */
    interface Call<T> {
        T run(LeaseClient leases) throws Exception;
    }

    BlockingCalls(Kit kit) {
        this.kit = kit;
    }

    /** Does not wait for the call. It ends at the latest when its client closes. */
    synchronized <T> CompletableFuture<T> start(KitClient client, Call<T> call) {
        LeaseClient leases = kit.time().isVirtual() ? observed(client.leases()) : client.leases();
        CompletableFuture<T> result = new CompletableFuture<>();
        calls.add(result);
        Future<Object> unused = ConcurrentStart.start(() -> {
            try {
                return result.complete(call.run(leases));
            } catch (Exception | Error e) {
                return result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** Lets time pass until the call has ended, and returns its result. */
    <T> T await(String what, Duration timeout, CompletableFuture<T> call) {
        await(what, timeout, call::isDone);
        return ConcurrentStart.result(call);
    }

    /** As {@link Kit#await}. The test also fails as soon as a call fails. */
    void await(String what, Duration timeout, BooleanSupplier condition) {
        kit.await(what, timeout, () -> {
            if (kit.time().isVirtual() && !allWait() && !KitTime.real().passUntil(LONGEST_STEP, this::allWait)) {
                throw new AssertionError("a request is stuck for " + LONGEST_STEP.toSeconds() + " seconds");
            }
            requireNoFailure();
            return condition.getAsBoolean();
        });
    }

    private synchronized boolean allWait() {
        // in this order: a call that ends meanwhile may have woken another one
        long open = calls.stream().filter(call -> !call.isDone()).count();
        return open == awaited.values().stream().filter(end -> !end.isDone()).count();
    }

    private synchronized void requireNoFailure() {
        calls.stream().filter(CompletableFuture::isCompletedExceptionally).forEach(ConcurrentStart::result);
    }

    /** The client, whose two ways of waiting say what they wait for. */
    private LeaseClient observed(LeaseClient leases) {
        Class<?>[] types = {LeaseClient.class};
        return (LeaseClient) Proxy.newProxyInstance(types[0].getClassLoader(), types, (proxy, method, arguments) -> {
            try {
                return switch (method.getName()) {
                    case "acquire" -> acquire(leases, (LeaseSpec) arguments[0], (Duration) arguments[1]);
                    case "schedule" -> new Timer(leases.schedule((Runnable) arguments[0], (Duration) arguments[1]));
                    default -> method.invoke(leases, arguments);
                };
            } catch (InvocationTargetException | ExecutionException e) {
                throw e.getCause() == null ? e : e.getCause();
            }
        });
    }

    private Lease acquire(LeaseClient leases, LeaseSpec spec, Duration timeout)
            throws InterruptedException, ExecutionException {
        CompletableFuture<Lease> grant = leases.acquireAsync(spec, timeout);
        beginWait(grant);
        try {
            return grant.get();
        } finally {
            endWait();
        }
    }

    /** Ends with a task of the client, and cancels the task if it ends first. */
    private final class Timer extends CompletableFuture<Void> {

        Timer(CompletableFuture<Void> task) {
            CompletableFuture<Boolean> unused =
                    task.handle((done, error) -> error == null ? complete(null) : completeExceptionally(error));
            CompletableFuture<Boolean> unusedToo = handle((done, error) -> task.cancel(false));
        }

        @Override
        public Void get() throws InterruptedException, ExecutionException {
            beginWait(this);
            try {
                return super.get();
            } finally {
                endWait();
            }
        }
    }

    private synchronized void beginWait(Future<?> end) {
        awaited.put(Thread.currentThread(), end);
    }

    private synchronized void endWait() {
        awaited.remove(Thread.currentThread());
    }
}
