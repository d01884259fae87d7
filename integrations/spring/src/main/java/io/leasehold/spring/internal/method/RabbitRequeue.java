package io.leasehold.spring.internal.method;

import io.leasehold.spring.internal.scope.CallOrigin;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;

/** Asks RabbitMQ's container to put a message back. Otherwise it may reject one whose listener has never run. */
@NullMarked
public final class RabbitRequeue {

    public static final String EXCEPTION = "org.springframework.amqp.ImmediateRequeueAmqpException";

    private RabbitRequeue() {}

    /** Returns what the method must throw in place of the cause. Empty unless it is a listener of RabbitMQ, or is called by one. */
    public static Optional<RuntimeException> of(LeasedMethod leased, Exception cause) {
        if (!EntryPoints.isRabbitListener(leased.method()) && !CallOrigin.isRabbit()) {
            return Optional.empty();
        }
        ClassLoader loader = leased.method().getDeclaringClass().getClassLoader();
        if (!ClassUtils.isPresent(EXCEPTION, loader)) {
            return Optional.empty();
        }
        Class<?> type = ClassUtils.resolveClassName(EXCEPTION, loader);
        String message = leased.method().getName() + " did not run, because a shutdown has ended its wait for the key";
        return Optional.ofNullable(ClassUtils.getConstructorIfAvailable(type, String.class, Throwable.class))
                .map(constructor -> (RuntimeException) BeanUtils.instantiateClass(constructor, message, cause));
    }
}
