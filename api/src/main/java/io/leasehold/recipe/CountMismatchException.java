package io.leasehold.recipe;

import io.leasehold.HolderId;
import io.leasehold.LeaseRecord;

/**
 * Two processes disagree about the number of permits or partitions. Give all processes the same number. To change it,
 * stop those with the former one first. Nothing was granted.
 */
public final class CountMismatchException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    CountMismatchException(String name, String what, int count, LeaseRecord other) {
        super(
                "'%s' has %d %s here, but %d for %s, which holds '%s'. All processes must agree; to change the number, stop the others first"
                        .formatted(
                                name,
                                count,
                                what,
                                RecipeKey.countIn(other).orElse(0),
                                other.holder().map(HolderId::text).orElse("nobody"),
                                other.key()));
    }
}
