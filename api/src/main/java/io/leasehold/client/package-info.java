// docs/internals/client.md#words-of-the-code defines try, attempt, place, turn and hint.
// docs/design.md#one-acquire follows a call through this package.

/**
 * Internal: the implementation of {@link io.leasehold.LeaseClient}. Applications do not use this package, and the
 * module does not export it. Its one public class is there for {@link java.util.ServiceLoader}.
 *
 * <p>Its parts follow, from the top down. Acquiring, holding and releasing use each other, because one write can release a key and queue the next caller.
 * Otherwise a part uses only those below it. They share a package, because they share the mutable state of {@code HeldLease}.
 *
 * <ul>
 *   <li><b>Assembly:</b> {@code EngineBuilder}, {@code Engine}, {@code ClientName}, {@code StoreLimitsLog},
 *       {@code CheckpointHook}.
 *   <li><b>Background work:</b> {@code KeyWatch}, {@code CleanupSchedule}, {@code SweepSchedule}, {@code ScheduledTasks}, {@code Recovery}.
 *   <li><b>Waiting:</b> {@code Waiters}, {@code WaitQueue}, {@code WaitPlan}, {@code RecentTurns}.
 *   <li><b>Acquiring:</b> {@code Acquirer}, {@code PendingAcquire}, {@code Attempt}, {@code Terms}, {@code TurnStatistics},
 *       {@code SuspectedDeadHolder}.
 *   <li><b>Holding:</b> {@code HeldLeases}, {@code HeldLease}, {@code KeepAlive}, {@code HeartbeatTries}, {@code LeakDetector}, {@code LossCause}.
 *   <li><b>Releasing:</b> {@code Releaser}, {@code Piggyback}, {@code BackgroundReleases}, {@code OverdueReleases}.
 *   <li><b>The way to the provider:</b> {@code ProviderConnection}, {@code OpenCalls}, {@code Admission}, {@code Hints}, {@code Ping},
 *       {@code AccessDenial}.
 *   <li><b>Time, threads and values:</b> {@code ValidityClock}, {@code LeasePhase}, {@code Timing}, {@code ClientThreads}, {@code MemoryWatchdog},
 *       {@code KeyCache}, {@code RecordAttributes}.
 * </ul>
 */
@NullMarked
package io.leasehold.client;

import org.jspecify.annotations.NullMarked;
