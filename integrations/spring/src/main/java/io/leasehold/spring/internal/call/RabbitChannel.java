package io.leasehold.spring.internal.call;

import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import io.leasehold.spring.internal.base.SpringInternals;
import io.leasehold.spring.internal.base.TypeNames;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/**
 * Keeps a listener's thread until RabbitMQ has its message back. A container that gives up interrupts its listeners, and then closes their channels in
 * turn, which puts the messages back. Spring's retries would reject a message before that, whatever its listener throws.
 */
@NullMarked
final class RabbitChannel {

    private static final String REGISTRY = "org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry";
    private static final String CONTAINER = "org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer";

    private static final Duration MAX_WAIT = Duration.ofSeconds(10);
    private static final Duration PAUSE_IF_UNSEEN = Duration.ofSeconds(1);
    private static final Duration POLL = Duration.ofMillis(10);

    private RabbitChannel() {}

    /** Blocks until the channel of the calling thread is closed, unless its container goes on. Pauses if it cannot find that channel. */
    static void awaitEnd(BeanFactory beans) {
        Optional<BooleanSupplier> isClosing = beans instanceof SingletonBeanRegistry all ? find(all) : Optional.empty();
        // the container counts in real time, also if a test's clock is paused
        Deadline end = new Deadline(isClosing.isPresent() ? MAX_WAIT : PAUSE_IF_UNSEEN, LeaseClock.system());
        boolean isInterrupted = Thread.interrupted();
        while (!end.isOver() && isClosing.map(BooleanSupplier::getAsBoolean).orElse(true)) {
            LockSupport.parkNanos(POLL.toNanos());
            isInterrupted |= Thread.interrupted();
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static Optional<BooleanSupplier> find(SingletonBeanRegistry beans) {
        try {
            return Stream.of(beans.getSingletonNames())
                    .flatMap(name -> Stream.ofNullable(beans.getSingleton(name)))
                    .flatMap(bean -> TypeNames.isA(bean, REGISTRY) ? containersOf(bean) : Stream.of(bean))
                    .filter(bean -> TypeNames.isA(bean, CONTAINER))
                    .flatMap(container -> SpringInternals.channelOfThisThread(container).stream()
                            .<BooleanSupplier>map(channel -> () -> !is(container, "active") && is(channel, "open")))
                    .findFirst();
        } catch (BeansException e) { // another version of Spring AMQP, or a native image
            return Optional.empty();
        }
    }

    private static Stream<?> containersOf(Object registry) {
        return new BeanWrapperImpl(registry).getPropertyValue("listenerContainers") instanceof Collection<?> all
                ? all.stream()
                : Stream.empty();
    }

    private static boolean is(Object bean, String property) {
        return new BeanWrapperImpl(bean).getPropertyValue(property) instanceof Boolean value && value;
    }
}
