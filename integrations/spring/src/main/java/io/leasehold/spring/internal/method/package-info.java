/**
 * Reads what a {@link io.leasehold.spring.Leased} method asks for, and computes the key of a call from its arguments.
 *
 * <p>It may use {@code scope}, {@code base} and the module's public types.
 */
@NullMarked
package io.leasehold.spring.internal.method;

import org.jspecify.annotations.NullMarked;
