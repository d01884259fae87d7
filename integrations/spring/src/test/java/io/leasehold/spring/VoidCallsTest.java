package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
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
import org.springframework.context.ApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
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
    private final Lease takenPermit = Permits.of(other, LeaseSpec.of("p"), 1).acquire(Duration.ZERO);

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

    static class OwnEvent extends ApplicationContextEvent {
        private static final long serialVersionUID = 1L;

        OwnEvent(ApplicationContext source) {
            super(source);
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

        @Leased(value = "k", atLeastFor = "1m", waitFor = "1ms")
        void oncePerMinuteAfterWait(long id) {}

        @Leased(value = "p", atLeastFor = "1m", permits = 1)
        void rateLimited(long id) {}

        @Leased(value = "p", atLeastFor = "1m", permits = 1)
        void rateLimitedSweep() {}

        @PostMapping
        @Leased(value = "k", atLeastFor = "1m")
        void handlerOncePerMinute() {}

        @Leased("k")
        void stopped(ContextClosedEvent event) {}

        @Leased("k")
        void onOwnEvent(OwnEvent event) {}

        @Leased("k")
        void onPayload(PayloadApplicationEvent<String> event) {}

        @Leased("k")
        int count() {
            return 1;
        }

        @EventListener
        @Leased("k")
        public void started(ContextRefreshedEvent event) {}
    }

    static Stream<Named<Consumer<Orders>>> work() {
        return Stream.of(
                Named.of("a parameter", orders -> orders.ship(1)),
                Named.of("a Mono", orders -> orders.shipLater(1).block()),
                Named.of("a wait", Orders::waiting),
                Named.of("a minimum hold and a wait", orders -> orders.oncePerMinuteAfterWait(1)),
                Named.of("a rate limit", orders -> orders.rateLimited(1)),
                Named.of("an event of the application", orders -> orders.onOwnEvent(null)),
                Named.of("an event with a payload", orders -> orders.onPayload(null)),
                Named.of("a web handler", Orders::handler));
    }

    @ParameterizedTest
    @MethodSource("work")
    void aCallWhoseWorkWouldBeLostThrows(Consumer<Orders> call) {
        assertThatThrownBy(() -> call.accept(orders))
                .isInstanceOf(LeaseHeldByOtherException.class)
                .hasMessageContainingAll("is held by", "ifTaken = SKIP");
        assertThat(skips).as("that of the start").hasSize(1);
    }

    @Test
    void aCallWithAResultGetsNoAdviceToSkip() {
        assertThatThrownBy(orders::count)
                .isInstanceOf(LeaseHeldByOtherException.class)
                .hasMessageNotContaining("SKIP");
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
                Named.of("an event of the stop", orders -> orders.stopped(null)),
                Named.of("a rate limit without data", Orders::rateLimitedSweep),
                Named.of("a web handler with a minimum hold", Orders::handlerOncePerMinute),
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
    void theCallOfASchedulerThrowsToo(Consumer<Orders> call) {
        Future<?> ofSpring =
                instance.bean(ThreadPoolTaskScheduler.class).schedule(() -> call.accept(orders), Instant.EPOCH);
        assertThatThrownBy(ofSpring::get).hasCauseInstanceOf(LeaseHeldByOtherException.class);
        try (ScheduledExecutorService own = Executors.newSingleThreadScheduledExecutor()) {
            assertThatThrownBy(own.schedule(() -> call.accept(orders), 0, TimeUnit.SECONDS)::get)
                    .hasCauseInstanceOf(LeaseHeldByOtherException.class);
        }
        assertThat(skips).hasSize(1);
    }
}
