package io.leasehold.spring.boot;

import io.leasehold.spring.FencedTransactions;
import io.leasehold.spring.LeaseSetupException;
import io.leasehold.spring.internal.base.BareTtl;
import java.util.Map;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;
import org.springframework.aot.AotDetector;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.ClassUtils;

/** Checks at each start that the properties are in force. It has no condition, because AOT decides conditions when the application is built. */
record PropertiesCheck(LeaseholdProperties properties, Environment environment, ListableBeanFactory beans)
        implements SmartInitializingSingleton {

    private static final ResolvableType TEXTS_BY_KEY =
            ResolvableType.forType(new ParameterizedTypeReference<Map<String, Map<String, String>>>() {});

    @Override
    public void afterSingletonsInstantiated() {
        if (properties.fencedTransactions()) {
            requireFencing();
        } else if (AotDetector.useGeneratedArtifacts() && beans.containsBean("leaseholdGateTables")) {
            new ProbableMistakes(environment)
                    .report(
                            "leasehold.fenced-transactions is false, but writes are fenced, because it was true for process-aot",
                            "Give it the same value in the build and at the start.");
        }
        requireUnit("leasehold.ttl", environment.getProperty("leasehold.ttl", ""));
        Binder.get(environment)
                .bind(
                        ConfigurationPropertyName.of("leasehold").append("leases"),
                        Bindable.<Map<String, Map<String, String>>>of(TEXTS_BY_KEY))
                .orElse(Map.of())
                .forEach((key, texts) -> requireUnit("the ttl of '" + key + "'", texts.getOrDefault("ttl", "")));
    }

    private static void requireUnit(String ttl, String value) {
        BareTtl.mistakeIn(value).ifPresent(mistake -> {
            throw new LeaseSetupException(ttl + mistake, "Write the unit, as in 30s.");
        });
    }

    private void requireFencing() {
        String asked = "leasehold.fenced-transactions is true, but no write would be fenced: ";
        if (!hasSpringJdbc() || !hasDatabase()) {
            LeaseSetupException mistake = new LeaseSetupException(
                    asked + "the application has no " + (hasSpringJdbc() ? "DataSource" : "spring-jdbc"),
                    "The property covers only JDBC and JPA. Add spring-boot-starter-jdbc and a DataSource, or remove the property and check the fencing token in your own writes.");
            if (!TestRun.isStarting()) { // a test may leave the database out
                throw mistake;
            }
            LoggerFactory.getLogger(LeaseholdAutoConfiguration.class).warn(mistake.getMessage());
        } else if (!hasGate(beans)) {
            throw new LeaseSetupException(
                    asked + "the property was off when Spring chose the beans",
                    "With AOT, that happens in the build. Set leasehold.fenced-transactions=true for process-aot too, for example in application.properties.");
        } else if (ApplicationDatabase.usesR2dbc(beans, environment)) {
            LoggerFactory.getLogger(LeaseholdAutoConfiguration.class)
                    .warn(
                            "writes through R2DBC are not fenced, because leasehold.fenced-transactions covers only JDBC and JPA. Check the fencing token in those writes");
        }
    }

    /** A transaction manager may have a data source that is no bean. No signature may name its type, because spring-tx is optional. */
    private boolean hasDatabase() {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, DataSource.class).length > 0
                || beans.getBeansOfType(TransactionManager.class).values().stream()
                        .anyMatch((Object manager) ->
                                BeanProperties.read(manager, "dataSource").isPresent());
    }

    static boolean hasGate(ListableBeanFactory beans) {
        return hasSpringJdbc() && beans.getBeanNamesForType(FencedTransactions.class).length > 0;
    }

    private static boolean hasSpringJdbc() {
        return ClassUtils.isPresent(
                "org.springframework.jdbc.datasource.JdbcTransactionObjectSupport",
                PropertiesCheck.class.getClassLoader());
    }
}
