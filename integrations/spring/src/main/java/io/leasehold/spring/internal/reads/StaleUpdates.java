package io.leasehold.spring.internal.reads;

import java.lang.reflect.Method;
import org.hibernate.Version;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;

/** Keeps an entity from before a lease from overwriting the last holder's update. With a Hibernate of an unknown version, it only warns. */
@NullMarked
public final class StaleUpdates {

    private static final Logger LOG = LoggerFactory.getLogger(StaleUpdates.class);

    private StaleUpdates() {}

    /** Call this at the start of an application that has a leased method. */
    public static void watchFactoriesOf(ListableBeanFactory beans) {
        if (HibernateSession.Finder.IS_USABLE) {
            OldEntities.watchFactoriesOf(beans);
        } else if (HibernateSession.Finder.IS_PRESENT) {
            LOG.warn(
                    "Leasehold does not know Hibernate {}, so it does not compare old entities with their rows. An entity that was read before a lease"
                            + " can overwrite the last holder's update. Take the lease before you read, or give the entity a @Version"
                            + " (docs/how-to/lock-an-entity.md#take-the-lease-before-you-read)",
                    Version.getVersionString());
        }
    }

    /** Call this when the method has got a new lease. */
    public static void leaseBegins(Method method) {
        for (HibernateSession session : HibernateSession.Finder.ofThread()) {
            OldEntities.markAllOf(session, method);
        }
    }
}
