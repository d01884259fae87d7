package io.leasehold.kubernetes;

import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Version;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Counts {@code spec.leaseTransitions}, by which dashboards see how often a leader has changed. A patch cannot add to a number, so this remembers the Leases
 * as they were last seen. No grant depends on it. Thread-safe.
 */
final class Transitions {

    private static final int MOST_LEASES = 10_000;

    /** By name, the one seen longest ago first. */
    private final Map<String, Seen> seen = new LinkedHashMap<>();

    private record Seen(Version version, long revision, int transitions, Optional<String> lastHolder) {}

    synchronized void note(LeaseObject lease) {
        Seen known = seen.remove(lease.name());
        seen.put(
                lease.name(),
                known != null && known.revision() > lease.revision()
                        ? known
                        : new Seen(lease.version(), lease.revision(), lease.transitions(), lease.lastHolder()));
        if (seen.size() > MOST_LEASES) {
            seen.remove(seen.keySet().iterator().next());
        }
    }

    /** The number after that write. Empty if it stays as it is, or is not known. */
    synchronized OptionalInt after(String key, Version expected, LeaseRecord record) {
        Seen known = seen.get(LeaseObject.nameOf(key));
        if (known == null || !known.version().equals(expected) || known.transitions() == Integer.MAX_VALUE) {
            return OptionalInt.empty();
        }
        boolean isChange = record.namesLease()
                && known.lastHolder().isPresent()
                && !known.lastHolder().equals(ElectorSpec.identityOf(record));
        return isChange ? OptionalInt.of(known.transitions() + 1) : OptionalInt.empty();
    }
}
