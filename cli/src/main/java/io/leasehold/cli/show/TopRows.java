package io.leasehold.cli.show;

import io.leasehold.LeaseRecord;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The keys that {@code leasehold top} shows first, out of any number. It remembers the first {@value #REMEMBERED} from one look to the next. */
final class TopRows {

    static final int REMEMBERED = 10_000;

    private static final List<String> STATES =
            List.of("held", "revoked", "overdue", "reserved", "minimum-hold", "finished", "free", "unused");
    private static final Comparator<Row> ORDER = Comparator.comparingInt(Row::rank)
            .thenComparing(Row::since, Comparator.reverseOrder())
            .thenComparing(row -> row.view().key());

    private final int capacity;
    private final Instant firstLook;
    private final TreeSet<Row> sorted = new TreeSet<>(ORDER);
    private Map<String, Row> rows = new HashMap<>();
    private Map<String, Row> before = Map.of();
    private Instant look;
    private Instant lookBefore;
    private boolean knewAll;
    private long keys;
    private long held;

    /**
     * A key.
     *
     * @param view at the time when it was read: a look at many keys may outlast a ttl
     * @param since the look that showed its last grant, release or revocation
     */
    record Row(RecordView view, int rank, Instant since) {}

    /** Begins the first look. */
    TopRows(int shown, Instant now) {
        this.capacity = Math.max(shown, REMEMBERED);
        this.firstLook = now;
        this.look = now;
        this.lookBefore = now;
    }

    void beginNextLook(Instant now) {
        knewAll = keys == rows.size();
        before = rows;
        rows = new HashMap<>();
        sorted.clear();
        lookBefore = look;
        look = now;
        keys = 0;
        held = 0;
    }

    void add(RecordView view) {
        if (rows.containsKey(view.key())) {
            return;
        }
        String state = view.state();
        keys++;
        held += state.equals("held") ? 1 : 0;
        Row row = new Row(view, STATES.indexOf(state), since(view.record()));
        rows.put(view.key(), row);
        sorted.add(row);
        if (sorted.size() > capacity) {
            Row last = sorted.last();
            sorted.remove(last);
            rows.remove(last.view().key());
        }
    }

    private Instant since(LeaseRecord record) {
        Row last = before.get(record.key());
        if (last == null) {
            return knewAll || record.acquiredAt().isAfter(lookBefore) ? look : firstLook;
        }
        LeaseRecord old = last.view().record();
        boolean isSame = record.leaseId().equals(old.leaseId())
                && record.generation() == old.generation()
                && record.revoked().equals(old.revoked());
        return isSame ? last.since() : look;
    }

    List<Row> first(int count) {
        return sorted.stream().limit(count).toList();
    }

    long keys() {
        return keys;
    }

    long held() {
        return held;
    }
}
