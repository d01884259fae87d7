package io.leasehold.spring.internal.reads;

import java.sql.Connection;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.StatelessSession;
import org.hibernate.Version;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.bytecode.enhance.spi.interceptor.LazyAttributeLoadingInterceptor;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityHolder;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.PersistentAttributeInterceptable;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.internal.EvictVisitor;
import org.hibernate.event.spi.EventSource;
import org.hibernate.exception.DataException;
import org.hibernate.exception.GenericJDBCException;
import org.hibernate.exception.SQLGrammarException;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.hibernate.resource.jdbc.spi.PhysicalJdbcTransaction;
import org.hibernate.type.CollectionType;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * A session that Spring has bound to the calling thread. All access to Hibernate is in this file, and most of it uses Hibernate's SPI.
 *
 * <p>Only {@link Finder} can be loaded without Hibernate, so other classes use no lambda or method reference that names this one.
 */
record HibernateSession(EventSource session) {

    /** Finds the sessions of the calling thread. */
    static final class Finder {

        /** Hibernate says "[WORKING]" if its jar has no manifest, as in a native image. */
        private static final Pattern KNOWN_VERSIONS = Pattern.compile("(6\\.6|7)\\..*|\\[WORKING]");

        private static final boolean IS_USABLE = has("org.hibernate.Version")
                && has("org.springframework.orm.jpa.EntityManagerHolder")
                && isKnown(Version.getVersionString());

        private Finder() {}

        static boolean isKnown(String version) {
            return KNOWN_VERSIONS.matcher(version).matches();
        }

        private static boolean has(String type) {
            return ClassUtils.isPresent(type, Finder.class.getClassLoader());
        }

        /** Empty without Hibernate, and with a version that this class does not know. */
        static List<HibernateSession> ofThread() {
            return IS_USABLE ? boundToThread() : List.of();
        }
    }

    private static List<HibernateSession> boundToThread() {
        List<HibernateSession> sessions = new ArrayList<>();
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof EntityManagerHolder holder
                    && holder.getEntityManager().isOpen()
                    && holder.getEntityManager().getDelegate() instanceof EventSource session) {
                sessions.add(new HibernateSession(session));
            }
        }
        return sessions;
    }

    private PersistenceContext context() {
        return session.getPersistenceContextInternal();
    }

    boolean hasEntities() {
        return context().getNumberOfManagedEntities() > 0;
    }

    /** Empty if the session is in no transaction, or has not taken a connection for it yet. */
    Optional<Connection> connectionOfTransaction() {
        LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
        return session.isTransactionInProgress() && connection.isPhysicallyConnected()
                ? Optional.of(connection.getPhysicalConnection())
                : Optional.empty();
    }

    /** Looks at up to {@code limit} entities, and returns those that have no {@code @Version} and may be out of date. Loads nothing. */
    List<Entity> unversionedEntities(int limit) {
        Map<EntityKey, EntityHolder> holders = context().getEntityHoldersByKey();
        return Objects.requireNonNullElse(holders, Map.<EntityKey, EntityHolder>of()).values().stream()
                .limit(limit)
                .map(EntityHolder::getEntity)
                .filter(entity -> entity != null && mayBeStale(entity))
                .map(entity -> new Entity(context(), entity))
                .filter(entity -> !entity.persister.isVersioned() && !entity.entry.isReadOnly())
                .toList();
    }

    /** Reads those of the first {@code limit} entities again that may be out of date, and have no unsaved change. Throws if a query fails. */
    void reloadUnchanged(int limit) {
        List<Entity> unchanged = unchangedEntities(limit);
        if (unchanged.isEmpty()) {
            return;
        }
        inTransaction(() -> {
            Map<String, Boolean> isReadable = new HashMap<>();
            List<Entity> entities = new ArrayList<>(unchanged);
            entities.removeIf(entity -> !isReadable.computeIfAbsent(entity.name(), type -> canRead(entity)));
            // owners last, the outermost at the end, because a set hashes its elements when it is loaded
            Collections.reverse(entities);
            entities.sort(
                    Comparator.comparing(entity -> !entity.loadedCollections().isEmpty()));
            entities.forEach(this::reload);
            if (entities.removeIf(entity -> !context().isEntryFor(entity.instance))) {
                // an owner that came before its deleted child has found that child in the session
                entities.forEach(entity -> reload(new Entity(context(), entity.instance)));
            }
        });
    }

    private List<Entity> unchangedEntities(int limit) {
        Set<Object> changedOwners = ownersOfChangedCollections();
        return Arrays.stream(context().reentrantSafeEntityEntries())
                .limit(limit)
                .map(Map.Entry::getKey)
                .filter(entity -> mayBeStale(entity) && !changedOwners.contains(entity))
                .map(entity -> new Entity(context(), entity))
                .filter(entity -> entity.persister.isMutable() && !entity.hasUnsavedChange())
                .toList();
    }

    /** Nobody else can change a row that this transaction has inserted, written or locked. */
    private boolean mayBeStale(Object entity) {
        EntityEntry entry = context().getEntry(entity);
        return entry != null
                && (entry.getStatus() == Status.MANAGED || entry.getStatus() == Status.READ_ONLY)
                && entry.isExistsInDatabase()
                && !entry.getLockMode().greaterThan(LockMode.READ)
                && Hibernate.isInitialized(entity);
    }

    private Set<Object> ownersOfChangedCollections() {
        Set<Object> owners = Collections.newSetFromMap(new IdentityHashMap<>());
        context()
                .forEachCollectionEntry(
                        (collection, entry) -> {
                            if (collection.isDirty() || hasChangedElement(collection, entry.getLoadedPersister())) {
                                owners.add(collection.getOwner());
                            }
                        },
                        false);
        return owners;
    }

    private static boolean hasChangedElement(
            PersistentCollection<?> collection, @Nullable CollectionPersister persister) {
        return collection.wasInitialized()
                && persister != null
                && persister.isMutable()
                && !persister.isInverse()
                && !collection.equalsSnapshot(persister);
    }

    /**
     * Reads the entity's row into the same object, which stays managed. If the row is gone, the session drops the entity.
     *
     * <p>{@code Session.refresh} would do harm here. It loads each lazy collection that has a cascade, however large, and overwrites the changes of
     * the entities in it. It also marks the transaction for a rollback if the row is gone.
     */
    private void reload(Entity stale) {
        Object entity = stale.instance;
        EntityKey key = stale.entry.getEntityKey();
        boolean isReadOnly = stale.entry.isReadOnly();
        Object proxy = context().getProxy(key);
        List<Integer> loadedCollections = stale.loadedCollections();
        new EvictVisitor(session, entity).process(entity, stale.persister);
        context().removeEntityHolder(key);
        context().removeEntry(entity);
        if (entity instanceof PersistentAttributeInterceptable enhanced
                && enhanced.$$_hibernate_getInterceptor() instanceof LazyAttributeLoadingInterceptor lazyFields) {
            lazyFields.clearInitializedLazyFields();
        }
        session.getFactory().getCache().evictEntityData(stale.name(), key.getIdentifier());
        if (stale.persister.load(key.getIdentifier(), entity, LockMode.NONE, session) != null) {
            context().setReadOnly(entity, isReadOnly);
            if (proxy != null) { // the application may compare it by identity
                context().addProxy(key, proxy);
            }
            // the application may use them after the session has ended
            loadedCollections.forEach(property -> Hibernate.initialize(stale.persister.getValue(entity, property)));
        }
    }

    /**
     * Tries a query for the entity, because a reload that fails cannot be undone. The entity may only carry the result of a native query, or its table
     * may need a setting that the application makes in its own transactions.
     */
    private boolean canRead(Entity entity) {
        return session.doReturningWork(connection -> {
            boolean abortsOnError = session.getJdbcServices().getDialect() instanceof PostgreSQLDialect;
            Savepoint before =
                    abortsOnError && !isJta() && !connection.getAutoCommit() ? connection.setSavepoint() : null;
            boolean canRead = true;
            // in a session of its own, because a failure would mark this one for a rollback
            try (StatelessSession trial = session.getSessionFactory().openStatelessSession(connection)) {
                Object[] unused = entity.persister.getDatabaseSnapshot(
                        entity.entry.getId(), (SharedSessionContractImplementor) trial);
            } catch (SQLGrammarException | DataException | GenericJDBCException e) {
                canRead = false;
            }
            if (before != null && canRead) {
                connection.releaseSavepoint(before);
            } else if (before != null) {
                connection.rollback(before);
            }
            return canRead;
        });
    }

    /** Begins a transaction of JDBC if the thread has none, because PostgreSQL reads large objects only in one. Hibernate's own would flush. */
    private void inTransaction(Runnable reads) {
        if (session.isTransactionInProgress()
                || TransactionSynchronizationManager.isActualTransactionActive()
                || isJta()) {
            reads.run();
            return;
        }
        session.doWork(connection -> {
            if (!connection.getAutoCommit()) { // the permission's read has begun a transaction, whose snapshot is old
                connection.commit();
            }
        });
        PhysicalJdbcTransaction transaction =
                session.getJdbcCoordinator().getLogicalConnection().getPhysicalJdbcTransaction();
        transaction.begin();
        try {
            reads.run();
        } finally {
            transaction.rollback(); // nothing was written
        }
    }

    private boolean isJta() {
        return session.getTransactionCoordinator()
                .getTransactionCoordinatorBuilder()
                .isJta();
    }

    /** An entity that the session manages. */
    static final class Entity {
        private final PersistenceContext context;
        private final Object instance;
        private final EntityEntry entry;
        private final EntityPersister persister;

        private Entity(PersistenceContext context, Object instance) {
            this.context = context;
            this.instance = instance;
            this.entry = context.getEntry(instance);
            this.persister = entry.getPersister();
        }

        String name() {
            return persister.getEntityName();
        }

        private List<Integer> loadedCollections() {
            return IntStream.range(0, persister.getPropertyTypes().length)
                    .filter(i ->
                            valueOf(i) instanceof PersistentCollection<?> collection && collection.wasInitialized())
                    .boxed()
                    .toList();
        }

        private boolean hasUnsavedChange() {
            Object[] saved = entry.getLoadedState(); // null if the entity is read-only
            return saved != null
                    && IntStream.range(0, saved.length)
                            .anyMatch(i -> persister.getPropertyCheckability()[i] && hasUnsaved(i, saved[i]));
        }

        /** A lazy field that was set before it was loaded has no saved value. */
        private boolean hasUnsaved(int property, @Nullable Object saved) {
            Object now = valueOf(property);
            return isUnloaded(saved) ? !isUnloaded(now) : differs(property, saved, now);
        }

        /** Notes the present values, except collections. The result tells whether one has changed since, unless the entity was read again. */
        BooleanSupplier watch() {
            Object[] saved = entry.getLoadedState();
            int[] columns = IntStream.range(0, saved.length)
                    .filter(i -> persister.getPropertyUpdateability()[i]
                            && !(persister.getPropertyTypes()[i] instanceof CollectionType))
                    .toArray();
            @Nullable Object[] before = new Object[saved.length];
            for (int i : columns) {
                Object value = valueOf(i);
                // Hibernate's own copy also shows a change inside the value, as in an embeddable
                before[i] = differs(i, saved[i], value) ? value : saved[i];
            }
            return () -> hasSameEntry() && Arrays.stream(columns).anyMatch(i -> differs(i, before[i], valueOf(i)));
        }

        @SuppressWarnings("ReferenceEquality") // why: a refresh replaces the entry, and an eviction removes it
        private boolean hasSameEntry() {
            return context.getEntry(instance) == entry;
        }

        private @Nullable Object valueOf(int property) {
            return Hibernate.isPropertyInitialized(instance, persister.getPropertyNames()[property])
                    ? persister.getValue(instance, property)
                    : LazyPropertyInitializer.UNFETCHED_PROPERTY;
        }

        /** Compares associated entities by identity, because a proxy would load itself for {@code equals}. */
        private boolean differs(int property, @Nullable Object before, @Nullable Object now) {
            return !isUnloaded(before)
                    && !isUnloaded(now)
                    && !persister.getPropertyTypes()[property].isSame(before, now);
        }

        private static boolean isUnloaded(@Nullable Object value) {
            return LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(value);
        }
    }
}
