/**
 * Reaches into the classes of Spring and of the application, through reflection and proxies.
 *
 * <p>It uses no other package of this module, and its classes must load without the optional dependencies.
 */
@NullMarked
package io.leasehold.spring.internal.base;

import org.jspecify.annotations.NullMarked;
