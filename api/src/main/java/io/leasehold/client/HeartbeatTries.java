package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long the heartbeats of one lease, or of one group of leases, wait for their answers (rule 6.2). Thread-safe.
 *
 * <p>The client cannot tell a slow answer from one that will never come. So one try <i>listens</i> until the window ends. Once it is overdue, short
 * tries run beside it, one after the other. Whichever is answered first extends the lease, counted from its own start.
 *
 * <p>Each heartbeat that is scheduled has a ticket, and only the newest ticket counts. So tries that overlap never schedule two successors.
 */
final class HeartbeatTries {

    /** One permit for each thread that may listen. The other threads stay free for short tries. */
    private final Semaphore listeners;

    @GuardedBy("this")
    private long ticket;

    @GuardedBy("this")
    private int underWay;

    /** The try that listens, until any try is answered. */
    @GuardedBy("this")
    private @Nullable Try listening;

    @GuardedBy("this")
    private Duration lastAnswerTook = Duration.ZERO;

    /**
     * One call of the provider.
     *
     * @param overdueAfter when the next try is due if this one has no answer yet
     */
    record Try(long ticket, Duration overdueAfter, Duration timeout) {

        boolean listens() {
            return timeout.compareTo(overdueAfter) > 0;
        }
    }

    HeartbeatTries(Semaphore listeners) {
        this.listeners = listeners;
    }

    /** For the heartbeat that is scheduled now. One that was scheduled before does not begin any more. */
    synchronized long nextTicket() {
        return ++ticket;
    }

    /** A ticket for sending that heartbeat before it is due. Empty if it has begun, or if another one was scheduled since. */
    synchronized OptionalLong bringForward(long given) {
        return given == ticket && underWay == 0 ? OptionalLong.of(++ticket) : OptionalLong.empty();
    }

    /**
     * Null if the ticket is not the newest. Otherwise the caller calls {@link #ended} when the provider has returned.
     *
     * @param usual after so long a try is overdue, unless the back end is known to be slow
     * @param remaining for so long an answer is of use
     * @param mayOverlap whether the provider takes a second try while this one is under way
     */
    synchronized @Nullable Try begin(long given, Duration usual, Duration remaining, boolean mayOverlap) {
        if (given != ticket) {
            return null;
        }
        Duration overdue = Durations.max(usual, expectedWithin(remaining));
        boolean listens = mayOverlap && listening == null && remaining.compareTo(overdue) > 0 && listeners.tryAcquire();
        Try next = new Try(given, overdue, listens ? remaining : overdue);
        if (listens) {
            listening = next;
        }
        underWay++;
        return next;
    }

    /** A slow back end gets no second try for being as slow as before. Zero if such an answer would come too late anyway. */
    @GuardedBy("this")
    private Duration expectedWithin(Duration remaining) {
        long longest = remaining.toNanos() / 10 * 9;
        long took = lastAnswerTook.toNanos();
        return took < longest ? Duration.ofNanos(Math.min(longest, took + took / 4)) : Duration.ZERO;
    }

    /** The try has failed or is overdue. True if the caller has to schedule the next one; false if somebody has done that. */
    synchronized boolean missed(Try late) {
        boolean isNewest = late.ticket() == ticket;
        if (isNewest) {
            ticket++;
        }
        return isNewest;
    }

    /** As {@link #missed}, for a try that was answered after so much time. */
    synchronized boolean answered(Try answered, Duration took) {
        boolean isFirstAnswer = answered.ticket() == ticket || answered.equals(listening);
        if (isFirstAnswer) {
            ticket++;
            listening = null;
            lastAnswerTook = took;
        }
        return isFirstAnswer;
    }

    synchronized void ended(Try over) {
        underWay--;
        if (over.listens()) {
            listeners.release();
        }
        if (over.equals(listening)) {
            listening = null;
        }
    }

    /** Whether no other try is under way, and none was due since this one began. */
    synchronized boolean isAlone(Try one) {
        return underWay == 1 && one.ticket() == ticket;
    }

    synchronized boolean isIdle() {
        return underWay == 0;
    }

    synchronized boolean isListening() {
        return listening != null;
    }

    synchronized Duration lastAnswerTook() {
        return lastAnswerTook;
    }
}
