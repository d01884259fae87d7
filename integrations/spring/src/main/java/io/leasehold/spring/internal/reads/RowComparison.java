package io.leasehold.spring.internal.reads;

import io.leasehold.spring.Leased;
import jakarta.persistence.Tuple;
import java.lang.annotation.Annotation;
import java.math.BigDecimal;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hibernate.LockMode;
import org.hibernate.SessionFactory;
import org.hibernate.StatelessSession;
import org.hibernate.annotations.DynamicUpdate;
import org.hibernate.annotations.HQLSelect;
import org.hibernate.annotations.SQLSelect;
import org.hibernate.annotations.SQLUpdate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventSource;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PreUpdateEvent;
import org.hibernate.metamodel.mapping.EmbeddableMappingType;
import org.hibernate.metamodel.mapping.SelectableMapping;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.query.SelectionQuery;
import org.hibernate.type.BasicType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.ManyToOneType;
import org.hibernate.type.Type;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Compares the columns that one update is about to write with Hibernate's copy of them. It leaves out whatever could differ although nobody has changed it.
 *
 * <p>It selects plain values on the update's connection. So it loads no entity, runs no callback, and has the update's schema and tenant.
 */
@NullMarked
final class RowComparison {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    private final EventSource session;
    private final SessionFactoryImplementor factory;
    private final PreUpdateEvent update;
    private final EntityPersister entity;

    /** Whether the copy has exactly what a select gave. */
    private final boolean isExactCopy;

    private final List<Column> columns = new ArrayList<>();

    private record Column(String path, Type type, @Nullable Object known) {}

    RowComparison(HibernateSession session, PreUpdateEvent update, boolean wasWritten) {
        this.session = session.session();
        this.factory = session.factory();
        this.update = update;
        this.entity = update.getPersister();
        // the second-level cache keeps values as they were written
        this.isExactCopy = !wasWritten && !entity.canReadFromCache() && !mayChangeWhileLoading();
    }

    /** An application may decrypt a column in an interceptor, or in a listener beside Hibernate's own. */
    private boolean mayChangeWhileLoading() {
        return isAnnotated(SQLSelect.class)
                || isAnnotated(HQLSelect.class)
                || !session.getInterceptor().getClass().getName().startsWith("org.hibernate.")
                || OldEntities.registryOf(factory)
                                .getEventListenerGroup(EventType.PRE_LOAD)
                                .count()
                        > 1;
    }

    private boolean isAnnotated(Class<? extends Annotation> annotation) {
        return MergedAnnotations.from(entity.getMappedClass(), MergedAnnotations.SearchStrategy.SUPERCLASS)
                .isPresent(annotation);
    }

    /**
     * Names a property whose column differs from the copy. Empty in doubt.
     *
     * @param withLock whether a plain select would read an old snapshot
     */
    Optional<String> changedProperty(boolean withLock) {
        try {
            if (!isAnnotated(SQLUpdate.class)) { // nobody knows what such a statement writes
                addWrittenColumns();
            }
            return columns.isEmpty()
                    ? Optional.empty()
                    : session.doReturningWork(connection -> select(connection, withLock)).stream()
                            .flatMap(row -> IntStream.range(0, columns.size())
                                    .filter(i -> differs(columns.get(i), row.get(i)))
                                    .mapToObj(i -> columns.get(i).path()))
                            .findFirst();
        } catch (RuntimeException | LinkageError e) {
            if (hasSqlCause(e)) {
                throw e; // the database may have rolled the transaction back
            }
            LOG.warn("{} is updated without a comparison with its row", entity.getEntityName(), e);
            return Optional.empty();
        }
    }

    private static boolean hasSqlCause(@Nullable Throwable error) {
        return error != null && (error instanceof SQLException || hasSqlCause(error.getCause()));
    }

    private void addWrittenColumns() {
        boolean writesAll = !entity.getMappedClass().isAnnotationPresent(DynamicUpdate.class);
        Object[] copy = update.getOldState();
        for (int i = 0; i < copy.length; i++) {
            Type type = entity.getPropertyTypes()[i];
            if (entity.getPropertyUpdateability()[i]
                    && !LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(copy[i])
                    && (writesAll || !type.isSame(copy[i], update.getState()[i]))) {
                add(entity.getPropertyNames()[i], type, copy[i]);
            }
        }
    }

    private void add(String path, Type type, @Nullable Object known) {
        if (type instanceof ComponentType embeddable) {
            addParts(path, embeddable, known);
        } else if (type instanceof ManyToOneType reference && reference.isReferenceToPrimaryKey()) {
            EntityPersister other = reference.getAssociatedEntityPersister(factory);
            if (other.getIdentifierType() instanceof BasicType<?> idType) {
                Object id =
                        known == null ? null : factory.getPersistenceUnitUtil().getIdentifier(known);
                add(path + "." + other.getIdentifierPropertyName(), idType, id);
            }
        } else if (type instanceof BasicType && isComparable(type, known)) {
            columns.add(new Column(path, type, known));
        }
    }

    private void addParts(String path, ComponentType embeddable, @Nullable Object known) {
        EmbeddableMappingType mapping = embeddable.getMappingModelPart().getEmbeddableTypeDescriptor();
        if (mapping.getAggregateMapping() != null || mapping.isPolymorphic()) {
            return;
        }
        for (int i = 0; i < embeddable.getSubtypes().length; i++) {
            String name = embeddable.getPropertyNames()[i];
            if (!(mapping.findAttributeMapping(name) instanceof SelectableMapping column) || column.isUpdateable()) {
                add(
                        path + "." + name,
                        embeddable.getSubtypes()[i],
                        known == null ? null : embeddable.getPropertyValue(known, i));
            }
        }
    }

    private boolean isComparable(Type type, @Nullable Object known) {
        if (isExactCopy) {
            return !(known instanceof Blob || known instanceof Clob)
                    && type.isSame(known, type.deepCopy(known, factory));
        }
        return known instanceof Long
                || known instanceof Integer
                || known instanceof Short
                || known instanceof BigDecimal
                || known instanceof Boolean
                || known instanceof Enum;
    }

    /** Uses a session of its own, so that a query which Hibernate cannot make marks no transaction for a rollback. */
    private List<Tuple> select(Connection connection, boolean withLock) {
        String paths = columns.stream().map(column -> "e." + column.path()).collect(Collectors.joining(", "));
        try (StatelessSession reader = ((SessionFactory) factory)
                .withStatelessOptions()
                .connection(connection)
                .tenantIdentifier(session.getTenantIdentifierValue())
                .openStatelessSession()) {
            SelectionQuery<Tuple> query = reader.createSelectionQuery(
                            "select " + paths + " from " + entity.getEntityName() + " e where e = ?1", Tuple.class)
                    .setParameter(1, update.getEntity());
            if (withLock) {
                query.setHibernateLockMode(LockMode.PESSIMISTIC_WRITE);
            }
            return query.list();
        }
    }

    private boolean differs(Column column, @Nullable Object stored) {
        if (!isExactCopy && stored instanceof BigDecimal rounded && column.known() instanceof BigDecimal exact) {
            return rounded.subtract(exact).abs().compareTo(rounded.ulp()) >= 0;
        }
        return !column.type().isSame(stored, column.known());
    }
}
