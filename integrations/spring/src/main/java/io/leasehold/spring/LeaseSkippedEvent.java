package io.leasehold.spring;

import java.lang.reflect.Method;

/**
 * A {@link Leased} method was called and did not run. Published on the caller's thread.
 *
 * @param key that it would have run under
 * @param method that was skipped
 * @param reason why
 */
public record LeaseSkippedEvent(String key, Method method, Reason reason) {

    /** Why a method did not run. */
    public enum Reason {
        /** Somebody else had the key, also after any wait. */
        KEY_TAKEN,
        /** Another instance runs the job for this scheduled time, or has run it. */
        RUN_ELSEWHERE,
        /** The application stops, and leaves this scheduled run to other instances. */
        STOPPING
    }
}
