package io.leasehold.cli.show;

import io.leasehold.LeaseRecord;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Selects the keys that {@code leasehold top} shows first, out of any number. It remembers the first {@value #REMEMBERED} from one poll to the next. */
final class TopRows {

    static final int REMEMBERED = 10_000;

    private static final List<String> STATES =
            List.of("held", "revoked", "overdue", "reserved", "minimum-hold", "finished", "free", "unused");
    private static final Comparator<Row> ORDER = Comparator.comparingInt(Row::rank)
            .thenComparing(Row::since, Comparator.reverseOrder())
            .thenComparing(row -> row.view().key());

    private final int capacity;
    private final Instant firstPoll;
    private final TreeSet<Row> sorted = new TreeSet<>(ORDER);
    private Map<String, Row> rows = new HashMap<>();
    private Map<String, Row> before = Map.of();
    private Instant poll;
    private Instant pollBefore;
    private boolean knewAll;
    private long keys;
    private long held;

    /**
     * A key.
     *
     * @param view at the time when it was read: a poll of many keys may outlast a ttl
     * @param since the poll that showed its last grant, release or revocation
     */
    record Row(RecordView view, int rank, Instant since) {}

    /** Begins the first poll. */
    TopRows(int shown, Instant now) {
        this.capacity = Math.max(shown, REMEMBERED);
        this.firstPoll = now;
        this.poll = now;
        this.pollBefore = now;
    }

    void beginNextPoll(Instant now) {
        knewAll = keys == rows.size();
        before = rows;
        rows = new HashMap<>();
        sorted.clear();
        pollBefore = poll;
        poll = now;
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
            return knewAll || record.acquiredAt().isAfter(pollBefore) ? poll : firstPoll;
        }
        LeaseRecord old = last.view().record();
        boolean isSame = record.leaseId().equals(old.leaseId())
                && record.generation() == old.generation()
                && record.revoked().equals(old.revoked());
        return isSame ? last.since() : poll;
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
