package io.leasehold.spring.boot;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/** Tells Spring's AOT engine which getters {@link BeanProperties} calls. */
final class StarterHints implements RuntimeHintsRegistrar {

    private static final List<String> DATA_SOURCES = List.of(
            "com.zaxxer.hikari.HikariDataSource",
            "com.zaxxer.hikari.HikariCredentialsProvider",
            "com.zaxxer.hikari.util.Credentials",
            "org.apache.commons.dbcp2.BasicDataSource",
            "org.apache.tomcat.jdbc.pool.DataSource",
            "org.apache.tomcat.jdbc.pool.PoolProperties",
            "org.springframework.jdbc.datasource.AbstractDriverBasedDataSource",
            "org.springframework.jdbc.datasource.DelegatingDataSource");

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        DATA_SOURCES.forEach(
                type -> hints.reflection().registerTypeIfPresent(loader, type, MemberCategory.INVOKE_PUBLIC_METHODS));
        hints.reflection().registerTypeIfPresent(loader, StoreChoice.REDIS_DETAILS);
        hints.reflection().registerType(LeaseholdProperties.class, MemberCategory.INVOKE_PUBLIC_METHODS);
    }
}
