/**
 * Re-entrant locks that belong to threads.
 *
 * <p><b>Keys.</b> A lock is a lease of the key of its spec.
 *
 * <p><b>Algorithm.</b> A thread first takes a fair lock in its process. Its first hold acquires the lease, and its last one
 * releases it. So only one thread of a table sends requests for a key.
 *
 * <p><b>Safety.</b> The local lock excludes the threads that share the table, and the lease excludes all others. An entry
 * is removed only when no thread holds it or waits for it. A thread that takes the local lock from its owner still needs a new lease.
 */
@NullMarked
package io.leasehold.recipe.internal.locks;

import org.jspecify.annotations.NullMarked;
