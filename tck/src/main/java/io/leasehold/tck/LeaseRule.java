package io.leasehold.tck;

import io.leasehold.Capability;
import io.leasehold.internal.Internal;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;

/**
 * A test of a rule of the contract. Several tests may prove one rule; it passes if all of them do. The test's name begins with the
 * rule's id: {@code r5_3_} for rule 5.3. A comment says what the name leaves open.
 *
 * @hidden
 */
@Test
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Internal
public @interface LeaseRule {

    /** {@return the rule's id, as in {@code docs/SPEC.md}; for a rule of stores, S and a number} */
    String id();

    /** {@return how binding the rule is} */
    Level level() default Level.REQUIRED;

    /** {@return who has to keep the rule} */
    Side side() default Side.SPI;

    /** {@return the capabilities that a provider must declare for this test to run, and that are proved if it passes} */
    Capability[] proves() default {};

    /**
     * How binding a rule is.
     *
     * @hidden
     */
    enum Level {
        /** Every provider keeps it. */
        REQUIRED,
        /** Kept by providers that declare the capability. */
        OPTIONAL,
        /** Checked over many random runs. */
        STOCHASTIC
    }

    /**
     * Who has to keep a rule.
     *
     * @hidden
     */
    enum Side {
        /** The store below the provider. */
        STORE,
        /** The provider. */
        SPI,
        /** The client engine, over this provider. */
        ENGINE,
        /** The gate at the resource. */
        GATE
    }
}
