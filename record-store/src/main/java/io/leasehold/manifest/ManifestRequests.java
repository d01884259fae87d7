package io.leasehold.manifest;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;

/** Sends single requests to a store, and turns its bytes and errors into those of a manifest. Thread-safe. */
final class ManifestRequests {

    /** Leaves time for a write without an answer, the look-up, and another write. */
    private static final int REQUESTS_OF_A_CALL = 3;

    private final ManifestStore store;
    private final Duration timeout;
    private final AtomicLong highestSequence = new AtomicLong();
    private volatile boolean keepsConditions;
    private volatile boolean isClosed;

    /** A write may have been applied, or may still arrive. */
    static final class NoAnswer extends Exception {
        private static final long serialVersionUID = 1L;

        NoAnswer(Exception cause) {
            super(cause);
        }
    }

    ManifestRequests(ManifestStore store, Duration timeout) {
        this.store = store;
        this.timeout = timeout;
    }

    String location() {
        return store.location();
    }

    /** After it, a call begins no further try. It shortens no request, so a process that was paused still looks its write up. */
    Deadline newDeadline() {
        return new Deadline(timeout.multipliedBy(REQUESTS_OF_A_CALL), LeaseClock.system());
    }

    /** Returns empty only if this object has never seen a manifest. */
    Optional<State> read() throws InterruptedException {
        long seen = highestSequence.get(); // must precede the read: other threads may see later writes meanwhile
        Optional<State> found =
                ask("read", () -> store.read(timeout)).map(stored -> ManifestFormat.decode(location(), stored));
        long sequence = found.map(state -> state.header().sequence()).orElse(0L);
        if (sequence < seen) {
            throw wentBack(found.isEmpty() ? "no manifest" : "write " + sequence, "write " + seen + " or a later one");
        }
        highestSequence.accumulateAndGet(sequence, Math::max);
        return found;
    }

    UnsafeBackendException wentBack(String found, String required) {
        return new UnsafeBackendException(
                "manifest " + location() + " was deleted or replaced by an older one", found, required);
    }

    String version() throws InterruptedException {
        return ask("read", () -> store.version(timeout));
    }

    void requireConditions() throws InterruptedException {
        if (!keepsConditions) {
            keepsConditions = ask("opened for writing", () -> {
                store.requireConditions(timeout);
                return true;
            });
        }
    }

    private <A> A ask(String what, Callable<A> request) throws InterruptedException {
        requireReady();
        try {
            return request.call();
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throwIfInterrupted(e);
            if (e instanceof LeaseException known) {
                throw known;
            }
            throw new LeaseUnavailableException("manifest " + location() + " could not be " + what + ": " + e, e);
        }
    }

    /**
     * Returns what is stored now, or empty if the store has refused the write.
     *
     * @throws LeaseUnavailableException if the write was surely not applied
     */
    Optional<State> replace(String expected, Header header, byte[] content) throws InterruptedException, NoAnswer {
        requireReady();
        byte[] bytes = ManifestFormat.encode(header, content);
        Optional<String> version;
        try {
            version = store.replace(expected, bytes, timeout);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throwIfInterrupted(e);
            if (e instanceof LeaseUnavailableException notApplied) {
                throw notApplied;
            }
            throw new NoAnswer(e);
        }
        if (version.isPresent()) {
            highestSequence.accumulateAndGet(header.sequence(), Math::max);
        }
        return version.map(written -> new State(header, content, written));
    }

    private void requireReady() throws InterruptedException {
        if (isClosed) {
            throw new IllegalStateException("manifest " + location() + " is closed");
        }
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted before a request for manifest " + location());
        }
    }

    /** File channels and some drivers report an interrupt with an exception of their own, and leave the flag set. */
    private void throwIfInterrupted(Exception cause) throws InterruptedException {
        if (Thread.interrupted()) {
            InterruptedException interrupted =
                    new InterruptedException("interrupted during a request for manifest " + location());
            interrupted.initCause(cause);
            throw interrupted;
        }
    }

    void close() {
        isClosed = true;
        store.close();
    }
}
