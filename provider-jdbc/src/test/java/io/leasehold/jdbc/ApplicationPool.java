package io.leasehold.jdbc;

import com.mchange.v2.c3p0.ComboPooledDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.exceptionsorter.MySQLExceptionSorter;
import io.agroal.api.exceptionsorter.PostgreSQLExceptionSorter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;

/** A pool that has its default settings, except for its size. */
record ApplicationPool(DataSource source, Runnable closing) implements AutoCloseable {

    static final int SIZE = 4;

    /** How a proxy around a pool's connection answers {@code unwrap}. */
    enum Unwrapping {
        /** Returns itself if it has the type, and else passes the question on, as Spring's proxies do. Like them, it knows only of its own close. */
        ITSELF,
        /** Returns the pool's wrapper for a {@link Connection}, and knows no other type. */
        ONE_LAYER,
        FAILS,
        IS_UNSUPPORTED
    }

    static ApplicationPool open(String product, String url) throws SQLException {
        switch (product) {
            case "agroal", "agroal-of-quarkus" -> {
                var settings = new AgroalDataSourceConfigurationSupplier();
                var ofPool = settings.connectionPoolConfiguration().maxSize(SIZE);
                ofPool.connectionFactoryConfiguration().jdbcUrl(url);
                if (product.equals("agroal-of-quarkus")) {
                    ofPool.exceptionSorter(
                            url.contains("postgresql") ? new PostgreSQLExceptionSorter() : new MySQLExceptionSorter());
                }
                AgroalDataSource pool = AgroalDataSource.from(settings);
                return new ApplicationPool(pool, pool::close);
            }
            case "hikari" -> {
                HikariDataSource pool = new HikariDataSource();
                pool.setJdbcUrl(url);
                pool.setMaximumPoolSize(SIZE);
                return new ApplicationPool(pool, pool::close);
            }
            case "dbcp" -> {
                BasicDataSource pool = new BasicDataSource();
                pool.setUrl(url);
                pool.setMaxTotal(SIZE);
                return new ApplicationPool(pool, () -> {
                    try {
                        pool.close();
                    } catch (SQLException e) {
                        throw new IllegalStateException(e);
                    }
                });
            }
            case "tomcat" -> {
                var pool = new org.apache.tomcat.jdbc.pool.DataSource();
                pool.setUrl(url);
                pool.setDriverClassName(DriverManager.getDriver(url).getClass().getName());
                pool.setMaxActive(SIZE);
                return new ApplicationPool(pool, pool::close);
            }
            case "c3p0" -> {
                ComboPooledDataSource pool = new ComboPooledDataSource();
                pool.setJdbcUrl(url);
                pool.setMaxPoolSize(SIZE);
                return new ApplicationPool(pool, pool::close);
            }
            default -> throw new IllegalArgumentException(product);
        }
    }

    /** Puts a proxy around each connection, as libraries for tracing and transactions do. */
    ApplicationPool behindProxy(Unwrapping unwrapping, Runnable onAbort) {
        return new ApplicationPool(
                proxy(
                        DataSource.class,
                        (self, getConnection, none) -> wrap(source.getConnection(), unwrapping, onAbort)),
                closing);
    }

    private static Connection wrap(Connection pooled, Unwrapping unwrapping, Runnable onAbort) {
        AtomicBoolean isClosed = new AtomicBoolean();
        return proxy(Connection.class, (self, method, arguments) -> {
            if (method.getName().equals("abort")) {
                onAbort.run();
            } else if (method.getName().equals("close")) {
                isClosed.set(true);
            } else if (method.getName().equals("isClosed") && unwrapping == Unwrapping.ITSELF) {
                return isClosed.get();
            } else if (method.getName().equals("isWrapperFor") && unwrapping != Unwrapping.ITSELF) {
                return false;
            } else if (method.getName().equals("unwrap")) {
                Class<?> type = (Class<?>) arguments[0];
                if (unwrapping == Unwrapping.ITSELF) {
                    return type.isInstance(self) ? self : pooled.unwrap(type);
                } else if (unwrapping == Unwrapping.ONE_LAYER && type.isInstance(pooled)) {
                    return pooled;
                }
                throw unwrapping == Unwrapping.IS_UNSUPPORTED
                        ? new UnsupportedOperationException()
                        : new SQLException("no wrapper for " + type);
            }
            try {
                return method.invoke(pooled, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(ApplicationPool.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Override
    public void close() {
        closing.run();
    }
}
