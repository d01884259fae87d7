package io.leasehold.spring.internal.startup;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.spring.LeaseSetupException;
import io.leasehold.spring.LeaseSpecs;
import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.method.LeasedMethod;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/** Checks a {@link Leased} method against the rest of the application, once all beans are known. */
public record StartupCheck(
        ConfigurableBeanFactory beans,
        Optional<LeaseClient> client,
        Supplier<LeaseSpecs> specs,
        Consumer<LeaseSetupException> onDoubt) {

    /** A lazy bean may belong to another profile, so a bean that its key lacks is only a probable mistake. */
    public void check(LeasedMethod method, boolean isLazy) {
        new KeyCheck(method, beans, !isLazy && !ApplicationTests.isStarting(), onDoubt).run();
        MethodWarnings.log(method);
        String name = ClassUtils.getQualifiedMethodName(method.method());
        client.ifPresent(known -> StoreLimits.requireOffered(known, method, name));
        specOf(method).ifPresent(spec -> {
            client.ifPresent(known -> StoreLimits.require(known, spec, name));
            if (method.hasFixedRate()
                    && !method.namesAtLeastFor()
                    && spec.minimumHold().isZero()) {
                onDoubt.accept(new LeaseSetupException(
                        name + " has a fixedRate and no atLeastFor, so each instance runs it once in each period",
                        onceInEachPeriod() + " If that is meant, write atLeastFor = \"0s\"."));
            }
        });
    }

    private String onceInEachPeriod() {
        return client.filter(known -> !ApplicationTests.isMock(known) && known.isLockService())
                        .isPresent()
                ? "A lock service cannot prevent that, so choose a store that keeps records."
                : "Set atLeastFor to a little less than the period, or use a cron expression.";
    }

    /** The text of a key with expressions stands for all its values. The application's own specs may not know that text. */
    private Optional<LeaseSpec> specOf(LeasedMethod method) {
        try {
            return Optional.of(method.spec(specs.get().of(method.key().text())));
        } catch (RuntimeException e) {
            return Optional.empty();
        }
    }
}
