package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A process that uses a recipe. Its client blocks in virtual time, and it can be paused between any two calls of the recipe. */
final class Participant {

    private static final Set<String> REQUESTS = Set.of("acquire", "tryAcquire", "inspect", "inspectAll");

    final Node node;
    final LeaseClient client;
    private final RecipeWorld recipes;
    private final World world;
    private final VirtualWaits waits;
    private final Map<Object, Object> oldReads = new HashMap<>();
    int turns;

    Participant(RecipeWorld recipes, Node node) {
        this.recipes = recipes;
        this.world = recipes.world;
        this.node = node;
        this.waits = new VirtualWaits(world.time, node.machine);
        this.client = (LeaseClient) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LeaseClient.class},
                (proxy, method, with) -> call(method, with));
    }

    private Object call(Method method, Object[] with) throws Throwable {
        String name = method.getName();
        if (REQUESTS.contains(name) && world.chance.of(recipes.pausesBetweenCalls)) {
            world.count("pauses between calls");
            node.machine.pause(world.scenario.ttl * world.chance.among(0.02, 0.1, 1.6));
            pass(0);
        }
        recipes.failovers.beforeCall(name);
        if (name.equals("acquire")) {
            return waits.join(node.client.acquireAsync((LeaseSpec) with[0], (Duration) with[1]));
        } else if (name.equals("tryAcquire") && with.length == 2 && !Duration.ZERO.equals(with[1])) {
            return tryWithin((LeaseSpec) with[0], (Duration) with[1]);
        } else if (name.equals("schedule")) {
            return waits.virtual(node.client.schedule((Runnable) with[0], (Duration) with[1]));
        } else if (name.startsWith("inspect") && recipes.hasOldReads) {
            Object now = invoke(method, with);
            Object old = oldReads.put(with[0], now);
            return old == null ? now : old;
        }
        return invoke(method, with);
    }

    private Optional<Lease> tryWithin(LeaseSpec spec, Duration maxWait) throws Throwable {
        try {
            return Optional.of(waits.join(node.client.acquireAsync(spec, maxWait)));
        } catch (LeaseHeldByOtherException e) {
            return Optional.empty();
        }
    }

    private Object invoke(Method method, Object[] with) throws Throwable {
        try {
            return method.invoke(node.client, with);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    /** Works, or rests. Never returns after a crash. */
    void pass(double seconds) {
        world.time.await(wake -> world.time.after(seconds, () -> node.machine.whenAwake(wake)));
    }
}
