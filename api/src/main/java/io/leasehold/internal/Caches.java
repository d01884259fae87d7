package io.leasehold.internal;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.NullMarked;

/**
 * Makes maps that drop entries by themselves, on the threads of their callers. No other class names Caffeine, because the build relocates it into
 * the jar of the API.
 */
@NullMarked
public final class Caches {

    private Caches() {}

    /** Drops the entries that are used least when there are too many. */
    public static <K, V> ConcurrentMap<K, V> bounded(int maxEntries) {
        return Caffeine.newBuilder()
                .maximumSize(maxEntries)
                .executor(Runnable::run)
                .<K, V>build()
                .asMap();
    }

    /** Drops an entry when nothing else refers to its key. Compares keys by identity. */
    public static <K, V> ConcurrentMap<K, V> withWeakKeys() {
        return Caffeine.newBuilder()
                .weakKeys()
                .executor(Runnable::run)
                .<K, V>build()
                .asMap();
    }
}
