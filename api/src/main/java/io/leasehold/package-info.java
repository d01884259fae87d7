/**
 * Distributed locks that expire when their holder dies. Start with {@link io.leasehold.LeaseClient}.
 *
 * <p>A lease is the exclusive right to work on one key for a limited time. An application opens one client, describes
 * what it wants in a {@link io.leasehold.LeaseSpec}, and gets a {@link io.leasehold.Lease}. The client extends the
 * lease with heartbeats until the application releases it. The state of each key is a record in a store (also called
 * the back end), such as Redis or a SQL database.
 *
 * <p><b>A lease alone cannot stop a late write.</b> A thread can be paused after it has called {@code isHeld()}, and
 * write when another process has the lease. Only a resource that checks the {@linkplain io.leasehold.FencingToken
 * fencing token} can refuse that write; {@link io.leasehold.fencing} has gates that do so.
 *
 * <p>The clocks of the hosts may show different times. They only have to run at nearly the same speed, see
 * {@link io.leasehold.LeaseSpec#margin(double)}.
 *
 * <p>Applications do not need {@code ProviderContext}, {@code TextFile} and {@code Tls}. These types serve providers.
 */
@NullMarked
package io.leasehold;

import org.jspecify.annotations.NullMarked;
