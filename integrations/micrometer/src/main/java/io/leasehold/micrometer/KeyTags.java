package io.leasehold.micrometer;

import io.leasehold.recipe.RecipeKey;
import java.util.function.Function;

/** Gives the value of the tag {@code lease.key}. All keys of a recipe count as one, such as {@code outbox/~partitions}. */
public final class KeyTags {

    private KeyTags() {}

    /**
     * Gives the first 50 keys a tag of their own even if they are short-lived, and groups only further ones.
     *
     * @return for the constructor of {@link LeaseholdMetrics} or {@link ObservedLeaseClient}
     */
    public static Function<String, String> firstKeys() {
        return new BoundedKeys(false);
    }

    static String of(String key, Function<String, String> group) {
        return group.apply(recipeOf(key));
    }

    /** An application's own function decides alone. */
    static void markShortLived(String key, Function<String, String> group) {
        if (group instanceof BoundedKeys bounded) {
            bounded.markShortLived(recipeOf(key));
        }
    }

    private static String recipeOf(String key) {
        return RecipeKey.parse(key).map(RecipeKey::recipe).orElse(key);
    }
}
