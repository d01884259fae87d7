package io.leasehold.micrometer;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers all objects that feed one gauge, because a registry keeps the first gauge of a name for ever, also when its election or client is closed.
 * Keeps neither these objects nor a registry in memory. Thread-safe.
 */
@NullMarked
final class GaugeSources<T> {

    private final Map<MeterRegistry, Map<String, Set<T>>> sources = new WeakHashMap<>();

    /** Returns what gives all sources of the gauge with this tag, also later ones. */
    synchronized Supplier<List<T>> add(MeterRegistry registry, String tag, T source) {
        Set<T> ofGauge = sources.computeIfAbsent(registry, unused -> new HashMap<>())
                .computeIfAbsent(tag, unused -> Collections.newSetFromMap(new WeakHashMap<>()));
        ofGauge.add(source);
        return () -> copyOf(ofGauge);
    }

    private synchronized List<T> copyOf(Set<T> ofGauge) {
        return List.copyOf(ofGauge);
    }
}
