package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.Caches;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what this client has seen of each key: the generation that the next attempt carries (rule 10.6), and the highest token. The client
 * believes no grant at or below that token: this is the only local answer to a back end that lost its memory. If the cache forgets a key, that
 * costs one request.
 *
 * <p>It also knows the lease ids of this JVM, so that no client of the JVM takes a lease away from another one of the same holder id.
 */
final class KeyCache {

    static final int MOST_KEYS = 10_000;
    private static final int MOST_UNCONFIRMED_RELEASES = 100_000;

    private static final Set<LeaseId> HELD_BY_THIS_JVM = ConcurrentHashMap.newKeySet();

    /** A record may name them until their release is confirmed. Of those that stay unconfirmed, the oldest are forgotten. */
    private static final Map<LeaseId, Boolean> ENDED_IN_THIS_JVM = Caches.bounded(MOST_UNCONFIRMED_RELEASES);

    private final Map<String, Seen> keys = Caches.bounded(MOST_KEYS);

    @GuardedBy("this")
    private final Set<LeaseId> underWay = new HashSet<>();

    /** What the client knows of a key: the generation that the record showed last, the highest token ever, and whether this client was granted it. */
    record Seen(long generation, @Nullable FencingToken highest, boolean grantedHere) {}

    private static final Seen NOTHING = new Seen(0, null, false);

    Seen seen(String key) {
        Seen known = keys.get(key);
        return known == null ? NOTHING : known;
    }

    /** An attempt of this client is about to be sent: its grant may be seen in a record before its answer comes. */
    synchronized void attemptBegins(LeaseId attempt) {
        underWay.add(attempt);
    }

    /** The answer to the attempt was taken, or given up. */
    synchronized void attemptEnded(LeaseId attempt) {
        underWay.remove(attempt);
    }

    @GuardedBy("this")
    private boolean isUnderWay(LeaseRecord record) {
        return record.leaseId().filter(underWay::contains).isPresent();
    }

    /**
     * Takes note of a record as the back end showed it, also if its generation is lower than one seen before. The token of an attempt under way is
     * not noted: that would refuse its own grant.
     */
    synchronized void see(LeaseRecord record) {
        Seen before = seen(record.key());
        FencingToken shown = isUnderWay(record) ? null : record.token().orElse(null);
        boolean isHigher = shown != null && (before.highest == null || shown.compareTo(before.highest) > 0);
        keys.put(record.key(), new Seen(record.generation(), isHigher ? shown : before.highest, before.grantedHere));
    }

    /** Takes note of a grant, unless its token is not above every token seen before. */
    synchronized boolean admit(String key, FencingToken token) {
        FencingToken highest = seen(key).highest;
        if (highest != null && highest.compareTo(token) >= 0) {
            return false;
        }
        keys.put(key, new Seen(token.generation(), token, true));
        return true;
    }

    /** Whether the record names a lease that a client of this JVM was granted, or whose grant this client is about to hear of. */
    synchronized boolean isOurs(LeaseRecord record) {
        return isUnderWay(record)
                || record.leaseId()
                        .filter(id -> HELD_BY_THIS_JVM.contains(id) || ENDED_IN_THIS_JVM.get(id) != null)
                        .isPresent();
    }

    static void granted(LeaseId id) {
        HELD_BY_THIS_JVM.add(id);
    }

    static void ended(LeaseId id) {
        ENDED_IN_THIS_JVM.put(id, true);
        HELD_BY_THIS_JVM.remove(id);
    }

    /** The back end confirmed that no record names the lease any more, nor ever will. */
    static void freed(LeaseId id) {
        HELD_BY_THIS_JVM.remove(id);
        ENDED_IN_THIS_JVM.remove(id);
    }
}
