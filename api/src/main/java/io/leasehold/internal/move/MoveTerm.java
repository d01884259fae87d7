package io.leasehold.internal.move;

import java.util.function.LongSupplier;

/**
 * The term of a lease that the move itself takes. Only such a spec may use a store that the move has closed or reserved.
 *
 * @param lowest the store's lowest term, as far as the move has set it
 */
public record MoveTerm(long term, long lowest) implements LongSupplier {

    /** Says nothing about the store's lowest term. */
    public MoveTerm(long term) {
        this(term, 1);
    }

    @Override
    public long getAsLong() {
        return term;
    }
}
