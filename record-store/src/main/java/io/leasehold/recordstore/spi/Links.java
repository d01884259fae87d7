package io.leasehold.recordstore.spi;

import io.leasehold.recordstore.spi.Shares.Kind;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the requests of a {@link RequestRunner} are sent over: clients of a driver, or single connections. It decides which of them a request may take.
 * The runner calls it under its monitor, except where a method says that it may block.
 */
interface Links<C> {

    /** One client or connection. */
    final class Link<C> {
        final C client;

        /** When it was opened, or last got an answer. */
        long aliveNanos;

        /** How long its last answer took. */
        Duration answeredAfter = Duration.ZERO;

        Link(C client, long openedNanos) {
            this.client = client;
            this.aliveNanos = openedNanos;
        }

        boolean wasAliveAfter(long nanos) {
            return aliveNanos - nanos > 0;
        }
    }

    /** What a request has shown of its link. */
    enum Outcome {
        ANSWERED,
        FAILED,
        ABORTED,
        UNSENT
    }

    /** Opens a connection whose place under the bound is reserved. It may block. */
    interface Opening<C> {
        C open(Duration timeOfRequest) throws Exception;
    }

    /**
     * Returns a link that is ready now, which the caller gives back; null if there is none.
     *
     * @param doubtNanos for a second try, the time after which the link must have shown life
     */
    @Nullable
    Link<C> take(Kind kind, long doubtNanos);

    /** Returns null if the request has to wait for a link that is in use. Otherwise {@link #endOpening} follows. */
    default @Nullable Opening<C> beginOpening(Kind kind) {
        return null;
    }

    /** Whether a call should wait for a link that is in use, because a login would only add to the work of a busy server. */
    default boolean isServerBusy() {
        return false;
    }

    /** Takes what was opened; null if that has failed. */
    default void endOpening(@Nullable C connection) {}

    /** Says what a failure means. It may block. */
    Outcome judge(Link<C> link, Throwable failure);

    void giveBack(Link<C> link, Outcome outcome);

    /** A request that was sent over this link at that time has timed out. */
    void doubt(Link<C> link, long sentNanos);

    /** Returns the links that are no longer needed. The caller closes each, and then calls {@link #closed}. */
    List<Link<C>> removeSurplus();

    /** Whether a link will be surplus after some idle time. */
    boolean needsTrimming();

    /** As {@link #removeSurplus}, when the runner closes. */
    List<Link<C>> shutDown();

    /** It may block. */
    void close(Link<C> link) throws Exception;

    default void closed() {}

    /** Follows {@link #shutDown} when its links are closed. It may block. */
    default void closeDriver() {}

    /** Whether {@link #abort} ends a request. If not, the driver's timeout or an interrupt has to. */
    default boolean canAbort() {
        return false;
    }

    /** It may block. */
    default void abort(Link<C> link) throws Exception {}

    /** Whether a request may run on its caller's thread, because {@link #disconnect} frees that at once. */
    default boolean canDisconnect(Link<C> link) {
        return false;
    }

    /** It may block. */
    default void disconnect(Link<C> link) throws Exception {}

    /** Whether the connections come from the application's pool. */
    default boolean isBorrowed() {
        return false;
    }

    C current();
}
