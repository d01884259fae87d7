package io.leasehold.internal;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks what is public only because another module of Leasehold, or a library, needs it. It may change in any release, and the baseline of the API leaves it
 * out. Outside an internal package, its Javadoc also needs the tag {@code @hidden}, as does that of each public type within it.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.CONSTRUCTOR})
public @interface Internal {}
