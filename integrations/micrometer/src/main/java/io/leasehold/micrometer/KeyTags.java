package io.leasehold.micrometer;

import io.leasehold.recipe.RecipeKey;
import java.util.function.Function;

/** Gives the value of the tag {@code lease.key}. All keys of a recipe count as one, such as {@code outbox/~partitions}. */
final class KeyTags {

    private KeyTags() {}

    static String of(String key, Function<String, String> group) {
        return group.apply(RecipeKey.parse(key).map(RecipeKey::recipe).orElse(key));
    }
}
