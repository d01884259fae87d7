package io.leasehold.raft.member;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * When keys expire, in the order of time. The leader keeps its timers in one; an application may bring its own.
 *
 * <p>Times are nanoseconds of one monotonic clock, and only their difference has a meaning. Several threads may call all methods at the same
 * time.
 */
public interface ExpiryIndex {

    /** Makes an empty {@link Sorted} index. */
    static ExpiryIndex create() {
        return new Sorted();
    }

    /**
     * The end of the time of one key.
     *
     * @param version of its record; grows with each write of the key
     * @param deadline the first moment at which the key is expired
     */
    record Expiry(String key, long version, long deadline) {}

    /** Sets the deadline of a key, in O(log n). Does nothing if the key has one with a later version. */
    void register(Expiry expiry);

    /** Removes the deadline of a key, in O(log n), if it has one. */
    void unregister(String key);

    /** Tells whether the deadline of a key has passed, in O(1) and without a lock. */
    boolean isExpired(String key, long now);

    /** Removes and returns the deadlines at or before now, the earliest first, and not more than the limit. */
    List<Expiry> pollExpired(long now, int limit);

    /** Tells the earliest deadline. */
    OptionalLong earliest();

    /** Counts the deadlines. Exact while nobody changes the index. */
    int size();

    /** Writes all deadlines. Does not close the stream. */
    void snapshot(OutputStream out, long now) throws IOException;

    /**
     * Replaces all deadlines by those of a snapshot, except those that have passed since. The clock may be another one.
     *
     * @throws IOException if the stream fails or has something else; the index is as it was
     */
    void reload(InputStream in, long now) throws IOException;

    /**
     * A hash map for the question and a sorted set for the order. Both change in the map's atomic step for the key. So each key has one deadline
     * in the set, the one in the map.
     */
    final class Sorted implements ExpiryIndex {

        private final ConcurrentHashMap<String, Expiry> byKey = new ConcurrentHashMap<>();
        private final ConcurrentSkipListSet<Expiry> byTime = new ConcurrentSkipListSet<>(
                ((Comparator<Expiry>) (one, other) -> Long.signum(one.deadline() - other.deadline()))
                        .thenComparing(Expiry::key));

        private Sorted() {}

        @Override
        public void register(Expiry expiry) {
            byKey.compute(expiry.key(), (key, present) -> {
                if (present != null && present.version() > expiry.version()) {
                    return present;
                }
                if (present != null) {
                    byTime.remove(present);
                }
                byTime.add(expiry);
                return expiry;
            });
        }

        @Override
        public void unregister(String key) {
            byKey.computeIfPresent(key, (same, present) -> dropped(present));
        }

        private @Nullable Expiry dropped(Expiry present) {
            byTime.remove(present);
            return null;
        }

        @Override
        public boolean isExpired(String key, long now) {
            Expiry present = byKey.get(key);
            return present != null && present.deadline() - now <= 0;
        }

        @Override
        public List<Expiry> pollExpired(long now, int limit) {
            List<Expiry> expired = new ArrayList<>();
            for (Expiry next : byTime) {
                if (expired.size() == limit || next.deadline() - now > 0) {
                    break;
                }
                byKey.computeIfPresent(next.key(), (key, present) -> {
                    if (!present.equals(next)) {
                        return present; // it was extended meanwhile
                    }
                    expired.add(next);
                    return dropped(present);
                });
            }
            return expired;
        }

        @Override
        public OptionalLong earliest() {
            Iterator<Expiry> earliest = byTime.iterator();
            return earliest.hasNext() ? OptionalLong.of(earliest.next().deadline()) : OptionalLong.empty();
        }

        @Override
        public int size() {
            return byKey.size();
        }

        /** Writes how long each still lasts, because another process has another clock. */
        @Override
        public void snapshot(OutputStream out, long now) throws IOException {
            List<Expiry> all = List.copyOf(byKey.values());
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(all.size());
            for (Expiry expiry : all) {
                data.writeUTF(expiry.key());
                data.writeLong(expiry.version());
                data.writeLong(expiry.deadline() - now);
            }
            data.flush();
        }

        @Override
        public void reload(InputStream in, long now) throws IOException {
            DataInputStream data = new DataInputStream(in);
            List<Expiry> loaded = new ArrayList<>();
            for (int left = data.readInt(); left > 0; left--) {
                loaded.add(new Expiry(data.readUTF(), data.readLong(), now + data.readLong()));
            }
            byKey.keySet().forEach(this::unregister);
            loaded.stream().filter(expiry -> expiry.deadline() - now > 0).forEach(this::register);
        }
    }
}
