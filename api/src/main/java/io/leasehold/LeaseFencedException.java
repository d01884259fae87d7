package io.leasehold;

/**
 * The caller's {@linkplain LeaseSpec#term(long) term} is lower than the one that was published for the key or for the
 * whole store. Either the caller's database has another writer now, or an operator has raised the term. A retry with
 * the same term never succeeds, so get the new term first.
 */
public final class LeaseFencedException extends LeaseException {

    private static final long serialVersionUID = 1L;

    private final transient String key;
    private final long attemptedTerm;
    private final long currentTerm;

    public LeaseFencedException(String key, long attemptedTerm, long currentTerm) {
        this(key, attemptedTerm, currentTerm, "");
    }

    /**
     * Also says what to do.
     *
     * @param cure ends the message, unless it is empty
     */
    public LeaseFencedException(String key, long attemptedTerm, long currentTerm, String cure) {
        super("term " + attemptedTerm + " for '" + key + "' is behind the published term " + currentTerm
                + (cure.isEmpty() ? "" : "; " + cure));
        this.key = key;
        this.attemptedTerm = attemptedTerm;
        this.currentTerm = currentTerm;
    }

    public String key() {
        return key;
    }

    /** The term of the caller. */
    public long attemptedTerm() {
        return attemptedTerm;
    }

    /** The term published for the key: the lowest one that can acquire it. */
    public long currentTerm() {
        return currentTerm;
    }
}
