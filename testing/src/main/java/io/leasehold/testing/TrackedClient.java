package io.leasehold.testing;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Passes calls on to a client. It lets {@link StalledWaits} watch their timeouts, and reports what they leave open.
 *
 * @param isTakenOver whether the test has given that key to the rival
 * @param onUse gets the key of each call that may have reached the store
 * @param onOpen gets what ends each lease, and each wait without a thread
 * @param lastingKeys collects the keys for which elections and partitions have asked
 */
record TrackedClient(
        LeaseClient client,
        StalledWaits waits,
        Predicate<String> isTakenOver,
        Consumer<String> onUse,
        Consumer<Runnable> onOpen,
        Set<String> lastingKeys)
        implements InvocationHandler {

    LeaseClient proxy() {
        return (LeaseClient)
                Proxy.newProxyInstance(LeaseClient.class.getClassLoader(), new Class<?>[] {LeaseClient.class}, this);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (name.equals("equals")) {
            return arguments[0] instanceof Proxy other && equals(Proxy.getInvocationHandler(other));
        } else if (name.matches("acquire.*|tryAcquire.*")) {
            if (!Callers.isLastingRecipe()) {
                return acquire(method, arguments);
            }
            lastingKeys.add(keyOf(arguments));
        }
        Object answer = call(method, arguments);
        if (name.equals("schedule") && Callers.isRecipe()) {
            Duration delay = (Duration) arguments[1];
            if (Callers.isAwaitingLeadership()) {
                boolean isHopeless = lastingKeys.stream().allMatch(isTakenOver); // the awaited key is one of them
                waits.watchElection(delay, isHopeless, (CompletableFuture<?>) answer);
            } else if (!Callers.isLastingRecipe()) {
                waits.watchPause(delay, (CompletableFuture<?>) answer);
            } else if (delay.isZero()) {
                waits.watchDueTask((CompletableFuture<?>) answer);
            }
        }
        return answer;
    }

    private Object acquire(Method method, Object[] arguments) throws Throwable {
        CompletableFuture<Boolean> returned = new CompletableFuture<>();
        watch(arguments, returned);
        try {
            Object answer = call(method, arguments);
            if (answer instanceof CompletableFuture<?> later) {
                watch(arguments, later);
            }
            onOpen.accept(() -> end(answer));
            onUse.accept(keyOf(arguments));
            return answer;
        } catch (LeaseException e) {
            onUse.accept(keyOf(arguments));
            throw e;
        } finally {
            returned.complete(true);
        }
    }

    private void watch(Object[] arguments, CompletableFuture<?> ended) {
        if (arguments[arguments.length - 1] instanceof Duration timeout && !ended.isDone()) {
            waits.watch(timeout, isTakenOver.test(keyOf(arguments)), ended);
        }
    }

    private static String keyOf(Object[] arguments) {
        return arguments[0] instanceof LeaseSpec spec ? spec.key() : String.valueOf(arguments[0]);
    }

    private static void end(Object answer) {
        if (answer instanceof Lease lease) {
            lease.close();
        } else if (answer instanceof Optional<?> found) {
            found.ifPresent(TrackedClient::end);
        } else if (answer instanceof CompletableFuture<?> later) {
            later.cancel(false);
            CompletableFuture<Void> unused = later.thenAccept(TrackedClient::end);
        }
    }

    private Object call(Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(client, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
