package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.internal.Internal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The part that all gates share whose database can compare and set: it announces fences and prunes them. It is for the authors of gates; applications use
 * {@code MongoFencingGate} or {@code DynamoDbFencingGate}.
 *
 * <p>Your gate adds one thing. Each transaction of the application must commit only if the entry {@link #entryOf} still has the value {@link Fence#text()}.
 * If it has not, throw the {@link #refusal}.
 *
 * <p>A key without an entry may have been pruned, so it has to be above the floor. The gate first stores a provisional entry, with which nobody can commit,
 * and then reads the floors. A pruner raises the floor before it deletes. So either the gate sees that floor, or its provisional entry is gone.
 *
 * <p>The methods block, and pass on what the table throws. All may be repeated. Thread-safe if the table is.
 *
 * @hidden
 */
@Internal
public final class TableGate {

    private static final String FLOORS = "floors";
    private static final String KEY = "key:";

    /** Followed by a random id, a space and the fence. */
    private static final String PROVISIONAL = "new ";

    private static final int MAX_CONFLICTS = 100;

    private final Table table;

    /**
     * Texts by name. Each write is durable when it returns.
     *
     * @hidden
     */
    public interface Table {

        /** Returns the latest value, never that of a replica or a cache. */
        Optional<String> read(String name);

        /**
         * Returns a value that no failure can take back, but that may have been replaced since. Override it if that is cheaper than {@link #read}. After a
         * failed {@link #replace}, it has to catch up with the value that was in the way.
         */
        default Optional<String> readDurable(String name) {
            return read(name);
        }

        /** Stores a value if the present one is as expected, and returns whether it was. It must never be applied twice. */
        boolean replace(String name, Optional<String> expected, String value);

        /** Deletes the entry if it has that value, and returns whether it had. */
        boolean delete(String name, String expected);

        /** Passes each name with its value. */
        void forEach(BiConsumer<String, String> visitor);
    }

    /** Sends nothing. */
    public TableGate(Table table) {
        this.table = table;
    }

    /** {@return the name of a key's entry in the table} */
    public static String entryOf(String key) {
        return KEY + LeaseSpec.requireKey(key);
    }

    /**
     * Raises the gate to this fence.
     *
     * @throws StaleTokenException if a newer holder was here
     */
    public void announce(Fence fence) {
        String name = entryOf(fence.key());
        for (int conflicts = 0; conflicts < MAX_CONFLICTS; conflicts++) {
            // An old value does no harm: each change compares and sets, and each transaction checks the entry itself.
            Optional<String> found = table.readDurable(name);
            found.ifPresent(value -> GateCheck.require(fence, fenceIn(name, value)));
            if (found.equals(Optional.of(fence.text()))) {
                return;
            }
            String value = found.orElseGet(() -> PROVISIONAL + LeaseId.random() + " " + fence.text());
            if ((found.isPresent() || table.replace(name, found, value)) && raise(name, value, fence)) {
                return;
            }
        }
        throw tooManyConflicts(name);
    }

    /** False if the entry has changed meanwhile. */
    private boolean raise(String name, String value, Fence fence) {
        if (value.startsWith(PROVISIONAL)) {
            // must be the latest: an old floor would admit a pruned holder
            Floors floors = floorsIn(table.read(FLOORS));
            if (!floors.admits(fence) && !table.delete(name, value)) {
                return false; // a pruner may have entered this very holder before it raised the floor
            }
            floors.require(fence);
        }
        return table.replace(name, Optional.of(value), fence.text());
    }

    /** {@return the highest fence that was announced for a key, and not pruned} */
    public Optional<Fence> highest(String key) {
        return table.read(entryOf(key))
                .filter(value -> !value.startsWith(PROVISIONAL))
                .map(value -> fenceIn(entryOf(key), value));
    }

    /**
     * Reads why a transaction has not found its fence.
     *
     * @return a {@link StaleTokenException} if a newer holder was here, and a {@link LeaseUnavailableException} if the fence was not announced in time
     */
    public LeaseException refusal(Fence fence) {
        Optional<Fence> highest = highest(fence.key());
        try {
            GateCheck.require(
                    fence, highest.orElse(null), highest.isPresent() ? Floors.NONE : floorsIn(table.read(FLOORS)));
        } catch (StaleTokenException e) {
            return e;
        }
        return new LeaseUnavailableException(
                "the gate does not know " + fence + ", so nothing was written; announce it, read again and repeat");
    }

    /** As {@link FencingGate#prune}. */
    public long prune(LeaseClient leases, String prefix) throws Exception {
        return Pruning.run(new Entries(), leases, prefix);
    }

    private final class Entries implements Pruning.Entries {

        @Override
        public void forEach(Consumer<Fence> visitor) {
            table.forEach((name, value) -> {
                if (name.startsWith(KEY) && !value.startsWith(PROVISIONAL)) {
                    visitor.accept(fenceIn(name, value));
                }
            });
        }

        /** The provisional entry of a later holder must not keep this key from being spared. */
        @Override
        public void enter(Fence fence) {
            try {
                announce(fence);
            } catch (StaleTokenException e) {
                announce(e.highest());
            }
        }

        @Override
        public void raiseFloor(String prefix, FencingToken floor) {
            for (int conflicts = 0; conflicts < MAX_CONFLICTS; conflicts++) {
                Optional<String> found = table.read(FLOORS);
                if (table.replace(
                        FLOORS, found, floorsIn(found).raisedTo(prefix, floor).text())) {
                    return;
                }
            }
            throw tooManyConflicts(FLOORS);
        }

        @Override
        public long removeIf(Predicate<Fence> isPruned) {
            AtomicLong removed = new AtomicLong();
            table.forEach((name, value) -> {
                if (name.startsWith(KEY) && isPruned.test(fenceIn(name, value)) && table.delete(name, value)) {
                    removed.incrementAndGet();
                }
            });
            return removed.get();
        }
    }

    private static Fence fenceIn(String name, String value) {
        try {
            return Fence.parse(value.substring(value.lastIndexOf(' ') + 1));
        } catch (IllegalArgumentException e) {
            throw new InvalidLeaseRecordException(name.substring(KEY.length()), "entry of the gate", value, "a fence");
        }
    }

    private static Floors floorsIn(Optional<String> value) {
        try {
            return value.map(text -> Floors.parse(List.of(text.split("\n")))).orElse(Floors.NONE);
        } catch (IllegalArgumentException e) {
            throw new InvalidLeaseRecordException(
                    FLOORS, "entry of the gate", value.orElseThrow(), "lines of the form floor TOKEN:PREFIX");
        }
    }

    private static LeaseUnavailableException tooManyConflicts(String name) {
        return new LeaseUnavailableException(
                "the gate's entry '" + name + "' has changed during each of " + MAX_CONFLICTS + " tries");
    }
}
