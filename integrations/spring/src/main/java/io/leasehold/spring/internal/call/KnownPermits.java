package io.leasehold.spring.internal.call;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.leasehold.spring.internal.method.LeasedMethod;
import java.util.LinkedHashMap;
import java.util.Map;

/** Keeps one {@link Permits} for each name, because it remembers which permits were free. Thread-safe. */
final class KnownPermits {

    /** Keys with an expression have no limit, so the least recently used names are evicted. */
    private static final int MAX_NAMES = 1_024;

    private final Map<Name, Permits> byName = new LinkedHashMap<>();

    private record Name(String key, int count) {}

    /** The permits of a method, with the spec of one call. */
    synchronized Permits of(LeaseClient client, LeasedMethod method, LeaseSpec spec) {
        Name name = new Name(spec.key(), method.permits());
        Permits known = byName.remove(name);
        Permits permits = known != null ? known.withSpec(spec) : Permits.of(client, spec, method.permits());
        byName.put(name, permits);
        if (byName.size() > MAX_NAMES) {
            byName.remove(byName.keySet().iterator().next());
        }
        return permits.changingFrom(method.formerPermits());
    }
}
