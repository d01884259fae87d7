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
import java.util.function.Supplier;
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

    private record Column(String path, Type type, @Nullable Object value, boolean isReference) {}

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
    Optional<String> changedInDatabase(boolean withLock) {
        return unlessInDoubt(() -> {
            List<Column> columns = writtenColumnsOf(update.getOldState());
            List<Tuple> rows = select(columns, withLock);
            // Hibernate joins a reference whose target may be missing or hidden, and then finds no row
            if (rows.isEmpty() && columns.removeIf(Column::isReference)) {
                rows = select(columns, withLock);
            }
            return rows.stream()
                    .flatMap(row -> IntStream.range(0, columns.size())
                            .filter(i -> differs(columns.get(i), row.get(i)))
                            .mapToObj(i -> columns.get(i).path()))
                    .findFirst();
        });
    }

    /** Compares with a later copy of the same row, in place of the database. */
    Optional<String> changedIn(Object[] later) {
        return unlessInDoubt(() -> {
            List<Column> stored = writtenColumnsOf(later);
            return writtenColumnsOf(update.getOldState()).stream()
                    .filter(column -> stored.stream()
                            .anyMatch(other -> other.path().equals(column.path()) && differs(column, other.value())))
                    .map(Column::path)
                    .findFirst();
        });
    }

    private Optional<String> unlessInDoubt(Supplier<Optional<String>> comparison) {
        try {
            // nobody knows what a custom statement writes
            return isAnnotated(SQLUpdate.class) ? Optional.empty() : comparison.get();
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

    private List<Column> writtenColumnsOf(Object[] copy) {
        boolean writesAll = !entity.getMappedClass().isAnnotationPresent(DynamicUpdate.class);
        List<Column> columns = new ArrayList<>();
        for (int i = 0; i < copy.length; i++) {
            Type type = entity.getPropertyTypes()[i];
            Object known = update.getOldState()[i];
            if (entity.getPropertyUpdateability()[i]
                    && isLoaded(known)
                    && isLoaded(copy[i])
                    && (writesAll || !type.isSame(known, update.getState()[i]))) {
                add(columns, new Column(entity.getPropertyNames()[i], type, copy[i], false));
            }
        }
        return columns;
    }

    private static boolean isLoaded(@Nullable Object value) {
        return !LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(value);
    }

    private void add(List<Column> columns, Column property) {
        Object value = property.value();
        if (property.type() instanceof ComponentType embeddable) {
            addParts(columns, property, embeddable);
        } else if (property.type() instanceof ManyToOneType reference && reference.isReferenceToPrimaryKey()) {
            EntityPersister other = reference.getAssociatedEntityPersister(factory);
            if (other.getIdentifierType() instanceof BasicType<?> idType) {
                Object id =
                        value == null ? null : factory.getPersistenceUnitUtil().getIdentifier(value);
                add(columns, new Column(property.path() + "." + other.getIdentifierPropertyName(), idType, id, true));
            }
        } else if (property.type() instanceof BasicType && isComparable(property.type(), value)) {
            columns.add(property);
        }
    }

    private void addParts(List<Column> columns, Column whole, ComponentType embeddable) {
        EmbeddableMappingType mapping = embeddable.getMappingModelPart().getEmbeddableTypeDescriptor();
        if (mapping.getAggregateMapping() != null || mapping.isPolymorphic()) {
            return;
        }
        for (int i = 0; i < embeddable.getSubtypes().length; i++) {
            String name = embeddable.getPropertyNames()[i];
            if (!(mapping.findAttributeMapping(name) instanceof SelectableMapping column) || column.isUpdateable()) {
                Object part = whole.value() == null ? null : embeddable.getPropertyValue(whole.value(), i);
                add(columns, new Column(whole.path() + "." + name, embeddable.getSubtypes()[i], part, false));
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

    private List<Tuple> select(List<Column> columns, boolean withLock) {
        return columns.isEmpty()
                ? List.of()
                : session.doReturningWork(connection -> select(columns, withLock, connection));
    }

    /** Uses a session of its own, so that a query which Hibernate cannot make marks no transaction for a rollback. */
    private List<Tuple> select(List<Column> columns, boolean withLock, Connection connection) {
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
        if (!isExactCopy && stored instanceof BigDecimal rounded && column.value() instanceof BigDecimal exact) {
            return rounded.subtract(exact).abs().compareTo(rounded.ulp()) >= 0;
        }
        return !column.type().isSame(stored, column.value());
    }
}
