/**
 * The interface between the client and a provider, and helpers that providers and integrations share. Applications do
 * not use this package.
 *
 * <p><b>If your server can compare and set, implement {@code RecordStore}</b> of {@code leasehold-record-store}, and you get all features. <b>To wrap a server's
 * own locks, extend {@link io.leasehold.spi.LockServiceProvider}</b>. In both cases, the client finds the provider through a
 * {@link io.leasehold.spi.WriteLeaseProviderFactory}.
 *
 * <p>The client calls a provider from several threads at once, also for one key. A call may block until its timeout,
 * and must end when its thread is interrupted. It throws {@link io.leasehold.LeaseUnavailableException} if surely
 * nothing changed, {@link io.leasehold.LeaseOutcomeUnknownException} if something may have changed, and
 * {@link io.leasehold.InvalidLeaseRecordException} for a record that it cannot read. If an answer is lost, the client
 * sends the same request again, so a repetition must be harmless. The client does the waiting and the retries, and
 * computes how long a lease is valid.
 */
@NullMarked
package io.leasehold.spi;

import org.jspecify.annotations.NullMarked;
