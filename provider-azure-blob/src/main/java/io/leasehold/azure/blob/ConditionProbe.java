package io.leasehold.azure.blob;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;

/** Tries the conditions of a write on an empty blob, because a gateway may drop them. This also shows a missing container or right at once. */
final class ConditionProbe {

    private static final String NO_BLOBS_VERSION = "0x8D0000000000000";

    private final Blobs blobs;
    private final String blob;
    private final Deadline deadline;

    ConditionProbe(Blobs blobs, String blob, Duration timeout) {
        this.blobs = blobs;
        this.blob = blob;
        this.deadline = new Deadline(timeout, LeaseClock.system());
    }

    void run(boolean mayCreateContainer) throws Exception {
        try {
            boolean seemsNew = isApplied(ManifestStore.ABSENT);
            if (seemsNew && isApplied(ManifestStore.ABSENT)) {
                throw ignored("If-None-Match");
            }
            if (isApplied(NO_BLOBS_VERSION)) {
                throw ignored("If-Match");
            }
        } catch (LeaseUnavailableException e) {
            if (!mayCreateContainer || !RequestException.is(RequestException.Kind.NO_CONTAINER, e)) {
                throw e;
            }
            blobs.createContainer(deadline.left());
            run(false);
        }
    }

    /** The blob is always empty, so it does no harm if a write of it arrives twice. */
    private boolean isApplied(String expected) throws Exception {
        Backoff backoff = Backoff.ofRequest();
        while (true) {
            try {
                return blobs.put(blob, expected, new byte[0], deadline.left()).isPresent();
            } catch (RequestException e) {
                boolean mayPass =
                        RequestException.isPassing(e) || RequestException.is(RequestException.Kind.SERVER_DOWN, e);
                if (!mayPass || !backoff.sleepWithin(deadline)) {
                    throw e.asUnavailable();
                }
            }
        }
    }

    private UnsafeBackendException ignored(String condition) {
        return new UnsafeBackendException(
                "the condition " + condition + " of writes to " + blobs.url(blob),
                "a server that ignores it, so that two writers could both win",
                "a server that keeps it");
    }
}
