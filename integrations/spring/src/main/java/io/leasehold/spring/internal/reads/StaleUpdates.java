package io.leasehold.spring.internal.reads;

import java.lang.reflect.Method;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.ListableBeanFactory;

/** Keeps an entity from before a lease from overwriting the last holder's update. Does nothing without a known version of Hibernate. */
@NullMarked
public final class StaleUpdates {

    private StaleUpdates() {}

    /** Call this at the start of an application that has a leased method. */
    public static void watchFactoriesOf(ListableBeanFactory beans) {
        if (HibernateSession.Finder.IS_USABLE) {
            OldEntities.watchFactoriesOf(beans);
        }
    }

    /** Call this when the method has got a new lease. */
    public static void leaseBegins(Method method) {
        for (HibernateSession session : HibernateSession.Finder.ofThread()) {
            OldEntities.markAllOf(session, method);
        }
    }
}
