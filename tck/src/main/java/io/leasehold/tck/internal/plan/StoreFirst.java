package io.leasehold.tck.internal.plan;

import io.leasehold.tck.LeaseRule;
import io.leasehold.tck.LeaseRule.Side;
import java.util.Comparator;
import org.junit.jupiter.api.MethodDescriptor;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.MethodOrdererContext;

/** Runs the rules for stores before all others, by number; the others keep their order. */
public final class StoreFirst implements MethodOrderer {
    private static final Comparator<MethodDescriptor> BY_NUMBER =
            Comparator.comparing(method -> method.findAnnotation(LeaseRule.class)
                    .filter(rule -> rule.side() == Side.STORE)
                    .map(rule -> Integer.parseInt(rule.id().substring(1)))
                    .orElse(Integer.MAX_VALUE));

    @Override
    public void orderMethods(MethodOrdererContext context) {
        context.getMethodDescriptors().sort(BY_NUMBER);
    }
}
