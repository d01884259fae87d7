package io.leasehold.spring.boot;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Lazy;

/** A bean that is there when the application's migrations have run. Flyway refuses a new database that has our table already. */
@Lazy
@DependsOnDatabaseInitialization
final class Migrations {

    private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);

    /** The client cannot simply depend on this bean, because a migration may itself use leases. */
    static void runFirst(BeanFactory beans) {
        try {
            Migrations unused = beans.getBean(Migrations.class);
        } catch (BeansException e) {
            if (!e.contains(BeanCurrentlyInCreationException.class)
                    && !String.valueOf(e.getMessage()).contains("Circular depends-on")) {
                throw e;
            }
            LOG.debug("a migration needs the leases, so they come first", e);
        }
    }
}
