package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.ProviderTraits;

/**
 * The turns that the callers of this client have had at a key in a row, each granted by the release of the one before. Where waiters poll, a key that
 * goes to another client is idle until its next poll. So the application may allow a few such turns while others wait.
 *
 * @param sinceNanos when the first of them was granted
 */
record LocalTurns(long count, long sinceNanos) {

    /** Longer turns gain little, and the others would wait as many times longer. */
    private static final int LONGEST_IN_POLLS = 2;

    LocalTurns next() {
        return new LocalTurns(count + 1, sinceNanos);
    }

    /** Whether the next caller of this client overtakes the waiters of other clients. */
    boolean allowAnother(int most, ProviderTraits traits, long now) {
        return count < most
                && !traits.capabilities().contains(Capability.PUSH_WATCH)
                && now - sinceNanos < LONGEST_IN_POLLS * traits.pollInterval().toNanos();
    }
}
