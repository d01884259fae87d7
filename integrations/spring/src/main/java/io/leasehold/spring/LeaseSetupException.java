package io.leasehold.spring;

import org.jspecify.annotations.Nullable;

/** Stops an application at its start, because an annotation or a property for leases is wrong. Spring Boot prints it as a failure analysis. */
public final class LeaseSetupException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    /** What is wrong. */
    private final String problem;

    /** What the developer should do. */
    private final String cure;

    /**
     * Describes a mistake.
     *
     * @param problem what is wrong, without a full stop
     * @param cure what the developer should do, as whole sentences
     */
    public LeaseSetupException(String problem, String cure) {
        this(problem, cure, null);
    }

    /**
     * Describes a mistake that another error has shown.
     *
     * @param problem what is wrong, without a full stop
     * @param cure what the developer should do, as whole sentences
     * @param cause that error
     */
    public LeaseSetupException(String problem, String cure, @Nullable Throwable cause) {
        super(problem + ". " + cure, cause);
        this.problem = problem;
        this.cure = cure;
    }

    /** {@return what is wrong} */
    public String problem() {
        return problem;
    }

    /** {@return what the developer should do} */
    public String cure() {
        return cure;
    }
}
