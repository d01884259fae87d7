package io.leasehold.spring;

import jakarta.persistence.Column;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.Version;
import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.DynamicUpdate;
import org.hibernate.annotations.Formula;
import org.hibernate.annotations.NotFound;
import org.hibernate.annotations.NotFoundAction;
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
    }

    @Embeddable
    public static class Address {
        String town;
    }

    /** Hibernate calls its getters. */
    @Entity(name = "Customer")
    @DynamicUpdate
    public static class Customer {
        private long id;
        private long visits;
        private Long points;

        @Id
        public long getId() {
            return id;
        }

        public void setId(long id) {
            this.id = id;
        }

        public long getVisits() {
            return visits;
        }

        public void setVisits(long visits) {
            this.visits = visits;
        }

        public Long getPoints() {
            return points;
        }

        public void setPoints(Long points) {
            this.points = points;
        }
    }

    /** The database rounds its values. */
    @Entity(name = "Price")
    public static class Price {
        @Id
        long id;

        long sales;

        @Column(precision = 10, scale = 2)
        BigDecimal amount;

        LocalDateTime changed;

        @Embedded
        Lottery lottery;

        @ManyToOne
        @NotFound(action = NotFoundAction.IGNORE)
        Customer buyer;
    }

    @Embeddable
    public static class Lottery {
        String prize;

        @Formula("rand()")
        double ticket;
    }

    @Entity(name = "Invoice")
    public static class Invoice {
        @Id
        long id;

        long paid;

        @Version
        long version;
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
        bean.setManagedTypes(PersistenceManagedTypes.of(
                Stream.of(Bill.class, Address.class, Customer.class, Invoice.class, Price.class, Lottery.class)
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
    }

    /** Leaves the bills 1 and 2 of customer 1. */
    void reset() {
        elsewhere.execute("""
                delete from Bill; delete from Customer; delete from Invoice; delete from Price;
                insert into Customer (id, visits) values (1, 0);
                insert into Invoice (id, paid, version) values (1, 0, 0);
                insert into Bill (id, paid, state, town, customer_id) values (1, 0, 'open', 'Ely', 1), (2, 0, 'open', 'Ely', 1)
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
