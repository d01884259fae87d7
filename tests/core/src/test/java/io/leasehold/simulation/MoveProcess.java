package io.leasehold.simulation;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.client.SimulatedClientCode;
import io.leasehold.internal.move.MovingClient;
import io.leasehold.internal.move.Store;
import io.leasehold.internal.move.StoreAddress;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** A process that reaches several stores. Its clients block in virtual time. */
final class MoveProcess {

    final Machine machine;
    private final MoveWorld moves;
    private final ClientCode code;
    private final VirtualWaits waits;
    private final List<Node> nodes = new ArrayList<>();

    /** May block. */
    interface Task {
        void run() throws Exception;
    }

    MoveProcess(MoveWorld moves, Machine machine, ClientCode code) {
        this.moves = moves;
        this.machine = machine;
        this.code = code;
        this.waits = new VirtualWaits(moves.time, machine);
    }

    LeaseClient open(World store) {
        return part(store, builder -> builder);
    }

    /** Does what {@code movingTo} does, with parts that close without blocking. */
    LeaseClient open(World old, World next) {
        Supplier<HolderId> holder = () -> HolderId.of(machine.name);
        Optional<Executor> callbacks = Optional.of(Runnable::run);
        LeaseClient client = code != Builds.TODAY
                ? openReleased(old, next, holder, callbacks)
                : MovingClient.open(
                        task -> new Store(
                                "the old store", part(old, builder -> SimulatedClientCode.beforeFenced(builder, task))),
                        moves.addressOf(old),
                        new Store("the new store", open(next)),
                        holder,
                        callbacks,
                        List.of(),
                        true);
        return inVirtualTime(client, "", client::close);
    }

    private LeaseClient openReleased(World old, World next, Supplier<HolderId> holder, Optional<Executor> callbacks) {
        try {
            ClassLoader build = code.getClass().getClassLoader();
            Class<?> store = build.loadClass(Store.class.getName());
            Method beforeFenced = build.loadClass(SimulatedClientCode.class.getName())
                    .getMethod("beforeFenced", LeaseClient.Builder.class, Runnable.class);
            Function<Runnable, Object> opener =
                    task -> unwrapped(() -> store.getConstructors()[0].newInstance("the old store", part(old, builder ->
                            (LeaseClient.Builder) unwrapped(() -> beforeFenced.invoke(null, builder, task)))));
            return (LeaseClient) build.loadClass(MovingClient.class.getName())
                    .getMethod(
                            "open",
                            Function.class,
                            String.class,
                            store,
                            Supplier.class,
                            Optional.class,
                            List.class,
                            boolean.class)
                    .invoke(
                            null,
                            opener,
                            moves.addressOf(old),
                            store.getConstructors()[0].newInstance("the new store", open(next)),
                            holder,
                            callbacks,
                            List.of(),
                            true);
        } catch (ReflectiveOperationException e) {
            throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e);
        }
    }

    private static Object unwrapped(Callable<Object> reflection) {
        try {
            return reflection.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e);
        }
    }

    private LeaseClient part(World store, UnaryOperator<LeaseClient.Builder> settings) {
        Node node = new Node(store, machine, code, settings);
        nodes.add(node);
        return inVirtualTime(
                node.client,
                moves.addressOf(store),
                () -> code.close(node.client, lastStep -> machine.task(0, lastStep)));
    }

    private LeaseClient inVirtualTime(LeaseClient client, String address, Runnable close) {
        Class<?>[] types = {LeaseClient.class, StoreAddress.Known.class};
        return (LeaseClient) Proxy.newProxyInstance(getClass().getClassLoader(), types, (proxy, method, with) -> {
            try {
                return switch (method.getName()) {
                    case "acquire" -> acquire(client, with);
                    case "tryAcquire" -> tryAcquire(client, with);
                    case "schedule" -> waits.virtual(client.schedule((Runnable) with[0], (Duration) with[1]));
                    case "storeAddress" -> address;
                    case "equals" -> proxy == with[0];
                    case "close" -> {
                        close.run();
                        yield null;
                    }
                    default -> method.invoke(client, with);
                };
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private Lease acquire(LeaseClient client, Object[] with) throws Throwable {
        return waits.join(
                client.acquireAsync((LeaseSpec) with[0], with.length > 1 ? (Duration) with[1] : Duration.ZERO));
    }

    private Optional<Lease> tryAcquire(LeaseClient client, Object[] with) throws Throwable {
        try {
            return Optional.of(acquire(client, with));
        } catch (LeaseHeldByOtherException e) {
            return Optional.empty();
        }
    }

    void start(Task task) {
        machine.task(0, unchecked(task));
    }

    static Runnable unchecked(Task task) {
        return () -> {
            try {
                task.run();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        };
    }

    /** Never returns after a crash. */
    void pass(double seconds) {
        moves.time.await(wake -> moves.time.after(seconds, () -> machine.whenAwake(wake)));
    }

    void crash() {
        machine.switchOff();
        nodes.forEach(Node::crash);
    }
}
