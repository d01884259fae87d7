package io.leasehold.internal;

import io.leasehold.LeaseClient;
import io.leasehold.Watch;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** A server that may have lost grants makes no new ones for one ttl. A provider's admin tells the client and the operator's tools about that here. */
@NullMarked
public interface GracePeriods {

    /**
     * Whether new locks wait for a grace period.
     *
     * @param left for the default ttl, or for a longer one that this client has asked for; zero if none is running
     * @param whyNever why this server gets no grace period although it can lose grants
     */
    record Status(Duration left, Optional<String> whyNever) {
        public static final Status NONE = new Status(Duration.ZERO, Optional.empty());
    }

    /** Asks the server, and leaves the note for other clients if that is due. Blocks. */
    Status gracePeriod(Duration timeout) throws InterruptedException;

    /**
     * Asks the server how long ago it may last have lost grants. A new lock waits until that is as long as its ttl. Blocks, and works with a login that
     * may only read.
     *
     * @return empty if it has lost none
     */
    default Optional<Duration> sinceLoss() throws InterruptedException {
        return Optional.empty();
    }

    /**
     * Throws the refusal of a grace period for that ttl, if the server of one of these keys has been in one lately. See {@link ConclusiveRead}.
     *
     * @param lately how far to look back. It is asked last, because the thread may be paused during this call
     */
    default void requireNone(Collection<String> keys, Duration ttl, Supplier<Duration> lately)
            throws InterruptedException {}

    /** Asks to be told when the server may have a new epoch. The listener runs on any thread, and must not block. */
    default Watch watchEpoch(Runnable mayBeNew) {
        return Watch.NONE;
    }

    /** As {@link #gracePeriod}, for any client. */
    static Status of(LeaseClient client, Duration timeout) throws InterruptedException {
        return of(client).gracePeriod(timeout);
    }

    /** Those of any client. Most stores have none. */
    static GracePeriods of(LeaseClient client) {
        GracePeriods none = timeout -> Status.NONE;
        try {
            return client.admin() instanceof GracePeriods periods ? periods : none;
        } catch (UnsupportedOperationException e) { // the provider has no admin
            return none;
        }
    }
}
