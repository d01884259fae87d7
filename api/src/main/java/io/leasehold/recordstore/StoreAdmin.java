package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseRecord;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** What operators may do to the leases in a store. Thread-safe. */
final class StoreAdmin implements LeaseAdmin {

    private final RecordStore store;
    private final Protocol protocol;
    private final RecordScan scan;
    private final Runnable requireOpen;
    private final BooleanSupplier forgetsKeys;

    StoreAdmin(Protocol protocol, Runnable requireOpen, BooleanSupplier forgetsKeys) {
        this.store = protocol.store;
        this.protocol = protocol;
        this.scan = new RecordScan(store, protocol.memory);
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
        Deadline deadline = new Deadline(timeout, protocol.memory.clock);
        Map<String, LeaseRecord> records = new TreeMap<>();
        scan.forEachPage(prefix, deadline, page -> {
            for (RecordScan.Row row : scan.read(page, deadline, unreadable)) {
                LeaseRecord record = row.record();
                if (!Protocol.isUnused(record) && !Session.isSession(record)) {
                    records.put(
                            record.key(),
                            row.session().map(session -> session.shown(record)).orElse(record));
                }
            }
        });
        return List.copyOf(records.values());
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
        return RecordScan.answerOf("the clock of the store could not be read", () -> store.time(timeout));
    }

    @Override
    public LeaseRecord publishTerm(String key, long term, Duration timeout) throws InterruptedException {
        requireOpen.run();
        if (term < 1) {
            throw new IllegalArgumentException("term is " + term + "; the least is 1");
        }
        return protocol.publishTerm(Session.requireNoSession(key), term, timeout);
    }

    @Override
    public Forgotten forget(String prefix, Duration idle, Duration timeout) throws InterruptedException {
        requireOpen.run();
        if (!forgetsKeys.getAsBoolean()) {
            return LeaseAdmin.super.forget(prefix, idle, timeout);
        }
        if (idle.isNegative()) {
            throw new IllegalArgumentException("idle is " + Durations.text(idle) + "; the least is 0");
        }
        return new Cleanup(protocol, scan, prefix, idle, timeout).run();
    }
}
