package io.leasehold.spring.boot;

import io.leasehold.spring.LeaseSetupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Warns of what works but is probably wrong. With {@code leasehold.strict}, it stops the application instead. */
record ProbableMistakes(Environment environment) {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseholdAutoConfiguration.class);

    void report(String problem, String cure) {
        report(new LeaseSetupException(problem, cure));
    }

    void report(LeaseSetupException mistake) {
        if (Binder.get(environment).bind("leasehold.strict", Boolean.class).orElse(false)) {
            throw new LeaseSetupException(
                    mistake.problem(), mistake.cure() + " Without leasehold.strict=true, this is only a warning.");
        }
        LOG.warn(mistake.getMessage());
    }
}
