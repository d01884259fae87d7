package io.leasehold.recordstore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.spi.LeaseRules;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which changes of a key a waiter is told of. A heartbeat of the holder is not told: it only means that the lease lasts
 * longer, and it costs no request (rule 9.3). The record is remembered, so that a key which became free is taken with one write.
 * Nothing is granted here: every write compares the version.
 */
final class NotificationFilter implements Changes {

    private static final Logger LOG = LoggerFactory.getLogger(NotificationFilter.class);

    /** Which changes are told. */
    enum Interest {
        /** All but a heartbeat. */
        CHANGES,
        /** What may have freed the key, raised its term, or ended the wait of an attempt of this process. */
        FREE,
        /** As FREE, for a waiter that asks anyway when the watch begins. */
        TURN
    }

    private final String key;
    private final Interest interest;
    private final Runnable hint;
    private final Protocol protocol;

    @GuardedBy("this")
    private Optional<LeaseRecord> last = Optional.empty();

    NotificationFilter(String key, Interest interest, Runnable hint, Protocol protocol) {
        this.key = key;
        this.interest = interest;
        this.hint = hint;
        this.protocol = protocol;
    }

    @Override
    public void mayHaveChanged() {
        try {
            hint.run();
        } catch (RuntimeException e) {
            LOG.error("a watcher of '{}' failed", key, e);
        }
    }

    @Override
    public void wrote(Callable<Stored> now) {
        if (matters(now)) {
            mayHaveChanged();
        }
    }

    private synchronized boolean matters(Callable<Stored> now) {
        Optional<LeaseRecord> before = last;
        Stored stored;
        try {
            stored = now.call();
        } catch (Exception e) { // whoever reads the record is told what is wrong with it
            LOG.debug("an unreadable record was pushed for '{}'", key, e);
            last = Optional.empty();
            return true;
        }
        LeaseRecord record = stored.record();
        last = Optional.of(record);
        if (Session.isSession(record)) { // a waiter follows it only to know when its last heartbeat came
            protocol.expiry.saw(stored);
            return interest == Interest.CHANGES;
        }
        if (record.leaseId().filter(protocol.attempts::issued).isEmpty() && !isOutdated(record)) {
            protocol.records.learn(record, stored.version());
            protocol.expiry.saw(stored);
        }
        if (before.isEmpty()) {
            boolean staysWithOthers =
                    record.namesLease() && record.term() == record.grantedTerm() && !protocol.attempts.isTurn(record);
            return interest != Interest.TURN || !staysWithOthers;
        }
        return interest == Interest.CHANGES
                ? !isHeartbeat(before.get(), record)
                : concernsWaiters(before.get(), record);
    }

    /** A notification can arrive after that of a later grant. Remembering it would cost the next write a refusal. A deletion has the generation 0. */
    private boolean isOutdated(LeaseRecord record) {
        return record.generation() > 0
                && protocol.records
                        .recall(key)
                        .filter(known -> known.record().generation() > record.generation())
                        .isPresent();
    }

    private static boolean isHeartbeat(LeaseRecord before, LeaseRecord after) {
        return after.namesLease()
                && after.equals(before.toBuilder()
                        .beat(after.beat())
                        .expiresAt(after.expiresAt())
                        .session(after.session())
                        .build());
    }

    /** A write that leaves the key with others wakes nobody. Who waits under a lower term waits in vain, and so does who has lost its place. */
    private boolean concernsWaiters(LeaseRecord before, LeaseRecord after) {
        if (after.term() != before.term()
                || (protocol.attempts.isTurn(after) && after.generation() != before.generation())) {
            return true;
        }
        if (!after.namesLease()) {
            return after.reservedFor().isEmpty() || !LeaseRules.keepsAge(before, after);
        }
        // the first waiter has to know which session to follow
        boolean hasNewSession = !after.session().isEmpty() && !after.session().equals(before.session());
        return protocol.attempts.hasPlace(before)
                && (!protocol.attempts.hasPlace(after) || (hasNewSession && protocol.attempts.isFirst(after)));
    }
}
