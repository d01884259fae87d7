package io.leasehold.recipe;

import io.leasehold.HolderId;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.Internal;

/**
 * Two processes disagree about the number of permits or partitions. Give all processes the same number. To change the number of permits, declare the
 * former one with {@link Permits#changingFrom}. To change that of partitions, stop the other workers first. Nothing was granted.
 */
public final class CountMismatchException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    /**
     * Names both numbers and the other holder. Only the recipes call this.
     *
     * @hidden
     */
    @Internal
    public CountMismatchException(String name, RecipeKey.Kind kind, int count, LeaseRecord other) {
        super("'%s' has %d %s here, but %d for %s, which holds '%s'. All processes must agree; to change the number, %s"
                .formatted(
                        name,
                        count,
                        kind == RecipeKey.Kind.PERMITS ? "permits" : "partitions",
                        RecipeKey.countIn(other).orElse(0),
                        other.holder().map(HolderId::text).orElse("nobody"),
                        other.key(),
                        kind == RecipeKey.Kind.PERMITS
                                ? "declare the former one with changingFrom, or stop the others first"
                                : "stop the others first"));
    }
}
