package io.leasehold.benchmarks;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * A client of one library. Several threads may use it.
 *
 * @param library acquires a key
 * @param attempt tries a key once; empty if the library cannot
 * @param shortLived opens a client for keys that are used once; empty if the library treats them as all others
 * @param reader acquires a key for reading, while {@code library} does so for writing; empty if this kind of lock has no readers
 * @param connection ends the client
 */
record LockClient(
        Acquire library,
        Optional<Attempt> attempt,
        Optional<Callable<LockClient>> shortLived,
        Optional<Acquire> reader,
        Closeable connection)
        implements Closeable {

    LockClient(Acquire library, Closeable connection) {
        this(library, Optional.empty(), Optional.empty(), Optional.empty(), connection);
    }

    LockClient(Acquire library, Attempt attempt, Closeable connection) {
        this(library, Optional.of(attempt), Optional.empty(), Optional.empty(), connection);
    }

    static LockClient readWrite(Acquire reader, Acquire writer, Closeable connection) {
        return new LockClient(writer, Optional.empty(), Optional.empty(), Optional.of(reader), connection);
    }

    /** How a library tries a key without waiting. */
    interface Attempt {
        boolean isGranted(String key) throws Exception;
    }

    /** How a library acquires a key. */
    interface Acquire {
        Held acquire(String key) throws Exception;
    }

    /** A key that the client holds. */
    interface Held {

        void release() throws Exception;

        /** Whether the library says that the client still holds the key. */
        default boolean isHeld() throws Exception {
            return true;
        }

        static Held of(Held release, Callable<Boolean> isHeld) {
            return new Held() {
                @Override
                public void release() throws Exception {
                    release.release();
                }

                @Override
                public boolean isHeld() throws Exception {
                    return isHeld.call();
                }
            };
        }
    }

    /**
     * Waits until it holds the key. The library keeps the key until the same thread releases it. A bare driver does not wait: it only
     * sends the requests.
     */
    Held acquire(String key) throws Exception {
        return library.acquire(key);
    }

    /** A client for keys that are used once. Closing it finishes the deletions that the library has put off, and keeps the connections. */
    LockClient forNewKeys() throws Exception {
        return shortLived.isPresent() ? shortLived.get().call() : new LockClient(library, () -> {});
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
