package io.leasehold.testing;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.internal.AsyncAcquire;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A client, or one of its leases: tells of each look at a lease before the looker goes on. */
record Observed(Object behind, Consumer<Lease> onLook) implements InvocationHandler {

    private static final Set<String> LOOKS = Set.of("token", "fence", "isHeld", "state", "remaining", "requireHeld");

    static LeaseClient client(LeaseClient client, Consumer<Lease> onLook) {
        return new Observed(client, onLook).as(LeaseClient.class);
    }

    private <T> T as(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("equals")) {
            return arguments[0] instanceof Proxy other && equals(Proxy.getInvocationHandler(other));
        }
        Object answer;
        try {
            answer = method.invoke(behind, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
        if (behind instanceof Lease lease) {
            if (LOOKS.contains(method.getName())) {
                onLook.accept(lease);
            }
            return answer;
        }
        return answer instanceof AsyncAcquire asked ? outer(asked) : observed(answer);
    }

    /** What a client answers, with observed leases in it. */
    private Object observed(Object answer) {
        if (answer instanceof Lease lease) {
            return new Observed(lease, onLook).as(Lease.class);
        } else if (answer instanceof Optional<?> found) {
            return found.map(this::observed);
        }
        return answer instanceof List<?> held
                ? held.stream().map(this::observed).toList()
                : answer;
    }

    /** The outer future fails as the inner one, and cancels it; a grant that came too late for that is given back. */
    private CompletableFuture<Lease> outer(AsyncAcquire asked) {
        AsyncAcquire outer = new AsyncAcquire();
        CompletableFuture<?> unused = asked.whenComplete((lease, error) -> {
            if (error != null) {
                outer.completeExceptionally(error);
            } else if (!outer.complete((Lease) observed(lease))) {
                lease.close();
            }
        });
        AsyncAcquire.observe(outer, (lease, error) -> asked.cancel(true));
        return outer;
    }
}
