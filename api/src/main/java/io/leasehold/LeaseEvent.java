package io.leasehold;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What happened in a client, with what is needed to check the history of all clients afterwards. Times are readings of the
 * client's {@link LeaseClock#nanoTime()}; only their differences have a meaning.
 */
public sealed interface LeaseEvent {

    /** When it happened, as a reading of the client's monotonic clock. */
    long nanoTime();

    /**
     * An attempt to acquire is about to be sent.
     *
     * @param nanoTime the instant before the request is handed over
     * @param isShortLived whether the caller's spec is {@link LeaseSpec#shortLived}, so that the key is a poor label for a metric
     */
    record AttemptSent(String key, LeaseId leaseId, long term, long nanoTime, boolean isShortLived)
            implements LeaseEvent {}

    /**
     * An attempt was granted.
     *
     * @param validUntil when the lease stops being valid unless a heartbeat is confirmed, on the same clock
     * @param waited from the caller's call to the grant
     * @param nanoTime when the answer was taken
     */
    record Granted(Fence fence, HolderId holder, long validUntil, Duration waited, long nanoTime)
            implements LeaseEvent {}

    /**
     * An attempt was not granted.
     *
     * @param outcome why
     * @param detail for people: the holder, the terms or the driver's error
     * @param nanoTime when the answer was taken, or its lack noticed
     */
    record Refused(String key, LeaseId leaseId, Outcome outcome, String detail, long nanoTime) implements LeaseEvent {
        /** Why an attempt was not granted. */
        public enum Outcome {
            /** Somebody else holds the key. */
            HELD_BY_OTHER,
            /** The caller's term is behind. */
            FENCED,
            /** The attempt can never be granted; another follows. */
            SPENT,
            /** Surely nothing changed. */
            UNAVAILABLE,
            /** It may have been granted; the same attempt is repeated or given up. */
            UNKNOWN,
            /** It was granted, but too late to be used, and was given back. */
            TOO_LATE,
            /**
             * It was granted with a token that this client has seen before, and was given back: the store has lost
             * data.
             */
            TOKEN_REPEATED
        }
    }

    /**
     * A heartbeat was confirmed.
     *
     * @param validUntil when the lease stops being valid unless another heartbeat is confirmed, on the same clock
     * @param took from before the request to the answer
     * @param nanoTime when the answer was taken
     */
    record Extended(Fence fence, long validUntil, Duration took, long nanoTime) implements LeaseEvent {}

    /**
     * A heartbeat was not confirmed in time; the lease is at risk.
     *
     * @param remaining how long the lease is still valid
     * @param took from before the request until it was given up; zero if none was sent
     * @param cause the driver's error, if there was one
     * @param nanoTime when the lack of an answer was noticed
     */
    record BeatMissed(Fence fence, Duration remaining, Duration took, Optional<Throwable> cause, long nanoTime)
            implements LeaseEvent {}

    /**
     * A lease ended without being given up here.
     *
     * @param held from the grant to the end
     * @param nanoTime from when on {@link Lease#isHeld()} was false
     * @param explanation says for people how the loss came about: who revoked the lease and why, which limit ran out, how long the process was paused, or
     *     since when the store was silent. It is empty if nothing is known
     */
    record Lost(Fence fence, LossReason reason, Duration held, long nanoTime, String explanation)
            implements LeaseEvent {}

    /**
     * This process gave a lease up; the request is about to be sent.
     *
     * @param held from the grant to the end
     * @param nanoTime from when on {@link Lease#isHeld()} was false
     */
    record Released(Fence fence, Duration held, long nanoTime) implements LeaseEvent {}

    /**
     * The answer to a release, or its lack.
     *
     * @param leaseId the lease, or an attempt that was given up
     * @param outcome for people: released, not held, or the driver's error
     * @param took from before the request to the answer
     * @param nanoTime when the answer was taken
     */
    record ReleaseAnswered(String key, LeaseId leaseId, String outcome, Duration took, long nanoTime)
            implements LeaseEvent {}

    /**
     * The live back end does not give what its provider declares.
     *
     * @param capability what was withdrawn
     * @param at a wall clock, for people
     * @param nanoTime when it was noticed
     */
    record CapabilityWithdrawn(Capability capability, String reason, Instant at, long nanoTime) implements LeaseEvent {}
}
