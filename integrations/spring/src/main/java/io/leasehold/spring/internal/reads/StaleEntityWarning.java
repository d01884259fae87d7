package io.leasehold.spring.internal.reads;

import io.leasehold.spring.Leased;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns once for each method that changes an entity without {@code @Version} which Hibernate held before the lease. That needs no second caller, so a
 * developer sees it before an update is lost. It sends no SQL and never throws. Thread-safe.
 */
public final class StaleEntityWarning {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    /** Of each persistence context. A batch may hold a great many, and make a call for each. */
    private static final int MAX_ENTITIES = 256;

    private final Set<Method> warned = ConcurrentHashMap.newKeySet();

    private record Watched(String entity, BooleanSupplier hasChanged) {}

    /** Call this when the method has got its lease, and run the result when the method has returned. */
    public Runnable watch(Method method) {
        List<Watched> held = new ArrayList<>();
        if (!warned.contains(method)) {
            quietly(() -> collect(held));
        }
        return () -> quietly(() -> warnOfChanges(method, held));
    }

    private static void collect(List<Watched> held) {
        for (HibernateSession session : HibernateSession.Finder.ofThread()) {
            for (HibernateSession.Entity entity : session.unversionedEntities(MAX_ENTITIES)) {
                held.add(new Watched(entity.name(), entity.watch()));
            }
        }
    }

    private void warnOfChanges(Method method, List<Watched> held) {
        List<String> changed = held.stream()
                .filter(watched -> watched.hasChanged().getAsBoolean())
                .map(Watched::entity)
                .distinct()
                .toList();
        if (!changed.isEmpty() && warned.add(method)) {
            LOG.warn(
                    "{} has changed {}, which Hibernate had read before the lease, so it can overwrite the last holder's update."
                            + " Take the lease before the first read and outside any transaction, with spring.jpa.open-in-view=false."
                            + " Or add @Version. If nothing changes the entity before the lease, flush() and refresh(entity, PESSIMISTIC_WRITE) in the method also help"
                            + " (docs/how-to/lock-an-entity.md#if-you-cannot-take-the-lease-first)",
                    ClassUtils.getQualifiedMethodName(method),
                    String.join(", ", changed));
        }
    }

    private static void quietly(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | LinkageError e) { // such as from a getter of the application
            LOG.debug("the persistence context cannot be inspected", e);
        }
    }
}
