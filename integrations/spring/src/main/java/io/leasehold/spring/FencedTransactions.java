package io.leasehold.spring;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.internal.Internal;
import io.leasehold.spring.internal.base.BeanProxies;
import io.leasehold.spring.internal.jdbc.ConnectionFence;
import io.leasehold.spring.internal.jdbc.FencedConnection;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Refuses the writes of a holder that is late. Each JDBC or JPA write under a {@link Leased} method passes the gate of its own database
 * ({@link JdbcFencingGate}), for each lease of its thread. If a newer holder has been there, the write or its commit throws {@link StaleTokenException}.
 * The application's code does not change. Reads are not refused, and {@link Unfenced} leaves writes out.
 *
 * <p>The gate is locked only during a commit. So workers of one lease write in parallel, and a holder that is paused does not keep its successor out.
 * Each database gets the gate's table at its first use, if the user may create it ({@link JdbcFencingGate#DDL}).
 *
 * <p>Declare it as a bean, with a static method. It adds itself to all data sources and transaction managers. Of a data source that is no bean, it
 * fences only the transactions that begin under the lease.
 *
 * <pre>{@code
 * @Bean
 * static FencedTransactions fencedTransactions() {
 *     return new FencedTransactions(key -> {});
 * }
 * }</pre>
 * @hidden
 */
@Internal
public final class FencedTransactions extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements TransactionExecutionListener {

    private static final long serialVersionUID = 1L;

    private static final Logger LOG = LoggerFactory.getLogger(FencedTransactions.class);

    private final transient Consumer<String> onRefusal;
    private transient volatile Duration timeout = Duration.ofSeconds(10);

    /**
     * Checks no transaction until Spring has made a transaction manager.
     *
     * @param onRefusal gets the key of each transaction that came too late, on the thread that runs it
     */
    public FencedTransactions(Consumer<String> onRefusal) {
        this.onRefusal = onRefusal;
        setOrder(Ordered.LOWEST_PRECEDENCE - 1); // schedulers look for the bean that is intercepted
        setBeforeExistingAdvisors(true); // that is, before the transaction begins
        setProxyTargetClass(true);
        this.advisor = new DefaultPointcutAdvisor(
                new ComposablePointcut(new AnnotationMatchingPointcut(Unfenced.class, true))
                        .union(new AnnotationMatchingPointcut(null, Unfenced.class, true)),
                (MethodInterceptor) FencedTransactions::withoutGate);
    }

    /**
     * Sets how long a holder waits at a gate for a transaction of another one; 10 seconds if not set. Then its statement fails with
     * {@link io.leasehold.LeaseUnavailableException}.
     *
     * @param timeout at least two seconds
     */
    public void setTimeout(Duration timeout) {
        if (timeout.compareTo(Duration.ofSeconds(2)) < 0) {
            throw new IllegalArgumentException(
                    "the gate's timeout is " + Durations.text(timeout) + "; the minimum is 2 s");
        }
        this.timeout = timeout;
    }

    private static @Nullable Object withoutGate(MethodInvocation call) throws Throwable {
        Runnable fenceAgain = LeaseScope.unfence();
        try {
            return call.proceed();
        } finally {
            fenceAgain.run();
        }
    }

    /** Spring Boot has added this already to the transaction managers that it makes itself. */
    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        if (bean instanceof ConfigurableTransactionManager manager
                && !manager.getTransactionExecutionListeners().contains(this)) {
            manager.addListener(this);
        }
        return bean;
    }

    /** A transaction-aware proxy gives connections on which somebody else commits, so the data source behind it has to do the work. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        Object advised = super.postProcessAfterInitialization(bean, beanName);
        if (!(advised instanceof DataSource source) || advised instanceof TransactionAwareDataSourceProxy) {
            return advised;
        }
        return BeanProxies.intercept(source, DataSource.class, "getConnection", call -> {
            Object result = call.proceed();
            return result instanceof Connection connection
                    ? FencedConnection.of(
                            connection, new ConnectionFence(connection, Optional.of(source), timeout, onRefusal))
                    : result;
        });
    }

    /** Lets Spring's AOT engine generate the proxies of data sources. */
    @Override
    public Class<?> determineBeanType(Class<?> beanClass, String beanName) {
        Class<?> advised = super.determineBeanType(beanClass, beanName);
        return DataSource.class.isAssignableFrom(advised)
                        && !TransactionAwareDataSourceProxy.class.isAssignableFrom(advised)
                ? BeanProxies.proxyClass(advised)
                : advised;
    }

    /** An exception here would leave the connection bound to the thread. So the commit throws it. */
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        List<Fence> fences = LeaseScope.fences();
        if (failure == null && !fences.isEmpty() && !transaction.isReadOnly() && transaction.isNewTransaction()) {
            connection(transaction)
                    .ifPresentOrElse(
                            connection -> begin(connection, fences, transaction),
                            () -> LOG.debug("{} has no connection to a database", transaction));
        }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {}

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {}

    private static Optional<Connection> connection(TransactionExecution transaction) {
        return transaction instanceof DefaultTransactionStatus status
                        && status.hasTransaction()
                        && status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
                        && jdbc.hasConnectionHolder()
                ? Optional.of(jdbc.getConnectionHolder().getConnection())
                : Optional.empty();
    }

    private void begin(Connection connection, List<Fence> fences, TransactionExecution transaction) {
        Optional<ConnectionFence> ofProxy = FencedConnection.fenceOf(connection);
        ConnectionFence fence =
                ofProxy.orElseGet(() -> new ConnectionFence(connection, Optional.empty(), timeout, onRefusal));
        fence.begin(fences);
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    fence.requireNotRefused(); // from the connection, JPA would wrap it
                    if (ofProxy.isEmpty()) {
                        confirm(fence);
                    }
                }
            });
        } else if (ofProxy.isEmpty()) {
            try {
                confirm(fence); // there is no later chance
            } catch (RuntimeException e) {
                LOG.error("a transaction is rolled back", e);
                transaction.setRollbackOnly();
            }
        }
    }

    private static void confirm(ConnectionFence fence) {
        try {
            fence.confirm();
        } catch (SQLException e) {
            throw ConnectionFence.failed(e);
        }
    }
}
