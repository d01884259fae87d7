package io.leasehold.spring.internal.reads;

import io.leasehold.spring.internal.scope.LeaseScope;
import jakarta.persistence.EntityManagerFactory;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import org.hibernate.StaleStateException;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PreInsertEvent;
import org.hibernate.event.spi.PreInsertEventListener;
import org.hibernate.event.spi.PreUpdateEvent;
import org.hibernate.event.spi.PreUpdateEventListener;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Listens to one of Hibernate's factories. It fails an update under a lease as {@code @Version} would, if the session had the entity before that lease
 * and the row has changed since. It changes no entity and no session. Thread-safe.
 *
 * <p>It knows an entity by Hibernate's copy of its row. That array is equal only to itself, and a write or a refresh replaces it.
 */
@NullMarked
final class OldEntities implements PreInsertEventListener, PreUpdateEventListener {

    /** The first leased method that each copy has met. */
    private final Map<Object[], Method> oldCopies = Collections.synchronizedMap(new WeakHashMap<>());

    /** The sessions whose transaction reads a snapshot from before a lease, so that even a new copy is old. */
    private final Map<Object, Method> oldSnapshots = Collections.synchronizedMap(new WeakHashMap<>());

    /** The copies that may not come from a read. The database may have rounded or completed their values. */
    private final Set<Object[]> written = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private OldEntities() {}

    static void watchFactoriesOf(ListableBeanFactory beans) {
        for (EntityManagerFactory bean : BeanFactoryUtils.beansOfTypeIncludingAncestors(
                        beans, EntityManagerFactory.class, false, false)
                .values()) {
            Object factory =
                    bean instanceof EntityManagerFactoryInfo info ? info.getNativeEntityManagerFactory() : bean;
            if (factory instanceof SessionFactoryImplementor hibernate) {
                OldEntities unused = watch(hibernate);
            }
        }
    }

    /** Two applications can share a factory, which refuses a second listener of the same class. */
    private static synchronized OldEntities watch(SessionFactoryImplementor factory) {
        return listenerOf(factory).orElseGet(() -> {
            OldEntities listener = new OldEntities();
            registryOf(factory).appendListeners(EventType.PRE_INSERT, listener);
            registryOf(factory).appendListeners(EventType.PRE_UPDATE, listener);
            return listener;
        });
    }

    private static Optional<OldEntities> listenerOf(SessionFactoryImplementor factory) {
        List<PreUpdateEventListener> all = new ArrayList<>();
        registryOf(factory)
                .getEventListenerGroup(EventType.PRE_UPDATE)
                .fireEventOnEachListener(all, (listener, found) -> found.add(listener));
        return all.stream()
                .filter(OldEntities.class::isInstance)
                .map(OldEntities.class::cast)
                .findFirst();
    }

    static EventListenerRegistry registryOf(SessionFactoryImplementor factory) {
        return factory.getEventEngine().getListenerRegistry();
    }

    static void markAllOf(HibernateSession session, Method method) {
        OldEntities listener = listenerOf(session.factory()).orElseGet(() -> {
            // the factory is no bean, or the application is still starting. So its writes until now are unknown
            OldEntities late = watch(session.factory());
            late.written.addAll(session.copies(entry -> true));
            return late;
        });
        listener.mark(session, method);
    }

    private void mark(HibernateSession session, Method method) {
        List<Object[]> copies = session.copies(HibernateSession::mayBeOutdated);
        synchronized (oldCopies) {
            copies.forEach(copy -> oldCopies.putIfAbsent(copy, method));
        }
        if (TransactionSynchronizationManager.isSynchronizationActive()
                && !oldSnapshots.containsKey(session.session())
                && session.connectionOfTransaction()
                        .filter(SnapshotWarning::isKnownToReadSnapshot)
                        .isPresent()) {
            oldSnapshots.put(session.session(), method);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    oldSnapshots.remove(session.session());
                }
            });
        }
    }

    @Override
    public boolean onPreInsert(PreInsertEvent event) {
        written.add(event.getState());
        return false;
    }

    @Override
    public boolean onPreUpdate(PreUpdateEvent event) {
        written.add(event.getState());
        if (LeaseScope.hasAny()
                && event.getOldState() != null
                && !event.getPersister().isVersioned()) {
            // not the event's session: its getter differs between the versions of Hibernate
            for (HibernateSession session : HibernateSession.Finder.ofThread()) {
                if (session.manages(event.getEntity())) {
                    requireUnchangedIfOld(session, event);
                }
            }
        }
        return false;
    }

    private void requireUnchangedIfOld(HibernateSession session, PreUpdateEvent update) {
        Method ofSnapshot = oldSnapshots.get(session.session());
        Method method = ofSnapshot != null ? ofSnapshot : oldCopies.get(update.getOldState());
        if (method == null) {
            return;
        }
        Optional<String> changed = new RowComparison(session, update, written.contains(update.getOldState()))
                .changedProperty(/* withLock= */ ofSnapshot != null);
        if (changed.isPresent()) {
            throw new StaleStateException(ClassUtils.getQualifiedMethodName(method) + " would overwrite "
                    + update.getPersister().getEntityName() + "." + changed.get()
                    + ", which has changed since it was read before the lease. Retry the transaction, or take the lease"
                    + " before the first read and outside any transaction"
                    + " (docs/how-to/lock-an-entity.md#take-the-lease-before-you-read)");
        }
    }
}
