package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.ProviderTraits;
import io.leasehold.client.ValidityClock.Timing;
import io.leasehold.spi.CleanupProgress;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a client does besides its leases: it deletes old keys, stops to wait when the JVM shuts down, and loses its leases when the process is restored
 * from a checkpoint.
 */
final class Housekeeping implements AutoCloseable {

    static final Duration SHORTEST_RETENTION = Duration.ofHours(1);
    static final Duration DEFAULT_RETENTION = Duration.ofDays(30);

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);

    private final Engine engine;
    private final LeaseClock clock;
    private final Duration retention;
    private final CheckpointHook checkpointHook;
    private final @Nullable Thread shutdownHook;
    private volatile @Nullable Long cleanedNanos;

    Housekeeping(Engine engine, EngineBuilder builder) {
        this.engine = engine;
        this.clock = builder.clock();
        this.retention = builder.retention == null ? DEFAULT_RETENTION : builder.retention;
        this.checkpointHook = new CheckpointHook(Housekeeping.class.getClassLoader(), engine::loseAll);
        // the JVM shuts down: no new work begins here, and the application ends what it has begun
        this.shutdownHook =
                builder.stopsWaitingAtShutdown ? new Thread(engine.waiters::stop, "leasehold-shutdown") : null;
        if (shutdownHook != null) {
            Runtime.getRuntime().addShutdownHook(shutdownHook);
        }
        ProviderTraits traits = engine.traits();
        if (traits.capabilities().contains(Capability.FORGETS_KEYS)
                || traits.withdrawn().containsKey(Capability.FORGETS_KEYS)) { // perhaps not connected yet
            cleanLater();
        }
    }

    /**
     * Looks after an hour, or two, whether another client has deleted old keys within the last day. So short-lived clients never do it, one of many
     * does, and clients that start together do not look together.
     */
    private void cleanLater() {
        Duration pause = HOUR.plusSeconds((long) (HOUR.toSeconds() * engine.random.nextDouble()));
        engine.threads.requestAfter(pause, () -> clean(false));
    }

    /** Where the store tells no ages, the first pass only begins to observe the leases and sessions of dead clients. The second deletes them. */
    private void clean(boolean isSecondPass) {
        try {
            if (engine.traits().capabilities().contains(Capability.FORGETS_KEYS) && (isSecondPass || isDue())) {
                Forgotten forgotten = engine.provider.admin().orElseThrow().forget("", retention, DAY);
                if (forgotten.keys() > 0) {
                    LOG.info("forgot {} keys that nobody has used for {}", forgotten.keys(), Durations.text(retention));
                }
                if (!isSecondPass && !forgotten.retryAfter().isZero()) {
                    Duration pause = Timing.min(HOUR, forgotten.retryAfter().plusSeconds(1));
                    engine.threads.requestAfter(pause, () -> clean(true));
                    return;
                }
                cleanedNanos = clock.nanoTime();
            }
        } catch (LeaseException e) {
            LOG.info("keys that nobody uses could not be forgotten; trying again in an hour: {}", e.toString());
        } catch (InterruptedException e) {
            return; // the client is closed
        }
        cleanLater();
    }

    private boolean isDue() throws InterruptedException {
        Long cleaned = cleanedNanos;
        return (cleaned == null || clock.nanoTime() - cleaned >= DAY.toNanos())
                && engine.provider
                        .inspect(LeaseAdmin.CLEANUP, Engine.READ_TIMEOUT)
                        .map(cleanup -> CleanupProgress.isDue(cleanup, retention, engine.clock.wallTime()))
                        .orElse(true);
    }

    @Override
    public void close() {
        checkpointHook.forget();
        if (shutdownHook != null) {
            try {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            } catch (IllegalStateException e) {
                LOG.trace("the JVM is shutting down; its hooks stay", e);
            }
        }
    }

    /**
     * Runs a task when the process is restored from a checkpoint (rule 11.3), if the JDK or a library offers that. Found by reflection, so that nothing
     * depends on it.
     */
    static final class CheckpointHook {

        private volatile Runnable onRestore;

        /** The registry holds resources weakly; this keeps ours for as long as the client lives. */
        private final @Nullable Object resource;

        CheckpointHook(ClassLoader loader, Runnable onRestore) {
            this.onRestore = onRestore;
            Object registered = register(loader, "jdk.crac");
            this.resource = registered != null ? registered : register(loader, "org.crac");
        }

        /** Whether restores are told to this process at all. */
        boolean isRegistered() {
            return resource != null;
        }

        /** The client is closed; a later restore concerns it no more. */
        void forget() {
            onRestore = () -> {};
        }

        private @Nullable Object register(ClassLoader loader, String library) {
            try {
                Class<?> resourceType = Class.forName(library + ".Resource", true, loader);
                Class<?> contextType = Class.forName(library + ".Context", true, loader);
                Object proxy = Proxy.newProxyInstance(
                        loader, new Class<?>[] {resourceType}, (self, method, arguments) -> switch (method.getName()) {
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
}
