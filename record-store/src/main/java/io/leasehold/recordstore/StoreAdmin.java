package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.internal.CachedLowestTerm;
import io.leasehold.internal.GracePeriods;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What operators may do to the leases in a store. Thread-safe. */
final class StoreAdmin implements LeaseAdmin, CachedLowestTerm, GracePeriods {

    private static final Logger LOG = LoggerFactory.getLogger(StoreAdmin.class);

    private final RecordStore store;
    private final Protocol protocol;
    private final RecordScan scan;
    private final Runnable requireOpen;
    private final BooleanSupplier forgetsKeys;

    StoreAdmin(Protocol protocol, Runnable requireOpen, BooleanSupplier forgetsKeys) {
        this.store = protocol.store;
        this.protocol = protocol;
        this.scan = new RecordScan(protocol);
        this.requireOpen = requireOpen;
        this.forgetsKeys = forgetsKeys;
    }

    @Override
    public List<LeaseRecord> list(String prefix, Duration timeout) throws InterruptedException {
        return list(prefix, timeout, unreadable -> {
            throw unreadable;
        });
    }

    @Override
    public List<LeaseRecord> list(String prefix, Duration timeout, Consumer<InvalidLeaseRecordException> unreadable)
            throws InterruptedException {
        requireOpen.run();
        Deadline deadline = within(timeout);
        Map<String, LeaseRecord> records = new TreeMap<>();
        // nothing says that a record without a key belongs to the prefix
        Consumer<InvalidLeaseRecordException> nameless =
                prefix.isEmpty() ? unreadable : damage -> LOG.warn("{}", damage.getMessage());
        scan.forEachPage(prefix, () -> deadline.required("listing the keys"), nameless, page -> {
            listed(scan.read(page, deadline, unreadable)).forEach(record -> records.put(record.key(), record));
        });
        return List.copyOf(records.values());
    }

    @Override
    public void scan(String prefix, Duration timeout, Visitor visitor) throws InterruptedException {
        requireOpen.run();
        List<InvalidLeaseRecordException> unreadable = new ArrayList<>();
        scan.forEachPage(prefix, () -> within(timeout).required("listing the keys"), unreadable::add, page -> {
            List<LeaseRecord> records = listed(scan.read(page, within(timeout), unreadable::add));
            visitor.visit(records, List.copyOf(unreadable));
            unreadable.clear();
        });
        if (!unreadable.isEmpty()) {
            visitor.visit(List.of(), List.copyOf(unreadable));
        }
    }

    private Deadline within(Duration timeout) {
        return new Deadline(timeout, protocol.clock);
    }

    private static List<LeaseRecord> listed(List<RecordScan.Row> rows) {
        return rows.stream()
                .filter(row -> isListed(row.record()))
                .map(RecordScan.Row::shown)
                .toList();
    }

    private static boolean isListed(LeaseRecord record) {
        boolean isUnlisted = record.key().equals(CLEANUP) && record.attributes().equals(Cleanup.UNLISTED);
        return !Protocol.isUnused(record) && !Session.isSession(record) && !isUnlisted;
    }

    @Override
    public Optional<LeaseRecord> revoke(String key, RevokeOrder order, Duration timeout) throws InterruptedException {
        requireOpen.run();
        requirePrintable("who", order.who());
        requirePrintable("why", order.why());
        return protocol.revoke(Session.requireNoSession(key), order, timeout);
    }

    /** As JSON, control characters could leave no room in the record for what later writes add. */
    private static void requirePrintable(String what, String text) {
        text.chars().filter(Character::isISOControl).findFirst().ifPresent(c -> {
            throw new IllegalArgumentException(
                    "%s of the revocation contains the control character U+%04X; none is allowed".formatted(what, c));
        });
    }

    @Override
    public List<String> advice(Duration timeout) throws InterruptedException {
        requireOpen.run();
        return store.advice(timeout);
    }

    @Override
    public Optional<Instant> serverTime(Duration timeout) throws InterruptedException {
        requireOpen.run();
        return RecordScan.answerOf(
                "the clock of the store could not be read", () -> protocol.retries.send(timeout, store::time));
    }

    @Override
    public LeaseRecord publishTerm(String key, long term, Duration timeout) throws InterruptedException {
        requireOpen.run();
        return protocol.publishTerm(Session.requireNoSession(key), requireTerm(term), timeout);
    }

    @Override
    public Optional<Long> cachedLowestTerm() {
        return protocol.records.recall(CLEANUP).map(known -> known.record().term());
    }

    @Override
    public Status gracePeriod(Duration timeout) throws InterruptedException {
        requireOpen.run();
        return protocol.grace.gracePeriod(timeout);
    }

    @Override
    public Optional<Duration> sinceLoss() throws InterruptedException {
        requireOpen.run();
        return protocol.grace.sinceLoss();
    }

    @Override
    public void requireNone(Collection<String> keys, Duration ttl, Supplier<Duration> lately)
            throws InterruptedException {
        protocol.grace.requireNone(keys, ttl, lately);
    }

    @Override
    public Watch watchEpoch(Runnable mayBeNew) {
        return protocol.grace.watchEpoch(mayBeNew);
    }

    private static long requireTerm(long term) {
        if (term < 1) {
            throw new IllegalArgumentException("term is " + term + "; the minimum is 1");
        }
        return term;
    }

    @Override
    public long raiseLowestTerm(long term, Duration timeout, Consumer<InvalidLeaseRecordException> unreadable)
            throws InterruptedException {
        requireOpen.run();
        // must precede the scan: a first grant then either reads this term, or has a record that the scan finds
        long lowest = protocol.publishTerm(CLEANUP, requireTerm(term), Cleanup.UNLISTED, timeout)
                .term();
        scan.forEachPage("", () -> within(timeout).required("listing the keys"), unreadable, page -> {
            for (RecordScan.Row row : scan.read(page, within(timeout), unreadable)) {
                if (row.record().term() < lowest && !Session.isSession(row.record())) {
                    try {
                        LeaseRecord unused = protocol.publishTerm(row.record().key(), lowest, timeout);
                    } catch (InvalidLeaseRecordException e) {
                        unreadable.accept(e);
                    }
                }
            }
        });
        return lowest;
    }

    @Override
    public Forgotten forget(String prefix, Duration idle, Duration timeout) throws InterruptedException {
        requireOpen.run();
        if (!forgetsKeys.getAsBoolean()) {
            return LeaseAdmin.super.forget(prefix, idle, timeout);
        }
        if (idle.isNegative()) {
            throw new IllegalArgumentException("idle is " + Durations.text(idle) + "; the minimum is 0");
        }
        return new Cleanup(protocol, scan, prefix, idle, timeout).run();
    }
}
