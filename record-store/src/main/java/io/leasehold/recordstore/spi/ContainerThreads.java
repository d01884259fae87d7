package io.leasehold.recordstore.spi;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.Watch;
import io.leasehold.internal.Internal;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.Sweeper;
import io.leasehold.spi.WriteLeaseProvider;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the threads of an application server clean. Some drivers leave thread locals on each thread that calls them. Such a thread
 * outlives the application, and its thread locals would keep all classes of the application in memory after a redeployment.
 *
 * @hidden
 */
@Internal
public final class ContainerThreads {

    /** gRPC ends its threads a second after its last channel. */
    private static final Duration MAX_WAIT_FOR_THREADS = Duration.ofSeconds(3);

    private static final String NETTY_EVENTS = "io.netty.jfr.enabled";

    private ContainerThreads() {}

    /**
     * Whether the application has a class loader of its own, which a server may want to drop.
     *
     * @return false in a plain JVM
     */
    public static boolean mayOutliveUs() {
        return !ClassLoader.getSystemClassLoader().equals(ContainerThreads.class.getClassLoader());
    }

    /**
     * Opens a provider whose calls leave no thread local of the driver on the caller's thread, nor do those of its watches and its
     * admin. In a plain JVM it is the provider itself.
     *
     * @param opening opens the provider
     * @param areThere whether the current thread has thread locals of the driver; those from before a call stay
     * @param removal removes them from the current thread
     * @return to be closed by the caller
     */
    public static WriteLeaseProvider clean(
            Supplier<WriteLeaseProvider> opening, BooleanSupplier areThere, Runnable removal) {
        if (!mayOutliveUs()) {
            return opening.get();
        }
        keepNettyFromFlightRecorder();
        boolean werePresent = areThere.getAsBoolean();
        try {
            return cleaning(WriteLeaseProvider.class, opening.get(), areThere, removal);
        } finally {
            removeUnless(werePresent, removal);
        }
    }

    /**
     * Must precede the first use of Netty, whose listener at the Flight Recorder would keep an ended war in memory. Netty reads its option once, so that is
     * set only for this moment. An option of the user wins, and a plain JVM stays as it is.
     */
    public static void keepNettyFromFlightRecorder() {
        if (!mayOutliveUs()) {
            return;
        }
        boolean isOurs = System.getProperties().putIfAbsent(NETTY_EVENTS, "false") == null;
        try {
            Class.forName("io.netty.util.internal.PlatformDependent", true, ContainerThreads.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            // the provider reports what it lacks
        } finally {
            if (isOurs) {
                System.clearProperty(NETTY_EVENTS);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
    private static <T> T cleaning(Class<T> type, T target, BooleanSupplier areThere, Runnable removal) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) { // the target would not recognise its proxy
                return proxy == arguments[0];
            }
            boolean wereThere = areThere.getAsBoolean();
            try {
                Object result = method.invoke(target, arguments);
                return result instanceof Optional<?> optional
                        ? optional.map(part -> cleaningIfPart(part, areThere, removal))
                        : cleaningIfPart(result, areThere, removal);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            } finally {
                removeUnless(wereThere, removal);
            }
        };
        return type.cast(Proxy.newProxyInstance(target.getClass().getClassLoader(), interfaces(type, target), handler));
    }

    /** A provider returns parts of itself, whose methods reach the driver too. */
    private static @Nullable Object cleaningIfPart(
            @Nullable Object result, BooleanSupplier areThere, Runnable removal) {
        if (result instanceof Watch watch && !watch.equals(Watch.NONE)) {
            return cleaning(Watch.class, watch, areThere, removal);
        }
        if (result instanceof LeaseAdmin admin) {
            return cleaning(LeaseAdmin.class, admin, areThere, removal);
        }
        return result instanceof Sweeper sweeper ? cleaning(Sweeper.class, sweeper, areThere, removal) : result;
    }

    /** The client asks an admin for further interfaces, so the proxy has all that it can call. */
    private static Class<?>[] interfaces(Class<?> type, Object target) {
        return Stream.concat(Stream.of(type), Stream.of(target.getClass().getInterfaces()))
                .filter(each -> Modifier.isPublic(each.getModifiers()) && !each.isSealed())
                .filter(each -> each.getModule().isExported(each.getPackageName(), ContainerThreads.class.getModule()))
                .distinct()
                .toArray(Class<?>[]::new);
    }

    private static void removeUnless(boolean wereThere, Runnable removal) {
        if (!wereThere) {
            removal.run();
        }
    }

    /**
     * Blocks for up to three seconds, until the threads of a closed driver have ended. If a server drops our classes earlier, such threads fail to end,
     * and keep the classes in memory. In a plain JVM it returns at once.
     *
     * @param prefix begins the names of the threads
     */
    public static void awaitEnd(String prefix) {
        if (!mayOutliveUs()) {
            return;
        }
        Deadline deadline = new Deadline(MAX_WAIT_FOR_THREADS, LeaseClock.system());
        ClassLoader loader = ContainerThreads.class.getClassLoader();
        try {
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().startsWith(prefix)
                        && loader.equals(thread.getContextClassLoader())
                        && !deadline.isOver()) {
                    TimeUnit.NANOSECONDS.timedJoin(thread, deadline.left().toNanos());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
