package io.leasehold;

/**
 * The store cannot give a guarantee that Leasehold or the application requires: because of its kind or its settings, or
 * because it has lost data. A retry does not help. Change the store's settings or the requirement; after a loss of
 * data, raise the term.
 */
public final class UnsafeBackendException extends LeaseException {

    private static final long serialVersionUID = 1L;

    private final String subject;
    private final String found;
    private final String required;

    /**
     * Names what was found and what is required.
     *
     * @param subject the setting, capability or key
     */
    public UnsafeBackendException(String subject, String found, String required) {
        super(subject + ": found " + found + "; required " + required);
        this.subject = subject;
        this.found = found;
        this.required = required;
    }

    /** The setting, capability or key that is unsafe. */
    public String subject() {
        return subject;
    }

    /** Its value on the live back end. */
    public String found() {
        return found;
    }

    /** The value that would do. */
    public String required() {
        return required;
    }
}
