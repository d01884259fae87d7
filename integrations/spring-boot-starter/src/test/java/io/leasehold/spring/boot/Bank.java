package io.leasehold.spring.boot;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.spring.Leased;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** One instance of an application with a pool, JPA and an executor. Its leases are in its database. */
final class Bank implements AutoCloseable {

    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

    /** Runs once, between the check of the gate and the commit of this thread. */
    static final ThreadLocal<Runnable> BEFORE_COMMIT = new ThreadLocal<>();

    Bank(String url, boolean isFenced) {
        TestPropertyValues.of(
                        "spring.datasource.url=" + url,
                        "leasehold.fenced-transactions=" + isFenced,
                        "leasehold.gate-timeout=4s")
                .applyTo(context);
        context.registerBean(DataSource.class, () -> new PausingPool(url));
        context.register(Beans.class, Jobs.class, LeaseholdAutoConfiguration.class);
        context.refresh();
    }

    @Entity
    @Table(name = "account")
    public static class Account {
        @Id
        int id;

        int balance;
    }

    static class Jobs {
        @Leased(value = "#{#key}", waitFor = "1m", interrupt = false)
        void under(String key, Runnable work) {
            work.run();
        }
    }

    static class Beans {
        @Bean
        LocalContainerEntityManagerFactoryBean entities(DataSource database) {
            LocalContainerEntityManagerFactoryBean entities = new LocalContainerEntityManagerFactoryBean();
            entities.setDataSource(database);
            entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            entities.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
            return entities;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory entities) {
            return new JpaTransactionManager(entities);
        }

        @Bean
        ThreadPoolTaskExecutor executor() {
            ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
            executor.setCorePoolSize(4);
            return executor;
        }
    }

    static class PausingPool extends DelegatingDataSource implements AutoCloseable {
        PausingPool(String url) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(url);
            pool.setMinimumIdle(1);
            setTargetDataSource(pool);
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            return (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                        Runnable pause = BEFORE_COMMIT.get();
                        if (pause != null && method.getName().equals("commit")) {
                            BEFORE_COMMIT.remove();
                            pause.run();
                        }
                        try {
                            return method.invoke(connection, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        }

        @Override
        public void close() {
            ((HikariDataSource) getTargetDataSource()).close();
        }
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    void under(String key, Runnable work) {
        bean(Jobs.class).under(key, work);
    }

    void in(Propagation propagation, Runnable work) {
        TransactionTemplate transaction = new TransactionTemplate(bean(PlatformTransactionManager.class));
        transaction.setPropagationBehavior(propagation.value());
        transaction.executeWithoutResult(status -> work.run());
    }

    CompletableFuture<Void> onWorker(Runnable work) {
        return CompletableFuture.runAsync(work, bean(ThreadPoolTaskExecutor.class));
    }

    JdbcTemplate sql() {
        return new JdbcTemplate(bean(DataSource.class));
    }

    EntityManager entities() {
        return SharedEntityManagerCreator.createSharedEntityManager(bean(EntityManagerFactory.class));
    }

    int balance(int account) {
        return sql().queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, account);
    }

    @Override
    public void close() {
        context.close();
    }
}
