package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.web.bind.annotation.PostMapping;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A method without a result meets a key that is taken. */
class VoidCallsTest {

    private final String store = UUID.randomUUID().toString();
    private Duration holdOfSpecs = Duration.ZERO;

    @AutoClose
    private final LeaseClient other = LeaseClient.open("local:" + store);

    @AutoClose
    private final Lease taken = other.tryAcquire("k").orElseThrow();

    @AutoClose
    private final Instance instance = Instance.of(
            store,
            context -> context.registerBean(
                    LeaseSpecs.class, () -> key -> LeaseSpec.of(key).minimumHold(holdOfSpecs)),
            Skips.class,
            Orders.class,
            Requests.class,
            ThreadPoolTaskScheduler.class);

    private final Orders orders = instance.bean(Orders.class);
    private final List<LeaseSkippedEvent> skips = instance.bean(Skips.class).events;

    VoidCallsTest() throws InterruptedException {}

    static class Skips {
        final List<LeaseSkippedEvent> events = new CopyOnWriteArrayList<>();

        @EventListener
        void note(LeaseSkippedEvent event) {
            events.add(event);
        }
    }

    static class Orders {
        @Leased("k")
        void ship(long id) {}

        @Leased("k")
        Mono<Void> shipLater(long id) {
            return Mono.empty();
        }

        @Leased(value = "k", waitFor = "1ms")
        void waiting() {}

        @PostMapping
        @Leased("k")
        void handler() {}

        @Leased("k")
        void sweep(Lease lease, Fence fence) {}

        @Leased(value = "k", ifTaken = Leased.IfTaken.SKIP)
        void skipping(long id) {}

        @Leased(value = "k", atLeastFor = "1m")
        void oncePerMinute(long id) {}

        @EventListener
        @Leased("k")
        public void started(ContextRefreshedEvent event) {}
    }

    static Stream<Named<Consumer<Orders>>> work() {
        return Stream.of(
                Named.of("a parameter", orders -> orders.ship(1)),
                Named.of("a Mono", orders -> orders.shipLater(1).block()),
                Named.of("a wait", Orders::waiting),
                Named.of("a web handler", Orders::handler));
    }

    @ParameterizedTest
    @MethodSource("work")
    void aCallWhoseWorkWouldBeLostThrows(Consumer<Orders> call) {
        assertThatThrownBy(() -> call.accept(orders)).isInstanceOf(LeaseHeldByOtherException.class);
        assertThat(skips).as("that of the start").hasSize(1);
    }

    @Test
    void aThreadOfReactorIsNoScheduler() {
        Mono<?> call = Mono.fromRunnable(() -> orders.ship(1)).subscribeOn(Schedulers.boundedElastic());
        assertThatThrownBy(call::block).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @EnableAsync
    static class Requests {
        @Async
        CompletableFuture<Void> handle(Runnable work) {
            work.run();
            return CompletableFuture.completedFuture(null);
        }
    }

    @Test
    void norIsAnAsyncMethodThatRunsInThePoolOfOne() {
        assertThatThrownBy(instance.bean(Requests.class).handle(() -> orders.ship(1))::join)
                .hasCauseInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void aProviderOfBeansIsNoStart() {
        BeanFactory beans = instance.beans();
        assertThatThrownBy(() -> beans.getBeanProvider(Orders.class).ifAvailable(bean -> bean.ship(1)))
                .isInstanceOf(LeaseHeldByOtherException.class);
    }

    static Stream<Named<Consumer<Orders>>> jobs() {
        return Stream.of(
                Named.of("no data", orders -> orders.sweep(null, null)),
                Named.of("SKIP", orders -> orders.skipping(1)),
                Named.of("a minimum hold", orders -> orders.oncePerMinute(1)));
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void aJobIsSkipped(Consumer<Orders> call) {
        call.accept(orders);
        assertThat(skips).hasSize(2);
    }

    @Test
    void aMinimumHoldOfTheSpecsCountsToo() {
        holdOfSpecs = Duration.ofMinutes(1);
        orders.ship(1);
        assertThat(skips).hasSize(2);
    }

    @ParameterizedTest
    @MethodSource("work")
    void theCallOfASchedulerIsSkipped(Consumer<Orders> call) throws Exception {
        instance.bean(ThreadPoolTaskScheduler.class)
                .schedule(() -> call.accept(orders), Instant.EPOCH)
                .get();
        ScheduledExecutorService own = Executors.newSingleThreadScheduledExecutor();
        try {
            own.schedule(() -> call.accept(orders), 0, TimeUnit.SECONDS).get();
        } finally {
            own.shutdown();
        }
        assertThat(skips).hasSize(3);
    }
}
