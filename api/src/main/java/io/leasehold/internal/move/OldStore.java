package io.leasehold.internal.move;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** The store that a client moves from. It says whether a move really comes from there. After the switch, it may be gone. Thread-safe. */
final class OldStore {

    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(5);

    final String address;
    private final Supplier<Store> opener;
    private volatile Optional<Store> store = Optional.empty();
    private volatile boolean isClosed;
    private volatile boolean isSilent;

    OldStore(Supplier<Store> opener, String address) {
        this.opener = opener;
        this.address = address;
    }

    /** Does nothing if it is open. Only one thread calls this at a time. */
    void open() {
        if (store.isEmpty()) {
            store = Optional.of(opener.get());
        }
        if (isClosed) {
            close();
        }
    }

    Optional<Store> ifOpened() {
        return store;
    }

    Store get() {
        return store.orElseThrow(() -> new LeaseUnavailableException("the old store cannot be opened"));
    }

    Optional<LeaseRecord> inspect(String key) throws InterruptedException {
        try {
            Optional<LeaseRecord> record = get().ask(client -> client.inspect(key));
            isSilent = false;
            return record;
        } catch (LeaseUnavailableException e) {
            metOutage();
            throw e;
        }
    }

    void metOutage() {
        isSilent = true;
    }

    /** Whether the last request got no answer. */
    boolean isSilent() {
        return isSilent;
    }

    Optional<MoveRecord> move() throws InterruptedException {
        return inspect(MoveRecord.KEY).flatMap(MoveRecord::in);
    }

    /** Asks the store whether the move of this record of the new store comes from it. */
    boolean isSourceOf(MoveRecord target) throws InterruptedException {
        Optional<MoveRecord> own = move();
        if (own.isEmpty()) { // the closed store may have been wiped
            return !target.needsOldStore() && StoreAddress.match(address, target.source()) && isUnused(target);
        }
        return own.get().leadsTo(target)
                || own.get().before().filter(last -> last.leadsTo(target)).isPresent();
    }

    /** A late write of a client with both stores is no use. */
    private boolean isUnused(MoveRecord move) throws InterruptedException {
        AtomicBoolean isUnused = new AtomicBoolean(true);
        get().client().admin().scan("", PAGE_TIMEOUT, (records, damaged) -> {
            if (records.stream()
                            .anyMatch(record -> record.generation() > 0
                                    && move.markIn(record.attributes()).isEmpty())
                    || !damaged.isEmpty()) {
                isUnused.set(false);
            }
        });
        return isUnused.get();
    }

    void close() {
        isClosed = true;
        store.ifPresent(opened -> opened.client().close());
    }
}
