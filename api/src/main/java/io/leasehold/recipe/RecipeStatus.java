package io.leasehold.recipe;

import io.leasehold.LeaseRecord;
import io.leasehold.internal.Internal;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Predicate;

/**
 * Sums up the records of one recipe for people: {@code 2 of 3 held, 1 waiting}. The records are no snapshot, so nothing may be decided by it. Immutable.
 *
 * @hidden
 */
@Internal
public final class RecipeStatus {

    private final RecipeKey any;
    private final OptionalInt count;

    /** The leases under which work runs. */
    private final Map<Part, Integer> atWork = new EnumMap<>(Part.class);

    private final int waiting;
    private final int overdue;

    private RecipeStatus(Collection<LeaseRecord> records, Predicate<LeaseRecord> isOverdue) {
        any = keyOf(records.stream()
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no record; the minimum is 1")));
        int waiters = 0;
        int silent = 0;
        boolean hasReader = false;
        for (LeaseRecord record : records) {
            RecipeKey key = keyOf(record);
            if (!key.recipe().equals(any.recipe())) {
                throw new IllegalArgumentException("'" + record.key() + "' is no key of '" + any.recipe() + "'");
            }
            boolean isLine = key.part() == Part.QUEUE || key.part() == Part.WRITER;
            waiters += isLine ? record.queue().size() : 0;
            hasReader |= key.part() == Part.SEAT && RecipeKey.isAtWork(record);
            if (record.namesLease() && isOverdue.test(record)) {
                silent++;
            } else if (RecipeKey.isAtWork(record)) {
                atWork.merge(key.part(), 1, Integer::sum);
            } else if (record.namesLease() && isLine) {
                waiters++;
            }
        }
        if (hasReader && atWork.remove(Part.WRITER) != null) {
            waiters++; // a writer has its key while it waits for the readers
        }
        waiting = waiters;
        overdue = silent;
        count = records.stream()
                .filter(record -> RecipeKey.countIn(record).isPresent())
                .max(Comparator.comparing(LeaseRecord::namesLease).thenComparing(LeaseRecord::acquiredAt))
                .map(RecipeKey::countIn)
                .orElse(OptionalInt.empty());
    }

    /**
     * Sums records up. Sends nothing.
     *
     * @param records one for each key that begins with {@link RecipeKey#recipe()}
     * @param isOverdue whether the lease that a record names should have been extended by now
     * @throws IllegalArgumentException if there is no record, or they are not all of one recipe
     */
    public static RecipeStatus of(Collection<LeaseRecord> records, Predicate<LeaseRecord> isOverdue) {
        return new RecipeStatus(records, isOverdue);
    }

    private static RecipeKey keyOf(LeaseRecord record) {
        return RecipeKey.parse(record.key())
                .orElseThrow(() -> new IllegalArgumentException("'" + record.key() + "' is no key of a recipe"));
    }

    /** As {@link RecipeKey#recipe()}. */
    public String recipe() {
        return any.recipe();
    }

    /** The key of the recipe's spec. */
    public String name() {
        return any.name();
    }

    public Kind kind() {
        return any.kind();
    }

    /** The number of permits or partitions, as the newest holder has it. Empty for other recipes, and if no record tells. */
    public OptionalInt count() {
        return count;
    }

    /** How many permits or partitions are held, or how many members, readers or writers there are. Overdue leases do not count. */
    public int held() {
        return switch (kind()) {
            case GROUP -> atWork(Part.SEAT);
            case PARTITIONS -> atWork(Part.PARTITION);
            case PERMITS -> atWork(Part.PERMIT);
            case READWRITE -> atWork(Part.SEAT) + atWork(Part.WRITER);
        };
    }

    private int atWork(Part part) {
        return atWork.getOrDefault(part, 0);
    }

    /** How many wait for a permit, or to read or write. Of the callers of one client, the records show only the first ones. */
    public int waiting() {
        return waiting;
    }

    /** How many of the recipe's leases should have been extended by now. */
    public int overdue() {
        return overdue;
    }

    /** A few words for people, without the name. */
    public String text() {
        String share = held() + (count.isPresent() ? " of " + count.getAsInt() : "") + " held";
        String work = switch (kind()) {
            case GROUP -> plural(held(), "member");
            case PARTITIONS -> share + ", " + plural(atWork(Part.SEAT), "worker");
            case PERMITS -> share;
            case READWRITE ->
                held() == 0 ? "no reader or writer" : plural(held(), atWork(Part.WRITER) > 0 ? "writer" : "reader");
        };
        return work
                + (waiting > 0 ? ", " + waiting + " waiting" : "")
                + (overdue > 0 ? ", " + overdue + " overdue" : "");
    }

    private static String plural(int number, String one) {
        return number + " " + one + (number == 1 ? "" : "s");
    }

    @Override
    public String toString() {
        return recipe() + ": " + text();
    }
}
