package io.leasehold.cli.show;

import io.leasehold.Durations;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Describes a key to people, with the words of the web page's dialog. */
final class RecordFacts {

    private final RecordView view;
    private final LeaseRecord record;
    private final boolean isTaken;
    private final boolean isMinimumHold;
    private final List<List<String>> rows = new ArrayList<>();

    private RecordFacts(RecordView view) {
        this.view = view;
        this.record = view.record();
        this.isTaken = record.namesLease() && (!view.isOver() || view.state().equals("overdue"));
        this.isMinimumHold = LeaseRules.isMinimumHold(record);
    }

    /** Each row has a name and a value. */
    static List<List<String>> of(RecordView view) {
        RecordFacts facts = new RecordFacts(view);
        facts.addState();
        facts.addOtherParties();
        facts.addGrant();
        return facts.rows;
    }

    private void addState() {
        add("Key", view.key());
        add("State", view.state());
        if (isMinimumHold) {
            add(
                    "Job",
                    "has finished"
                            + (isTaken
                                    ? "; its minimum hold keeps the key taken, and 'leasehold revoke' frees it safely"
                                    : ""));
        }
        record.holder().ifPresent(holder -> {
            add(isTaken ? "Holder" : "Last holder", holder.text());
            add(isTaken ? "Since" : "Last grant", time(record.acquiredAt()));
        });
        Instant end = record.expiresAt();
        if (view.state().equals("overdue")) {
            String why = end.isAfter(view.now()) ? "none, because its process has ended" : "none since " + time(end);
            add("Time left", why + "; the key can be taken");
        } else if ((isTaken || view.state().equals("reserved")) && !view.isOver()) {
            add("Time left", between(view.now(), end));
        } else if (view.state().equals("free") && view.mayBeWatchedFirst()) {
            add("Next caller", "gets the key, on some stores after watching it for one ttl");
        }
    }

    private void addOtherParties() {
        record.revoked().ifPresent(revoked -> {
            String how = "by " + revoked.who() + ", " + time(revoked.at()) + ": " + revoked.why();
            if (view.isOfThisLease(revoked)) {
                add("Revoked", how);
            } else {
                add("Lease before", "revoked " + how);
            }
        });
        record.reservedFor().ifPresent(holder -> add("Reserved for", holder.text()));
        List<String> waiters = view.waitersWithHints();
        for (int i = 0; i < waiters.size(); i++) {
            add(i == 0 ? "Waiting" : "", waiters.get(i));
        }
    }

    private void addGrant() {
        if (record.holder().isPresent() && !isMinimumHold) {
            add("Ttl", Durations.text(record.ttl()));
        }
        if (record.token().isPresent()) {
            add("Fencing token", view.token());
        }
        if (record.term() > 1) {
            add("Term", Long.toString(record.term()));
        }
        record.leaseId().filter(id -> !isMinimumHold).ifPresent(id -> add("Lease id", id.toString()));
        new TreeMap<>(record.attributes()).forEach((name, value) -> {
            if (!name.equals(LeaseSpec.MINIMUM_HOLD)) {
                add(name, name.equals(LeaseSpec.SHORT_LIVED) ? "yes" : value);
            }
        });
    }

    private void add(String name, String value) {
        rows.add(List.of(name, value));
    }

    /** The holder's clock may be ahead of ours. */
    private String time(Instant then) {
        return then.truncatedTo(ChronoUnit.SECONDS)
                + (then.isAfter(view.now()) ? "" : " (" + between(then, view.now()) + " ago)");
    }

    private static String between(Instant from, Instant until) {
        return Durations.rounded(Duration.between(from, until));
    }
}
