package io.leasehold.spi;

import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.Optional;

/**
 * Deletes the records of the {@linkplain LeaseSpec#shortLived short-lived} keys that were freed through one provider. The client lends it threads: it
 * asks {@link #dueIn} after each release, and sweeps when the time has come. Thread-safe; several sweeps may run at once.
 */
public interface Sweeper {

    /**
     * Tells when {@link #sweep} has something to do. Does not block.
     *
     * @return zero for now; empty if no record waits
     */
    Optional<Duration> dueIn();

    /**
     * Deletes some of the records that are due. A record that was written since its release stays. Blocks until there is an answer.
     *
     * @param isClosing whether all records are due, because the client closes
     * @return false if none was due
     * @throws LeaseException if there is no answer; the records are due again later
     */
    boolean sweep(boolean isClosing, Duration timeout) throws InterruptedException;
}
