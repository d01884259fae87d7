/**
 * Runs one call of a {@link io.leasehold.spring.Leased} method: acquires its lease, runs its other advice, and releases the lease.
 *
 * <p>It may use {@code method}, {@code reads}, {@code scope}, {@code base} and the module's public types.
 */
@NullMarked
package io.leasehold.spring.internal.call;

import org.jspecify.annotations.NullMarked;
