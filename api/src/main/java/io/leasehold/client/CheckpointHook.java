package io.leasehold.client;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one task before a checkpoint and one after the restore (rule 11.3), if the JDK or a library offers that. Found by reflection, so that nothing
 * depends on it.
 */
final class CheckpointHook {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    /** gRPC and PostgreSQL's listener take one second to close. */
    private static final Duration SETTLING = Duration.ofSeconds(3);

    /** Is found once, because the search for a missing class reads the whole class path. */
    private static final List<String> LIBRARIES = librariesOf(CheckpointHook.class.getClassLoader());

    private volatile Runnable onCheckpoint;
    private volatile Runnable onRestore;

    /** The registry holds resources weakly; this keeps ours for as long as the client lives. */
    private final @Nullable Object resource;

    CheckpointHook(Runnable onCheckpoint, Runnable onRestore) {
        this(CheckpointHook.class.getClassLoader(), LIBRARIES, onCheckpoint, onRestore);
    }

    CheckpointHook(ClassLoader loader, Runnable onCheckpoint, Runnable onRestore) {
        this(loader, librariesOf(loader), onCheckpoint, onRestore);
    }

    private CheckpointHook(ClassLoader loader, List<String> libraries, Runnable onCheckpoint, Runnable onRestore) {
        this.onCheckpoint = onCheckpoint;
        this.onRestore = onRestore;
        Object registered = null;
        for (int i = 0; registered == null && i < libraries.size(); i++) {
            registered = register(loader, libraries.get(i));
        }
        this.resource = registered;
    }

    private static List<String> librariesOf(ClassLoader loader) {
        List<String> present = new ArrayList<>();
        for (String library : List.of("jdk.crac", "org.crac")) {
            try {
                Class<?> unused = Class.forName(library + ".Resource", false, loader);
                present.add(library);
            } catch (ClassNotFoundException e) {
                LOG.trace("{} is not there", library, e);
            }
        }
        return present;
    }

    /** Pauses, because drivers work on threads of their own and do not tell when they are done. */
    static void letDriverSettle() {
        CompletableFuture<Void> settled = new CompletableFuture<>();
        try (LeaseScheduler realTime = LeaseClock.system().newScheduler("leasehold-checkpoint")) {
            realTime.schedule(() -> settled.complete(null), SETTLING);
            settled.join();
        }
    }

    /** Whether restores are told to this process at all. */
    boolean isRegistered() {
        return resource != null;
    }

    /** The client is closed; a later restore concerns it no more. */
    void forget() {
        onCheckpoint = () -> {};
        onRestore = () -> {};
    }

    private @Nullable Object register(ClassLoader loader, String library) {
        try {
            Class<?> resourceType = Class.forName(library + ".Resource", true, loader);
            Class<?> contextType = Class.forName(library + ".Context", true, loader);
            Object proxy = Proxy.newProxyInstance(
                    loader, new Class<?>[] {resourceType}, (self, method, arguments) -> switch (method.getName()) {
                        case "beforeCheckpoint" -> {
                            onCheckpoint.run();
                            yield null;
                        }
                        case "afterRestore" -> {
                            onRestore.run();
                            yield null;
                        }
                        case "hashCode" -> System.identityHashCode(self);
                        case "equals" -> System.identityHashCode(self) == System.identityHashCode(arguments[0]);
                        case "toString" -> "Leasehold's checkpoint hook";
                        default -> null;
                    });
            Object context = Class.forName(library + ".Core", true, loader)
                    .getMethod("getGlobalContext")
                    .invoke(null);
            contextType.getMethod("register", resourceType).invoke(context, proxy);
            return proxy;
        } catch (ClassNotFoundException e) {
            LOG.trace("{} is not there", library, e);
        } catch (NoSuchMethodException | IllegalAccessException | InvocationTargetException e) {
            LOG.warn("{} is there but cannot be used: after a restore, leases end by their clock only", library, e);
        }
        return null;
    }
}
