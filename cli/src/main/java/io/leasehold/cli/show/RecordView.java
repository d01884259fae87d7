package io.leasehold.cli.show;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.local.LocalProcesses;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.spi.LeaseRules;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Shows the record of a key to people and to scripts, at a time by the clock of this host.
 *
 * @param damage why the record cannot be read; empty if it can
 * @param isHolderGone whether the process that holds the key has surely ended
 */
public record RecordView(LeaseRecord record, Instant now, String damage, boolean isHolderGone) {

    /** The order in which states need attention. */
    public static final List<String> STATES = List.of(
            "unreadable", "overdue", "revoked", "reserved", "held", "minimum-hold", "finished", "free", "unused");

    public RecordView(LeaseRecord record, Instant now) {
        this(record, now, "", !LeaseRules.isMinimumHold(record) && isGone(record.process()));
    }

    /** Leaves out the record of the cleanup, which is no key of an application. */
    public static List<LeaseRecord> ofApplications(List<LeaseRecord> records) {
        return records.stream()
                .filter(record -> !record.key().equals(LeaseAdmin.CLEANUP))
                .toList();
    }

    static boolean isGone(Optional<String> process) {
        return process.filter(LocalProcesses::isGone).isPresent();
    }

    public static RecordView of(InvalidLeaseRecordException unreadable) {
        String damage = unreadable.field() + " is " + unreadable.found() + "; needed: " + unreadable.expected();
        return new RecordView(LeaseRecord.neverUsed(unreadable.key()), Instant.EPOCH, damage, false);
    }

    /** The state that the record tells. {@code overdue} means that the lease should have been extended by now, by the wall clock of this process. */
    String stateInJson() {
        if (!damage.isEmpty()) {
            return "unreadable";
        }
        if (!record.namesLease()) {
            boolean isReserved =
                    record.reservedFor().isPresent() && record.expiresAt().isAfter(now);
            return record.generation() == 0 ? "unused" : isReserved ? "reserved" : "free";
        }
        if (record.revoked().map(LeaseRecord.Revocation::leaseId).equals(record.leaseId())) {
            return "revoked"; // the lease before this one may have been revoked, too
        }
        return record.expiresAt().isAfter(now) ? "held" : "overdue";
    }

    /** Whether the record still names a lease, which keeps nobody out any more. */
    boolean isOver() {
        return record.namesLease() && (isHolderGone || !record.expiresAt().isAfter(now));
    }

    /** Whether the next caller would get the key, although the record names a lease. */
    private boolean canBeTaken() {
        return isOver() && record.reservedFor().isEmpty();
    }

    /** Whether a lease or a reservation is over only by the clock of this host. On some stores, the next caller then watches it for one ttl first. */
    public boolean mayBeWatchedFirst() {
        return LeaseRules.signOfLife(record).isPresent()
                && !isHolderGone
                && !record.expiresAt().isAfter(now);
    }

    /** As {@link #stateInJson}, but a job that has finished does not look like one that runs or has died, and a revoked lease comes to an end. */
    public String state() {
        String plain = stateInJson();
        if (LeaseRules.isMinimumHold(record)) {
            return isOver() ? "finished" : "minimum-hold";
        } else if (isOver() && plain.equals("revoked")) {
            return canBeTaken() ? "free" : "reserved";
        }
        return isOver() ? "overdue" : plain;
    }

    /** For a table, in which {@code overdue} or {@code free} alone does not tell what a caller would find. */
    String holderWithHint() {
        if (state().equals("free") && mayBeWatchedFirst()) {
            return holder() + " (the next caller may wait one ttl)";
        }
        return holder() + (state().equals("overdue") && canBeTaken() ? " (can be taken)" : "");
    }

    /** In the order of the queue. Those whose process has ended are marked. */
    public List<String> waitersWithHints() {
        return record.queue().stream()
                .map(waiter -> waiter.holder().text() + (isGone(waiter.process()) ? " (has ended)" : ""))
                .toList();
    }

    /** The token that the holder's work had. A minimum hold is a grant of its own, which follows the job's. */
    public String token() {
        return record.token()
                .map(token -> LeaseRules.isMinimumHold(record) && token.generation() > 1
                        ? new FencingToken(token.term(), token.generation() - 1)
                        : token)
                .map(FencingToken::toString)
                .orElse("-");
    }

    /** A record also keeps the revocation of the lease before its own. */
    boolean isOfThisLease(LeaseRecord.Revocation revoked) {
        return record.leaseId().or(record::lastReleased).equals(Optional.of(revoked.leaseId()))
                || !revoked.at().isBefore(record.acquiredAt());
    }

    public String holder() {
        return record.holder().map(HolderId::text).orElse("-");
    }

    public String key() {
        return record.key();
    }

    /** The key, and what is wrong with its record. */
    String label() {
        return damage.isEmpty() ? key() : key() + ": " + damage;
    }

    /** One line with what people want to know first. */
    String line() {
        String holder = record.namesLease() ? " by " + holder() + " since " + record.acquiredAt() : "";
        String times = record.namesLease() ? ", beat " + record.beat() + ", expires " + record.expiresAt() : "";
        return key() + " " + state() + holder + ", token " + token() + times;
    }

    /** All that the record says. */
    public Map<String, Object> fields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("key", key());
        fields.put("state", stateInJson());
        if (LeaseRules.isMinimumHold(record)) {
            fields.put("minimumHold", true);
        }
        if (canBeTaken()) {
            fields.put("canBeTaken", true);
        }
        if (!damage.isEmpty()) {
            fields.put("why", damage);
            return fields;
        }
        fields.put("term", record.term());
        fields.put("generation", record.generation());
        record.token().ifPresent(token -> fields.put("token", token.text()));
        record.leaseId().ifPresent(id -> fields.put("leaseId", id.toString()));
        record.holder().ifPresent(holder -> fields.put("holder", holder.text()));
        if (record.generation() > 0) {
            fields.put("ttlMillis", record.ttl().toMillis());
            fields.put("beat", record.beat());
            fields.put("acquiredAt", record.acquiredAt());
            fields.put("expiresAt", record.expiresAt());
        }
        record.reservedFor().ifPresent(holder -> fields.put("reservedFor", holder.text()));
        if (!record.queue().isEmpty()) {
            fields.put(
                    "waiters",
                    record.queue().stream()
                            .map(waiter -> waiter.holder().text())
                            .toList());
        }
        record.revoked().ifPresent(revoked -> {
            String name = isOfThisLease(revoked) ? "revoked" : "previousRevoked";
            fields.put(name + "By", revoked.who());
            fields.put(name + "Why", revoked.why());
            fields.put(name + "At", revoked.at());
        });
        record.process().ifPresent(process -> fields.put("process", process));
        if (!record.attributes().isEmpty()) {
            fields.put("attributes", record.attributes());
        }
        RecipeKey.parse(key()).ifPresent(part -> fields.put("recipe", part.recipe()));
        return fields;
    }
}
