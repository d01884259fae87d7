/**
 * Fences the application's JDBC connections for {@link io.leasehold.spring.FencedTransactions}. It needs the optional {@code spring-jdbc}.
 *
 * <p>It may use {@code scope}, {@code base} and the module's public types.
 */
@NullMarked
package io.leasehold.spring.internal.jdbc;

import org.jspecify.annotations.NullMarked;
