package io.leasehold.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * On a bean that is a {@link org.springframework.context.Lifecycle}, such as the container of a message listener: it is started when this instance
 * is elected, and stopped when it does not lead any more. Beans with the same key run on the same instance.
 *
 * <p>A bean that Spring would start by itself must say that it does not want that ({@code autoStartup = false}). Otherwise the application does
 * not start. Nor does it if this is on a method other than a {@code @Bean} method; a scheduled method needs {@link Leased}.
 *
 * <p>Unless the lease is lost, the key is free only when the beans have stopped. A {@link org.springframework.context.SmartLifecycle} gets
 * {@code stop(Runnable)}, and has Spring's shutdown timeout to call back after that has returned. If it calls back in time but still says that it
 * is running, it also gets {@code stop()}.
 *
 * <p>{@code start()} runs with the leadership as its {@link CurrentLease}, which follows its tasks into Spring's executors and fences their writes. For the
 * bean's own threads and schedules, use {@link CurrentLease#propagate(Runnable)}.
 *
 * <p>A candidate keeps the JVM alive until its context is closed, also without a web server.
 *
 * <p>A {@link LeadershipEvent} notifies the other beans of each change.
 */
@Documented
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface LeaderOnly {

    /**
     * What the instances elect a leader for.
     *
     * @return a lease key, in which {@code ${...}} and {@code #{...}} are replaced
     */
    String value();
}
