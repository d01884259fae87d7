package io.leasehold.spring.internal.call;

import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;

/**
 * Takes the caller's login to the thread on which a reactive method gets its lease. In a servlet application, the method's permission looks for it on
 * that thread. Needs Spring Security.
 */
final class CallerLogin {

    private final SecurityContextHolderStrategy holder;
    private final SecurityContext login;

    /** Must run on the caller's thread. */
    CallerLogin(BeanFactory beans) {
        holder = beans.getBeanProvider(SecurityContextHolderStrategy.class)
                .getIfUnique(SecurityContextHolder::getContextHolderStrategy);
        login = holder.createEmptyContext();
        login.setAuthentication(holder.getContext().getAuthentication());
    }

    <T> T during(Supplier<T> work) {
        SecurityContext before = holder.getContext();
        if (before.equals(login) || login.getAuthentication() == null) {
            return work.get();
        }
        holder.setContext(login);
        try {
            return work.get();
        } finally {
            holder.setContext(before);
        }
    }
}
