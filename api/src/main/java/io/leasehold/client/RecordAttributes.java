package io.leasehold.client;

import io.leasehold.LeaseSpec;
import java.util.HashMap;
import java.util.Map;

/** Derives the attributes of a lease's record from its spec: the application's own, and the mark of a short-lived key. */
final class RecordAttributes {

    private RecordAttributes() {}

    static Map<String, String> of(LeaseSpec spec) {
        if (!spec.isShortLived()) {
            return spec.attributes();
        }
        Map<String, String> marked = new HashMap<>(spec.attributes());
        marked.put(LeaseSpec.SHORT_LIVED, "");
        return marked;
    }
}
