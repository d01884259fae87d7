// docs/internals/client.md#words-of-the-code defines try, attempt, place, turn and hint.
// docs/design.md#one-acquire follows a call through this package.

/**
 * For the authors of providers: turns any store that can compare and set one small record per key into a complete
 * provider. Start with {@link io.leasehold.recordstore.RecordStore}. Applications do not use this package.
 *
 * <p>The package is one algorithm, with a class for each call. These are its parts, of which only the first is public:
 *
 * <ul>
 *   <li><b>For the author of a store:</b> {@code RecordStore}, {@code StoreFeatures}, {@code RecordStoreProvider}. Our tests and {@code local:} use {@code InMemoryRecordStore}.
 *   <li><b>From a call to reads and writes:</b> {@code Protocol}, {@code CasLoop}, {@code IdempotentRetries}.
 *   <li><b>The calls:</b> {@code AcquireCall}, {@code FirstAttempt}, {@code FirstGrant}, {@code HeartbeatCall}, {@code ReleaseCall}, {@code Joiner}.
 *   <li><b>What a provider has seen and sent:</b> {@code RecordCache}, {@code ExpiryTracker}, {@code OwnAttempts}, {@code NotificationFilter}.
 *   <li><b>After a failover:</b> {@code GracePeriod}, {@code EpochNote}.
 *   <li><b>Shared heartbeats:</b> {@code Session}, {@code OwnSession}, {@code OwnSessions}.
 *   <li><b>Administration and deletion:</b> {@code StoreAdmin}, {@code RecordScan}, {@code Cleanup}, {@code FloorCall}, {@code ShortLivedKeys}.
 * </ul>
 */
@NullMarked
package io.leasehold.recordstore;

import org.jspecify.annotations.NullMarked;
