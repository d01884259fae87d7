/**
 * Tracks the leases, the transactions and the scheduled run of each thread, and passes leases on to executors.
 *
 * <p>It may use {@code base} and the module's public types.
 */
@NullMarked
package io.leasehold.spring.internal.scope;

import org.jspecify.annotations.NullMarked;
