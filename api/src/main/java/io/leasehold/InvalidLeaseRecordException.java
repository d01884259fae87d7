package io.leasehold;

/**
 * The stored record of a key cannot be read: it is damaged, belongs to another program, or has a newer format. The
 * client neither overwrites it nor treats the key as free. A retry does not help; an operator has to examine the
 * record.
 */
public final class InvalidLeaseRecordException extends LeaseException {

    private static final long serialVersionUID = 1L;

    private final transient String key;
    private final String field;
    private final String found;
    private final String expected;

    /**
     * Names the field, what was found and what was expected.
     *
     * @param field of the record, or {@code record} for the whole
     * @param found what is stored, shortened
     */
    public InvalidLeaseRecordException(String key, String field, String found, String expected) {
        super("the stored record of '" + key + "' has an invalid " + field + ": found " + found + ", expected "
                + expected + "; it was left as it is");
        this.key = key;
        this.field = field;
        this.found = found;
        this.expected = expected;
    }

    public String key() {
        return key;
    }

    /** The name of the field that is invalid, or {@code record} for the whole. */
    public String field() {
        return field;
    }

    /** What is stored, shortened. */
    public String found() {
        return found;
    }

    /** What would have been read. */
    public String expected() {
        return expected;
    }
}
