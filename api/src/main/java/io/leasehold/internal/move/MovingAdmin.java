package io.leasehold.internal.move;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What operators may do through a client that moves. After the switch, all of it concerns the new store alone. Thread-safe. */
final class MovingAdmin implements LeaseAdmin, GracePeriods {

    private final Stores stores;
    private final MovingView view;

    MovingAdmin(Stores stores, MovingView view) {
        this.stores = stores;
        this.view = view;
    }

    private LeaseAdmin ofNew() {
        return stores.next.client().admin();
    }

    /** The store that has every holder, as long as the switch has not begun. */
    private LeaseAdmin deciding() throws InterruptedException {
        return stores.current().needsOldStore() ? stores.old().client().admin() : ofNew();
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
        Map<String, LeaseRecord> records = view.read(client -> client.admin().list(prefix, timeout, unreadable).stream()
                .collect(Collectors.toMap(LeaseRecord::key, record -> record)));
        return List.copyOf(new TreeMap<>(records).values());
    }

    @Override
    public void scan(String prefix, Duration timeout, Visitor visitor) throws InterruptedException {
        MoveRecord move = stores.current();
        if (!move.needsOldStore()) {
            ofNew().scan(prefix, timeout, visitor);
        } else if (move.oldLeads()) {
            deciding()
                    .scan(
                            prefix,
                            timeout,
                            (records, unreadable) -> visitor.visit(
                                    records.stream()
                                            .map(record -> MovingView.shown(move, record))
                                            .toList(),
                                    unreadable));
        } else {
            scanBoth(prefix, timeout, visitor);
        }
    }

    /** A key's record comes from both stores, so the visitor gets all at once. */
    private void scanBoth(String prefix, Duration timeout, Visitor visitor) throws InterruptedException {
        List<InvalidLeaseRecordException> unreadable = new ArrayList<>();
        Map<String, LeaseRecord> merged = view.read(client -> {
            Map<String, LeaseRecord> records = new TreeMap<>();
            client.admin().scan(prefix, timeout, (page, damaged) -> {
                page.forEach(record -> records.put(record.key(), record));
                unreadable.addAll(damaged);
            });
            return records;
        });
        visitor.visit(List.copyOf(merged.values()), unreadable);
    }

    @Override
    public Optional<LeaseRecord> revoke(String key, RevokeOrder order, Duration timeout) throws InterruptedException {
        Optional<LeaseRecord> inOld = stores.current().needsOldStore()
                ? stores.old().ask(client -> client.admin().revoke(key, order, timeout))
                : Optional.empty();
        Optional<LeaseRecord> inNew = stores.next.ask(client -> client.admin().revoke(key, order, timeout));
        return inOld.or(() -> inNew);
    }

    @Override
    public LeaseRecord publishTerm(String key, long term, Duration timeout) throws InterruptedException {
        return afterSwitch().publishTerm(key, term, timeout);
    }

    @Override
    public long raiseLowestTerm(long term, Duration timeout, Consumer<InvalidLeaseRecordException> unreadable)
            throws InterruptedException {
        return afterSwitch().raiseLowestTerm(term, timeout, unreadable);
    }

    private LeaseAdmin afterSwitch() throws InterruptedException {
        if (stores.current().needsOldStore()) {
            throw new IllegalArgumentException(
                    "the two stores of a move have different terms; name one store alone, or wait for the switch");
        }
        return ofNew();
    }

    @Override
    public Forgotten forget(String prefix, Duration idle, Duration timeout) throws InterruptedException {
        return deciding().forget(prefix, idle, timeout);
    }

    @Override
    public Optional<Instant> serverTime(Duration timeout) throws InterruptedException {
        return deciding().serverTime(timeout);
    }

    @Override
    public Status gracePeriod(Duration timeout) throws InterruptedException {
        Status ofNew = stores.next.ask(client -> GracePeriods.of(client, timeout));
        return ofNew.left().isZero() && stores.current().needsOldStore()
                ? stores.old().ask(client -> GracePeriods.of(client, timeout))
                : ofNew;
    }

    @Override
    public Optional<Duration> sinceLoss() throws InterruptedException {
        Optional<Duration> ofNew =
                stores.next.ask(client -> GracePeriods.of(client).sinceLoss());
        Optional<Duration> ofOld = stores.current().needsOldStore()
                ? stores.old().ask(client -> GracePeriods.of(client).sinceLoss())
                : Optional.empty();
        return Stream.concat(ofNew.stream(), ofOld.stream()).min(Duration::compareTo);
    }

    /** Asks the stores that {@link MovingView} has just read. */
    @Override
    public void requireNone(Collection<String> keys, Duration ttl, Supplier<Duration> lately)
            throws InterruptedException {
        Optional<MoveRecord> move = stores.known().filter(MoveRecord::needsOldStore);
        if (move.isPresent()) {
            GracePeriods.of(stores.old().client()).requireNone(keys, ttl, lately);
        }
        if (move.filter(MoveRecord::oldLeads).isEmpty()) {
            GracePeriods.of(stores.next.client()).requireNone(keys, ttl, lately);
        }
    }

    @Override
    public List<String> advice(Duration timeout) throws InterruptedException {
        List<String> advice = new ArrayList<>();
        for (Store store :
                stores.current().needsOldStore() ? List.of(stores.old(), stores.next) : List.of(stores.next)) {
            store.ask(client -> client.admin().advice(timeout)).forEach(text -> advice.add(store.name() + ": " + text));
        }
        return advice;
    }
}
