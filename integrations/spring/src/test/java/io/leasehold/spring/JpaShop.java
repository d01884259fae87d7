package io.leasehold.spring;

import jakarta.persistence.CascadeType;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.stat.Statistics;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A database in memory behind Hibernate, set up as by Spring Boot. {@link #elsewhere} writes as another instance would. */
final class JpaShop implements AutoCloseable {

    @Entity(name = "Bill")
    public static class Bill {
        @Id
        long id;

        long paid;
        String state;

        @Embedded
        Address address;

        @ManyToOne(fetch = FetchType.LAZY)
        Customer customer;

        @OneToMany(mappedBy = "bill", cascade = CascadeType.ALL, orphanRemoval = true)
        Set<Line> lines = new HashSet<>();

        @OneToOne(mappedBy = "bill", cascade = CascadeType.ALL, fetch = FetchType.LAZY)
        Receipt receipt;

        @ElementCollection
        Set<String> tags = new HashSet<>();

        @ElementCollection
        List<Address> stops = new ArrayList<>();
    }

    @Embeddable
    public static class Address {
        String town;
    }

    @Entity(name = "Line")
    public static class Line {
        @Id
        long id;

        long amount;

        @ElementCollection
        Set<String> notes = new HashSet<>();

        @ManyToOne(fetch = FetchType.LAZY)
        Bill bill;

        @Override
        public boolean equals(Object other) {
            return other instanceof Line line && line.id == id && line.amount == amount;
        }

        @Override
        public int hashCode() {
            return Objects.hash(id, amount);
        }
    }

    @Entity(name = "Receipt")
    public static class Receipt {
        @Id
        long id;

        @OneToOne(fetch = FetchType.LAZY)
        Bill bill;
    }

    /** Hibernate calls its getters. */
    @Entity(name = "Customer")
    public static class Customer {
        private long id;
        private long visits;
        boolean isBroken;
        int reads;
        boolean wasSetUnderLease;

        @Id
        public long getId() {
            return id;
        }

        public void setId(long id) {
            this.id = id;
        }

        public long getVisits() {
            reads++;
            if (isBroken) {
                throw new IllegalStateException("the getter fails");
            }
            return visits;
        }

        public void setVisits(long visits) {
            this.visits = visits;
            wasSetUnderLease = CurrentLease.find().isPresent();
        }
    }

    @Entity(name = "Invoice")
    public static class Invoice {
        @Id
        long id;

        long paid;

        @Version
        long version;
    }

    /** Has no table, and only carries the result of a native query. */
    @Entity(name = "Total")
    public static class Total {
        @Id
        long id;
    }

    final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    final JdbcTemplate elsewhere = new JdbcTemplate(new DriverManagerDataSource(url));
    final EntityManagerFactory factory;
    final EntityManager entities;
    final JpaTransactionManager transactions;

    JpaShop() {
        this(source -> source, Map.of());
    }

    JpaShop(UnaryOperator<DataSource> wrapping, Map<String, ?> properties) {
        LocalContainerEntityManagerFactoryBean bean = new LocalContainerEntityManagerFactoryBean();
        bean.setDataSource(wrapping.apply(new DriverManagerDataSource(url)));
        bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        bean.setManagedTypes(PersistenceManagedTypes.of(Stream.of(
                        Bill.class,
                        Address.class,
                        Line.class,
                        Receipt.class,
                        Customer.class,
                        Invoice.class,
                        Total.class)
                .map(Class::getName)
                .toArray(String[]::new)));
        bean.setJpaPropertyMap(Map.of(
                "hibernate.hbm2ddl.auto", "create",
                "hibernate.generate_statistics", "true",
                "jakarta.persistence.validation.mode", "none"));
        bean.setJpaPropertyMap(properties);
        bean.afterPropertiesSet();
        factory = bean.getObject();
        entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        transactions = new JpaTransactionManager(factory);
        elsewhere.execute("drop table Total");
    }

    /** Leaves the bills 1 and 2 of customer 1. The first has the lines 1 and 2. */
    void reset() {
        elsewhere.execute("""
                delete from Line; delete from Receipt; delete from Bill_tags; delete from Bill_stops;
                delete from Bill; delete from Customer; delete from Invoice;
                insert into Customer (id, visits) values (1, 0);
                insert into Invoice (id, paid, version) values (1, 0, 0);
                insert into Bill (id, paid, state, town, customer_id) values (1, 0, 'open', 'Ely', 1), (2, 0, 'open', 'Ely', 1);
                insert into Bill_stops (Bill_id, town) values (1, 'Ely');
                insert into Line (id, amount, bill_id) values (1, 0, 1), (2, 0, 1)
                """);
        statistics().clear();
    }

    Statistics statistics() {
        return factory.unwrap(SessionFactory.class).getStatistics();
    }

    Bill bill(long id) {
        return entities.find(Bill.class, id);
    }

    long number(String query) {
        return elsewhere.queryForObject(query, Long.class);
    }

    /** Who keeps a persistence context around a leased call. */
    enum Caller {
        OPEN_IN_VIEW,
        TRANSACTION
    }

    void as(Caller caller, Runnable work) {
        if (caller == Caller.TRANSACTION) {
            new TransactionTemplate(transactions).executeWithoutResult(status -> work.run());
            return;
        }
        try (EntityManager ofRequest = factory.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
            work.run();
        } finally {
            TransactionSynchronizationManager.unbindResource(factory);
        }
    }

    @Override
    public void close() {
        factory.close();
        elsewhere.execute("shutdown");
    }
}
