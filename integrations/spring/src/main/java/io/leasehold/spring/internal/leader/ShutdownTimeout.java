package io.leasehold.spring.internal.leader;

import java.lang.reflect.Method;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.util.ReflectionUtils;

/** Tells how long Spring would wait for a bean's stop callback. Spring Boot sets that with {@code spring.lifecycle.timeout-per-shutdown-phase}. */
public final class ShutdownTimeout {

    /** Is private, and the timeouts have no getter. */
    public static final String METHOD = "determineShutdownTimeout";

    private static final Duration SPRING_BOOTS_DEFAULT = Duration.ofSeconds(30);

    private final @Nullable Object processor;

    /** Must run before the shutdown, in which Spring may no longer hand out its beans. */
    public ShutdownTimeout(BeanFactory beans) {
        String name = AbstractApplicationContext.LIFECYCLE_PROCESSOR_BEAN_NAME;
        processor = beans.containsBean(name) ? beans.getBean(name) : null;
    }

    Duration of(SmartLifecycle bean) {
        Method timeout = ReflectionUtils.findMethod(DefaultLifecycleProcessor.class, METHOD, int.class);
        if (processor instanceof DefaultLifecycleProcessor
                && timeout != null
                && timeout.trySetAccessible()
                && ReflectionUtils.invokeMethod(timeout, processor, bean.getPhase()) instanceof Long millis) {
            return Duration.ofMillis(Math.max(0, millis));
        }
        return SPRING_BOOTS_DEFAULT;
    }
}
