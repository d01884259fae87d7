package io.leasehold.spring.boot;

import io.leasehold.spring.LeaseSetupException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Prints a mistake and its cure in place of a stack trace. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class SetupFailureAnalyzer extends AbstractFailureAnalyzer<LeaseSetupException> {

    @Override
    protected FailureAnalysis analyze(Throwable failure, LeaseSetupException cause) {
        return new FailureAnalysis("Leasehold: " + cause.problem() + ".", cause.cure(), cause);
    }
}
