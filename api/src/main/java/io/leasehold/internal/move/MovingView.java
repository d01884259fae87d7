package io.leasehold.internal.move;

import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.SeatKeys;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Answers reads from the store in which every holder is. That is the old store until the switch begins, and the new one after it. In between, it is
 * neither, and both are read. The step is read after the records, so that no holder who has left the old store is overlooked. Thread-safe.
 */
final class MovingView {

    private final Stores stores;

    MovingView(Stores stores) {
        this.stores = stores;
    }

    /** Sends the request to one store or both. */
    Map<String, LeaseRecord> read(Store.Request<Map<String, LeaseRecord>> request) throws InterruptedException {
        Map<String, LeaseRecord> ofOld = Map.of();
        if (!stores.isSwitched()) {
            try {
                ofOld = stores.old().ask(request);
            } catch (LeaseUnavailableException | IllegalStateException e) {
                if (stores.current().needsOldStore()) {
                    throw e;
                }
            }
        }
        MoveRecord move = stores.current();
        if (!move.needsOldStore()) {
            return stores.next.ask(request);
        }
        return combined(move, ofOld, move.oldLeads() ? Map.of() : stores.next.ask(request));
    }

    private static Map<String, LeaseRecord> combined(
            MoveRecord move, Map<String, LeaseRecord> ofOld, Map<String, LeaseRecord> ofNew) {
        Map<String, LeaseRecord> records = new LinkedHashMap<>(ofNew);
        ofOld.forEach((key, old) -> {
            LeaseRecord next = ofNew.get(key);
            records.put(key, next == null ? shown(move, old) : merged(move, old, next));
        });
        if (!move.oldLeads()) {
            records.replaceAll(
                    (key, record) -> SeatKeys.isSize(key) && !isOpenInBoth(move, ofOld.get(key), ofNew.get(key))
                            ? LeaseRecord.neverUsed(key)
                            : record);
        }
        return records;
    }

    /**
     * Until the old store is closed, an overlooked instance takes and reads seats there alone, and the terms of the new store mean nothing to it. So any
     * other block is shown as open, with the lowest term: whoever looks for holders reads its seats, and whoever sits down opens it in both stores.
     */
    private static boolean isOpenInBoth(MoveRecord move, @Nullable LeaseRecord old, @Nullable LeaseRecord next) {
        return old != null && old.term() >= move.closingTerm() && next != null && SeatKeys.isOpen(next);
    }

    /** A record of the old store, with the lease id that its holder knows. */
    static LeaseRecord shown(MoveRecord move, LeaseRecord old) {
        Optional<LeaseId> id = move.markIn(old.attributes());
        if (id.isEmpty()) {
            return old;
        }
        Map<String, String> attributes = new HashMap<>(old.attributes());
        attributes.remove(MoveRecord.ALSO_HELD);
        LeaseRecord.Builder shown = old.toBuilder().attributes(attributes);
        return (old.namesLease() ? shown.leaseId(id.get()) : shown).build();
    }

    private static LeaseRecord merged(MoveRecord move, LeaseRecord old, LeaseRecord next) {
        boolean wasLastInOldAlone =
                old.holder().isPresent() && move.markIn(old.attributes()).isEmpty();
        if (wasLastInOldAlone && old.namesLease()) {
            return old;
        }
        return wasLastInOldAlone && !next.namesLease()
                ? next.toBuilder().attributes(old.attributes()).build()
                : next;
    }
}
