package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.TestLeases;
import jakarta.jms.MessageListener;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import reactor.core.publisher.Mono;

/** A listener of a real JMS broker calls a leased service. */
class ServicesOfListenersTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final ActiveMQConnectionFactory jms =
            new ActiveMQConnectionFactory("vm://" + UUID.randomUUID() + "?broker.persistent=false&broker.useJmx=false");
    private final TestLeases leases = TestLeases.open();

    /** Unlike the test's own client, it never moves the clock to the end of a wait. */
    private final LeaseClient client = LeaseClient.builder()
            .provider(leases.provider())
            .clock(leases.clock())
            .requestExecutor(Runnable::run)
            .open();

    private final Instance instance = Instance.of(client, Shop.class);
    private final Shop shop = instance.bean(Shop.class);
    private final DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
    private volatile Thread listener;

    static class Shop {
        @Leased("k")
        void ship(long id) {}

        @Leased("k")
        int count() {
            return 1;
        }

        @Leased("k")
        Mono<Void> shipLater(long id) {
            return Mono.empty();
        }

        @Leased("k")
        void sweep() {
            throw new AssertionError("was to be skipped");
        }

        @Leased(value = "k", ifTaken = Leased.IfTaken.THROW)
        void throwing(long id) {}

        @Leased(value = "k", waitFor = "0s")
        void impatient(long id) {}

        @Leased(value = "another", ttl = "10m")
        void underAnotherLease(Runnable work) {
            work.run();
        }
    }

    @AfterEach
    void close() {
        client.close();
        container.shutdown();
        instance.close();
        leases.close();
    }

    private FutureTask<?> inListener(Callable<?> work) {
        FutureTask<?> handling = new FutureTask<>(work);
        container.setConnectionFactory(jms);
        container.setDestinationName("orders");
        container.setReceiveTimeout(20);
        container.setMessageListener((MessageListener) message -> {
            listener = Thread.currentThread();
            handling.run();
        });
        container.afterPropertiesSet();
        container.start();
        await().atMost(MAX_WAIT).until(container::isRegisteredWithDestination);
        new JmsTemplate(jms).convertAndSend("orders", "1");
        return handling;
    }

    private FutureTask<?> inListener(Consumer<Shop> call) {
        return inListener(() -> {
            call.accept(shop);
            return true;
        });
    }

    private int requests() {
        return leases.provider().requests(FlakyProvider.Verb.ACQUIRE);
    }

    private void passTimeUntil(Callable<Boolean> condition) {
        await().atMost(MAX_WAIT).pollInterval(Duration.ofMillis(5)).until(() -> {
            leases.advance(Duration.ofMillis(200));
            return condition.call();
        });
    }

    /** The record shows the waiter before its thread has the answer. */
    private void awaitWaiter() {
        await().atMost(MAX_WAIT)
                .until(() -> !leases.client().inspect("k").orElseThrow().queue().isEmpty());
        await().atMost(MAX_WAIT).until(() -> listener.getState() == Thread.State.WAITING);
    }

    static Stream<Named<Consumer<Shop>>> waiting() {
        return Stream.of(
                Named.of("data", shop -> shop.ship(1)),
                Named.of("a result", Shop::count),
                Named.of("a Mono", shop -> shop.shipLater(1).block()));
    }

    @ParameterizedTest
    @MethodSource("waiting")
    void aServiceThatWouldThrowWaitsForTheHolder(Consumer<Shop> call) throws Exception {
        FutureTask<?> handling;
        try (Lease busy = leases.another("other").acquire("k")) {
            handling = inListener(call);
            awaitWaiter();
            leases.advance(Duration.ofSeconds(20));
            assertThat(handling).isNotDone();
        }
        passTimeUntil(handling::isDone);
        assertThat(handling).succeedsWithin(MAX_WAIT);
    }

    @ParameterizedTest
    @MethodSource("waiting")
    void theWaitEndsAfterThirtySeconds(Consumer<Shop> call) throws Exception {
        try (Lease busy = leases.another("other").acquire(LeaseSpec.of("k").ttl(Duration.ofMinutes(10)))) {
            FutureTask<?> handling = inListener(call);
            awaitWaiter();
            // in one step, or a timer on the way lets the listener send a request that the clock overtakes
            leases.pause(Duration.ofSeconds(31));
            assertRefused(handling);
        }
    }

    private void assertRefused(FutureTask<?> handling) {
        await().atMost(MAX_WAIT).until(() -> {
            leases.advance(Duration.ZERO);
            return handling.isDone();
        });
        assertThat(handling)
                .failsWithin(MAX_WAIT)
                .withThrowableThat()
                .withCauseInstanceOf(LeaseHeldByOtherException.class);
    }

    static Stream<Named<Consumer<Shop>>> notWaiting() {
        return Stream.of(
                Named.of("THROW", shop -> shop.throwing(1)),
                Named.of("a wait of zero", shop -> shop.impatient(1)),
                Named.of("another lease", shop -> shop.underAnotherLease(() -> shop.ship(1))),
                Named.of(
                        "another lease and a Mono",
                        shop -> shop.underAnotherLease(() -> shop.shipLater(1).block())));
    }

    @ParameterizedTest
    @MethodSource("notWaiting")
    void otherCallsAreRefusedAtOnce(Consumer<Shop> call) throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            assertRefused(inListener(call));
        }
    }

    @Test
    void aLeaseThatWasTakenByHandCountsAsAnotherOne() throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            assertRefused(inListener(() -> {
                try (Lease own = client.acquire("another")) {
                    return shop.count();
                }
            }));
        }
    }

    @Test
    void soDoesOneThatAnotherFrameworkHasEntered() throws Exception {
        try (Lease busy = leases.another("other").acquire("k");
                Lease own = client.acquire("another")) {
            assertRefused(inListener(() -> {
                Runnable leave = CurrentLease.enter(own);
                try {
                    return shop.count();
                } finally {
                    leave.run();
                }
            }));
        }
    }

    @Test
    void aJobIsStillSkippedAndNoOtherThreadWaits() throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            assertThat(inListener(Shop::sweep)).succeedsWithin(MAX_WAIT);
            assertThatThrownBy(() -> shop.ship(1)).isInstanceOf(LeaseHeldByOtherException.class);
        }
    }

    /** Returns when the store is back, after the service has asked in vain. */
    private FutureTask<?> throughAnOutageUnderAnotherLease() {
        CompletableFuture<Integer> cutAfter = new CompletableFuture<>();
        FutureTask<?> handling = inListener((Shop own) -> own.underAnotherLease(() -> {
            leases.provider().cut(FlakyProvider.Fault.DROP_REQUEST);
            cutAfter.complete(requests());
            own.ship(1);
        }));
        assertThat(cutAfter).succeedsWithin(MAX_WAIT);
        passTimeUntil(() -> handling.isDone() || requests() > cutAfter.join() + 4);
        assertThat(handling).isNotDone();
        leases.provider().heal();
        return handling;
    }

    @Test
    void aThreadWithAnotherLeaseWaitsForTheStore() {
        FutureTask<?> handling = throughAnOutageUnderAnotherLease();
        passTimeUntil(handling::isDone);
        assertThat(handling).succeedsWithin(MAX_WAIT);
    }

    @Test
    void butNotForTheHolderThatItFindsAfterwards() throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            FutureTask<?> handling = throughAnOutageUnderAnotherLease();
            passTimeUntil(() -> {
                assertThat(leases.client().inspect("k").orElseThrow().queue()).isEmpty();
                return handling.isDone();
            });
            assertRefused(handling);
        }
    }
}
