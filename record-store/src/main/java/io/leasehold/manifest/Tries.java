package io.leasehold.manifest;

import io.leasehold.Durations;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The requests of one call that writes. It remembers whether an answer was lost, which decides what a failure may claim. */
final class Tries {

    private final ManifestRequests requests;
    private final String what;
    private final Deadline deadline;
    private final Backoff backoff = Backoff.ofRequest();
    private int writes;
    private @Nullable Throwable lostAnswer;

    /** The messages name the call as {@code what}. */
    Tries(ManifestRequests requests, String what) {
        this.requests = requests;
        this.what = what;
        this.deadline = requests.newDeadline();
    }

    boolean hasLostAnAnswer() {
        return lostAnswer != null;
    }

    /** Returns empty unless the store has acknowledged the write. The caller then has to {@link #lookUp} what happened. */
    Optional<State> write(String expected, Header header, byte[] content) throws InterruptedException {
        writes++;
        try {
            return requests.replace(expected, header, content);
        } catch (ManifestRequests.NoAnswer e) {
            lostAnswer = e.getCause();
        } catch (LeaseUnavailableException e) {
            if (!hasLostAnAnswer()) {
                throw e;
            }
        }
        return Optional.empty();
    }

    /** Reads the manifest. After a lost answer, it tries until the time is over. */
    Optional<State> lookUp() throws InterruptedException {
        while (true) {
            try {
                return requests.read();
            } catch (LeaseUnavailableException e) {
                if (!hasLostAnAnswer()) {
                    throw e;
                }
                if (!backoff.sleepWithin(deadline)) {
                    LeaseException unknown = unknown("the manifest could not be read afterwards");
                    unknown.addSuppressed(e);
                    throw unknown;
                }
            }
        }
    }

    /**
     * Returns when the next write may begin, or throws if the time is over.
     *
     * @param hasChanged whether another write came between. Then a pause would only let the next one in
     */
    void awaitNext(boolean hasChanged) throws InterruptedException {
        if (hasChanged ? !deadline.isOver() : backoff.sleepWithin(deadline)) {
            return;
        }
        String time = Durations.text(deadline.timeout());
        throw hasLostAnAnswer()
                ? unknown("it has not arrived within " + time)
                : new LeaseUnavailableException(what + " of manifest " + requests.location() + " failed after " + writes
                        + " conflicting writes in " + time);
    }

    LeaseOutcomeUnknownException unknown(String reason) {
        return new LeaseOutcomeUnknownException(
                what + " of manifest " + requests.location() + " got no answer and may have been applied: " + reason,
                lostAnswer);
    }
}
