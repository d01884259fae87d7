package io.leasehold.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Switches fenced transactions off for a method, or for all methods of a class. It counts for every statement of the
 * method and of what it calls, unless that joins a transaction which is fenced already. A holder that is late can then still commit: use it for writes that do no harm, such as a log.
 *
 * <p>Spring can only see calls from other beans.
 */
@Documented
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface Unfenced {}
