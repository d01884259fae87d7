package io.leasehold.recordstore.spi;

import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps who has called {@link RecordStore#watch} for which key, for a store that gets the changes of all keys over one connection. Listeners are told on
 * the calling thread, and under no lock. Thread-safe.
 */
public final class KeyListeners {

    private final Map<String, List<Changes>> byKey = new ConcurrentHashMap<>();

    /** Begins without a listener. */
    public KeyListeners() {}

    /**
     * Adds a listener, and does not tell it anything yet.
     *
     * @return removes the listener; it may be closed again
     */
    public Watch add(String key, Changes listener) {
        byKey.merge(key, List.of(listener), (known, added) -> {
            List<Changes> all = new ArrayList<>(known);
            all.add(listener);
            return all;
        });
        AtomicBoolean isOpen = new AtomicBoolean(true);
        return () -> {
            if (isOpen.getAndSet(false)) {
                remove(key, listener);
            }
        };
    }

    private void remove(String key, Changes listener) {
        byKey.computeIfPresent(key, (same, known) -> {
            List<Changes> rest = new ArrayList<>(known);
            rest.remove(listener);
            return rest.isEmpty() ? null : rest;
        });
    }

    /** {@return the keys that have a listener} The set follows later changes. */
    public Set<String> keys() {
        return Collections.unmodifiableSet(byKey.keySet());
    }

    /** Tells the listeners of a key that it was written, see {@link Changes#wrote}. */
    public void wrote(String key, Callable<Stored> now) {
        byKey.getOrDefault(key, List.of()).forEach(listener -> listener.wrote(now));
    }

    /** Tells the listeners of a key to read it. */
    public void mayHaveChanged(String key) {
        byKey.getOrDefault(key, List.of()).forEach(Changes::mayHaveChanged);
    }

    /** Tells all listeners to read their keys. Call it after each reconnection, because changes may have been missed. */
    public void allMayHaveChanged() {
        byKey.values().forEach(listeners -> listeners.forEach(Changes::mayHaveChanged));
    }
}
