package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.RunningClock;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Version;
import java.time.Duration;
import java.util.Optional;

/**
 * Finds the limits for the first grant of a key. Used by one thread, once.
 *
 * <p>The token of a first grant has to be above those from before the key was forgotten. The record of the cleanup tells how high they were, and it has
 * the store's lowest term. It is always written before a key is forgotten. So a remembered copy will do if the store compares its version together with
 * the grant ({@link RecordStore#create}). In other stores it counts only if it is read while the key has a record already: then nobody can forget the
 * key unnoticed. There the call first creates a record without a grant.
 */
final class FirstGrant {

    /** Other clients can change the record of the cleanup within each round trip. The way with an empty record does not depend on its version. */
    private static final int GUARDED_TRIES = 2;

    /** In the year 2255. A clock beyond that is wrong, and JavaScript and Lua could not count on from its token. */
    private static final long LATEST_MICROS = 9_000_000_000_000_000L;

    private final Protocol protocol;
    private final CasLoop<?> call;

    /**
     * What the record of the cleanup demands. It holds until the call learns another state of its key.
     *
     * @param floor the minimum generation
     * @param guard the version that the record of the cleanup must have when the grant creates the key
     */
    record Limits(long lowestTerm, long floor, Optional<Version> guard) {
        static final Limits NONE = new Limits(1, 1, Optional.empty());
    }

    /** The call sends the requests, within its timeout. */
    FirstGrant(Protocol protocol, CasLoop<?> call) {
        this.protocol = protocol;
        this.call = call;
    }

    static boolean is(LeaseRecord before, LeaseRecord next) {
        return before.generation() == 0 && next.namesLease() && !before.key().equals(LeaseAdmin.CLEANUP);
    }

    /**
     * Reads the record of the cleanup, unless a remembered one will do.
     *
     * @param version of the call's key
     * @return empty if the call has to create a record without a grant first
     */
    Optional<Limits> limits(Version version, long term) throws InterruptedException {
        boolean isAbsent = version.equals(Version.ABSENT);
        Optional<Known> compared = isAbsent && triesOneWrite() ? cleanupToCompare(term) : Optional.empty();
        if (compared.isEmpty() && isAbsent && protocol.mayHaveForgotten) {
            return Optional.empty();
        }
        LeaseRecord cleanup = (compared.isPresent() ? compared.get() : readCleanup()).record();
        protocol.records.forget(call.key);
        return Optional.of(new Limits(cleanup.term(), floorOf(cleanup), compared.map(Known::version)));
    }

    private boolean triesOneWrite() {
        return protocol.store.canCreate(call.key) && (call.refusals() < GUARDED_TRIES || !protocol.mayHaveForgotten);
    }

    private long floorOf(LeaseRecord cleanup) {
        RecordStore store = protocol.store;
        Life life = store.life(LeaseAdmin.CLEANUP);
        long counted = protocol.mayHaveForgotten ? store.leastFirstGeneration() : 0;
        // A store with a clock or a count of its own relies on no generation being ahead of that.
        long floor = life.equals(Life.ENDLESS) && counted == 0 ? floorByTime() : Math.max(1, counted);
        if (!protocol.mayHaveForgotten) {
            return floor;
        }
        return Math.max(floor, Math.max(cleanup.generation() + 1, life.leastGeneration(cleanup)));
    }

    /** Is above the generations of a record that the store has lost, because no key gets a million grants a second. */
    private long floorByTime() {
        long micros = protocol.clock instanceof RunningClock clock ? clock.wallMicros() : 1;
        return micros > 0 && micros < LATEST_MICROS ? micros : 1;
    }

    /**
     * The record of the cleanup, which is created if there is none: not every store can compare what is absent. A remembered one is not used to refuse a
     * term. Empty if this client may not write it.
     */
    private Optional<Known> cleanupToCompare(long term) throws InterruptedException {
        Optional<Known> remembered = protocol.records
                .recall(LeaseAdmin.CLEANUP)
                .filter(known -> isStored(known) && known.record().term() <= term);
        if (remembered.isPresent()) {
            return remembered;
        }
        Known cleanup = readCleanup();
        if (isStored(cleanup)) {
            return Optional.of(cleanup);
        }
        LeaseRecord empty =
                cleanup.record().toBuilder().attributes(Cleanup.UNLISTED).build();
        Optional<Version> created;
        Duration left = call.timeLeft();
        try { // once, because a client without the right needs its time for the other way
            created = protocol.store
                    .compareAndSet(LeaseAdmin.CLEANUP, Version.ABSENT, empty, left)
                    .version();
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            return Optional.empty(); // if the store is away, the next request tells
        }
        created.ifPresent(version -> protocol.records.learn(empty, version));
        return Optional.of(created.isPresent() ? new Known(empty, created.get()) : readCleanup())
                .filter(FirstGrant::isStored);
    }

    private static boolean isStored(Known known) {
        return !known.version().equals(Version.ABSENT);
    }

    /** Without a record of the cleanup, nothing was ever forgotten, and the lowest term is 1. */
    private Known readCleanup() throws InterruptedException {
        Known cleanup = call.read(LeaseAdmin.CLEANUP)
                .map(stored -> new Known(stored.record(), stored.version()))
                .orElseGet(() -> new Known(LeaseRecord.neverUsed(LeaseAdmin.CLEANUP), Version.ABSENT));
        protocol.records.learn(cleanup.record(), cleanup.version());
        return cleanup;
    }
}
