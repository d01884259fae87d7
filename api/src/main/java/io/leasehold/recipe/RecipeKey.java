package io.leasehold.recipe;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.DerivedKeyForm;
import io.leasehold.internal.Internal;
import io.leasehold.recipe.internal.RecipeAttributes;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * One of the keys that a recipe derives from its name, such as {@code exports/~permits/permit-2}. Tools use this to show a recipe as one thing.
 *
 * @param name the key of the recipe's spec
 * @param number tells the keys of one part apart; 0 if the part has only one
 * @hidden
 */
@Internal
public record RecipeKey(String name, Kind kind, Part part, int number) {

    /** The longest name of a recipe, in UTF-8 bytes. The rest of a key is left for what is derived. */
    public static final int MAX_NAME_BYTES = LeaseSpec.MAX_KEY_BYTES - 32;

    /**
     * The recipes that derive keys.
     *
     * @hidden
     */
    public enum Kind {
        /** {@link LeaseGroup} */
        GROUP,
        /** {@link Partitions} */
        PARTITIONS,
        /** {@link Permits} */
        PERMITS,
        /** {@link ReadWriteLeases} */
        READWRITE
    }

    /**
     * What a key is for.
     *
     * @hidden
     */
    public enum Part {
        /** Held by a member of a group, a worker or a reader. */
        SEAT,
        /** Its record says that the seats were doubled so many times. */
        SIZE,
        /** Held by whoever has a permit. */
        PERMIT,
        /** Held by the first who waits for a permit. The others wait for this key. */
        QUEUE,
        /** Held by the writer. Readers and writers who wait, wait for this key. */
        WRITER,
        /** Held by the owner of a partition. */
        PARTITION,
        /** Its record has a digest of the workers. */
        VIEW
    }

    /** Takes a key apart. Empty if no recipe has derived it. */
    public static Optional<RecipeKey> parse(String key) {
        return DerivedKeyForm.match(key)
                .map(parts -> new RecipeKey(
                        parts.group(1),
                        Kind.valueOf(parts.group(2).toUpperCase(Locale.ROOT)),
                        Part.valueOf(parts.group(3).toUpperCase(Locale.ROOT)),
                        Integer.parseInt(parts.group(4))));
    }

    /** Whether the record names a lease under which work may run: not one that a recipe holds for a moment for its own ends. */
    public static boolean isAtWork(LeaseRecord record) {
        return record.namesLease() && !record.attributes().containsKey(RecipeAttributes.PASSING);
    }

    /** The number of permits or partitions that the last holder of this record counted on. Empty if it does not tell. */
    public static OptionalInt countIn(LeaseRecord record) {
        OptionalInt changed = RecipeAttributes.numberIn(record, RecipeAttributes.NEW_COUNT);
        return changed.isPresent() ? changed : RecipeAttributes.numberIn(record, RecipeAttributes.COUNT);
    }

    /** Whether this text is what {@link #recipe()} gives for some key. */
    public static boolean isRecipe(String text) {
        return parse(text + "/seat-0").isPresent();
    }

    /**
     * Checks the name of a recipe.
     *
     * @throws IllegalArgumentException if it has more than {@value #MAX_NAME_BYTES} UTF-8 bytes
     */
    public static void requireName(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_NAME_BYTES) {
            throw new IllegalArgumentException(
                    "the name of a recipe has " + bytes + " UTF-8 bytes; the limit is " + MAX_NAME_BYTES);
        }
    }

    /** What all keys of the recipe begin with, without the last slash: {@code exports/~permits}. */
    public String recipe() {
        return name + "/~" + kind.name().toLowerCase(Locale.ROOT);
    }

    /** Whether the recipe only needs this key for itself, so that the application never gets a lease of it. */
    public boolean isInternal() {
        return switch (part) {
            case SIZE, QUEUE, VIEW -> true;
            case SEAT -> kind == Kind.PARTITIONS;
            case PERMIT, WRITER, PARTITION -> false;
        };
    }

    /** The key as the store has it. */
    public String key() {
        return recipe() + "/" + part.name().toLowerCase(Locale.ROOT) + "-" + number;
    }
}
