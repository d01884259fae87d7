package io.leasehold.client;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The calls of a client that may be granted a key, or have one to free. A client that closes waits for them, so that it owes nothing afterwards. */
final class OpenCalls {

    private final Set<CompletableFuture<Void>> calls = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isClosing = new AtomicBoolean();

    interface Call<T> {
        @Nullable
        T run() throws InterruptedException;
    }

    <T> @Nullable T run(Call<T> call) throws InterruptedException {
        Runnable end = begin();
        try {
            return call.run();
        } finally {
            end.run();
        }
    }

    /** Returns what ends the call. */
    @SuppressWarnings("CollectionUndefinedEquality") // why: a call is only equal to itself
    Runnable begin() {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        calls.add(ended);
        return () -> {
            calls.remove(ended);
            ended.complete(null);
        };
    }

    void requireNotClosed() {
        if (isClosing.get()) {
            throw new IllegalStateException(Admission.CLOSED);
        }
    }

    boolean isClosing() {
        return isClosing.get();
    }

    /** False if somebody else has begun. */
    boolean beginClose() {
        return isClosing.compareAndSet(false, true);
    }

    /** Completes when the calls that run now have ended. */
    CompletableFuture<Void> ended() {
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
    }
}
