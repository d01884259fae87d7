package io.leasehold.spring.internal.reads;

import io.leasehold.Lease;
import io.leasehold.spring.internal.jdbc.FencedConnection;
import io.leasehold.spring.internal.scope.LeaseScope;
import jakarta.persistence.EntityManagerFactory;
import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hibernate.StaleStateException;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PreInsertEvent;
import org.hibernate.event.spi.PreInsertEventListener;
import org.hibernate.event.spi.PreUpdateEvent;
import org.hibernate.event.spi.PreUpdateEventListener;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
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
@SuppressWarnings("UndefinedEquals") // why: the identity of an array is the key
final class OldEntities implements PreInsertEventListener, PreUpdateEventListener {

    /** Stands for the rows of a snapshot. */
    private static final List<Object> ALL_ROWS = List.of();

    /** A batch can update any number of rows while its transaction keeps one snapshot. */
    private static final int MAX_OWN_UPDATES = 1_000;

    /** The mark of each lease that has met an entity or a snapshot. */
    private final Map<Lease, Mark> marks = Collections.synchronizedMap(new WeakHashMap<>());

    /** The oldest lease that each copy has met, of those that the thread had at its last new lease. */
    private final Map<Object[], OldRead> oldCopies = Collections.synchronizedMap(new WeakHashMap<>());

    /** The sessions whose transaction reads a snapshot from before a lease, so that even a new copy is old. */
    private final Map<Object, OldRead> oldSnapshots = Collections.synchronizedMap(new WeakHashMap<>());

    /** The copies that may not come from a read. The database may have rounded or completed their values. */
    private final Set<Object[]> written = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** Stands for one lease. It keeps no copy and no entity alive, because a lease can outlast any number of them. */
    private static final class Mark {
        private final Method method;

        /** What this lease has marked, by row. Only the read keeps its key alive, so an entry ends with its copy or snapshot. */
        private final Map<List<Object>, WeakReference<OldRead>> reads =
                Collections.synchronizedMap(new WeakHashMap<>());

        private Mark(Method method) {
            this.method = method;
        }

        private OldRead add(List<Object> row) {
            OldRead read = new OldRead(this, row, new ConcurrentHashMap<>());
            reads.put(row, new WeakReference<>(read));
            return read;
        }

        private void noteOwnUpdate(List<Object> row, Object[] before) {
            for (List<Object> key : List.of(row, ALL_ROWS)) {
                WeakReference<OldRead> found = reads.get(key);
                OldRead read = found == null ? null : found.get();
                if (read != null && read.beforeOwnUpdates().size() < MAX_OWN_UPDATES) {
                    // a clone, because the array may be a key of oldCopies, whose values must not lead back to a key
                    read.beforeOwnUpdates().putIfAbsent(row, before.clone());
                }
            }
        }
    }

    /**
     * A copy or a snapshot from before a lease.
     *
     * @param beforeOwnUpdates each of its rows that the holder has updated, as it was before. So its own write in another transaction counts as no change
     */
    private record OldRead(Mark mark, List<Object> row, Map<List<Object>, Object[]> beforeOwnUpdates) {}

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
            session.entries(entry -> true).forEach(entry -> late.written.add(entry.getLoadedState()));
            return late;
        });
        listener.mark(session, method);
    }

    private void mark(HibernateSession session, Method method) {
        List<EntityEntry> entries = session.entries(HibernateSession::mayBeOutdated);
        Supplier<Mark> own = () -> marks.computeIfAbsent(LeaseScope.current().orElseThrow(), lease -> new Mark(method));
        if (!entries.isEmpty()) {
            Mark mark = own.get();
            Set<Mark> living = marksOfThread();
            synchronized (oldCopies) {
                for (EntityEntry entry : entries) {
                    if (!isUnder(living, oldCopies.get(entry.getLoadedState()))) {
                        oldCopies.put(entry.getLoadedState(), mark.add(List.of(entry.getEntityName(), entry.getId())));
                    }
                }
            }
        }
        if (TransactionSynchronizationManager.isSynchronizationActive()
                && !oldSnapshots.containsKey(session.session())
                && session.connectionOfTransaction()
                        .filter(SnapshotWarning::isKnownToReadSnapshot)
                        // the gate refuses an old snapshot itself, and must be the one that refuses a late writer
                        .filter(connection -> !FencedConnection.isFencing(connection))
                        .isPresent()) {
            oldSnapshots.put(session.session(), own.get().add(ALL_ROWS));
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
        Set<Mark> living = marksOfThread();
        if (living.isEmpty()
                || event.getOldState() == null
                || event.getPersister().isVersioned()) {
            return false;
        }
        List<Object> row = List.of(event.getPersister().getEntityName(), event.getId());
        // not the event's session: its getter differs between the versions of Hibernate
        for (HibernateSession session : HibernateSession.Finder.ofThread()) {
            OldRead snapshot = oldSnapshots.get(session.session());
            OldRead read = isUnder(living, snapshot) ? snapshot : oldCopies.get(event.getOldState());
            if (read != null && isUnder(living, read) && session.manages(event.getEntity())) {
                RowComparison comparison = new RowComparison(session, event, written.contains(event.getOldState()));
                Object[] underLease = read.beforeOwnUpdates().get(row);
                Optional<String> changed = comparison
                        .changedInDatabase(/* withLock= */ read.row().equals(ALL_ROWS))
                        .flatMap(property ->
                                underLease == null ? Optional.of(property) : comparison.changedIn(underLease));
                if (changed.isPresent()) {
                    throw refusal(read.mark().method, event.getPersister().getEntityName() + "." + changed.get());
                }
                living.remove(read.mark()); // a session knows its own update, so this one needs no note there
            }
        }
        living.forEach(mark -> mark.noteOwnUpdate(row, event.getOldState()));
        return false;
    }

    private static boolean isUnder(Set<Mark> living, @Nullable OldRead read) {
        return read != null && living.contains(read.mark());
    }

    private Set<Mark> marksOfThread() {
        return LeaseScope.all()
                .map(marks::get)
                .filter(Objects::nonNull)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static StaleStateException refusal(Method method, String property) {
        return new StaleStateException(ClassUtils.getQualifiedMethodName(method) + " would overwrite " + property
                + ", which has changed since it was read before the lease. Retry the transaction, and load the entity"
                + " again in the retry. Or take the lease before the first read and outside any transaction."
                + " If your own SQL or a trigger has changed it,"
                + " refresh the entity (docs/how-to/lock-an-entity.md#take-the-lease-before-you-read)");
    }
}
