package io.leasehold.spring.internal.leader;

import io.leasehold.spring.internal.base.SpringInternals;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;

/** Finds out how long Spring would wait for a bean's stop callback. Spring Boot sets that with {@code spring.lifecycle.timeout-per-shutdown-phase}. */
public final class ShutdownTimeout {

    private static final Duration SPRING_BOOTS_DEFAULT = Duration.ofSeconds(30);

    private final @Nullable Object processor;

    /** Must run before the shutdown, in which Spring may no longer hand out its beans. */
    public ShutdownTimeout(BeanFactory beans) {
        String name = AbstractApplicationContext.LIFECYCLE_PROCESSOR_BEAN_NAME;
        processor = beans.containsBean(name) ? beans.getBean(name) : null;
    }

    Duration of(SmartLifecycle bean) {
        return processor instanceof DefaultLifecycleProcessor standard
                ? SpringInternals.shutdownTimeoutOf(standard, bean.getPhase()).orElse(SPRING_BOOTS_DEFAULT)
                : SPRING_BOOTS_DEFAULT;
    }
}
