package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.awspring.cloud.sqs.annotation.SqsHandler;
import io.awspring.cloud.sqs.annotation.SqsListener;
import io.leasehold.Lease;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.spring.internal.method.EntryPoints;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.TestLeases;
import jakarta.jms.Message;
import jakarta.jms.MessageListener;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.qpid.protonj2.client.Delivery;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.client.annotation.AmqpListener;
import org.springframework.amqp.client.listener.ProtonDeliveryListener;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.beans.BeanUtils;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.stream.StreamListener;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.pulsar.annotation.PulsarListener;
import org.springframework.pulsar.annotation.PulsarReader;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.bind.annotation.PostMapping;
import reactor.core.publisher.Mono;

/** Which methods wait for a busy key by default, and of which the start warns. */
class ListenersTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final TestLeases leases = TestLeases.open();
    private final Instance instance = Instance.of(leases.client(), Listeners.class);
    private final AtomicInteger handled = instance.bean(Listeners.class).handled();
    private Thread caller;

    @Retention(RetentionPolicy.RUNTIME)
    @KafkaListener(topics = "t")
    @interface OwnListener {}

    @Retention(RetentionPolicy.RUNTIME)
    @MessageMapping
    @interface OwnMapping {}

    interface Contract {
        @JmsListener(destination = "q")
        void inherited();
    }

    public static class Listeners implements Contract, MessageListener, ProtonDeliveryListener {
        private final AtomicInteger handled = new AtomicInteger();

        AtomicInteger handled() {
            return handled;
        }

        @JmsListener(destination = "q")
        @Leased("k")
        public void jms() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @JmsListener(destination = "r")
        @Leased("k")
        public void repeated() {
            handled.incrementAndGet();
        }

        @Override
        @Leased("k")
        public void inherited() {
            handled.incrementAndGet();
        }

        @KafkaListener(topics = "t")
        @Leased("k")
        public void kafka() {
            handled.incrementAndGet();
        }

        @KafkaHandler
        @Leased("k")
        public void kafkaHandler() {
            handled.incrementAndGet();
        }

        @DltHandler
        @Leased("k")
        public void deadLetters() {
            handled.incrementAndGet();
        }

        @OwnListener
        @Leased("k")
        public void composed() {
            handled.incrementAndGet();
        }

        @RabbitListener
        @Leased("k")
        public void rabbit() {
            handled.incrementAndGet();
        }

        @RabbitHandler
        @Leased("k")
        public void rabbitHandler() {
            handled.incrementAndGet();
        }

        @AmqpListener(addresses = "q")
        @Leased("k")
        public void amqp() {
            handled.incrementAndGet();
        }

        @AmqpListener(addresses = "q")
        @Leased(value = "k", ifTaken = Leased.IfTaken.SKIP)
        public void amqpSkipping() {
            handled.incrementAndGet();
        }

        @Override
        @Leased("k")
        public void onDelivery(Delivery delivery) {
            handled.incrementAndGet();
        }

        @SqsListener
        @Leased("k")
        public void sqs() {
            handled.incrementAndGet();
        }

        @SqsHandler
        @Leased("k")
        public void sqsHandler() {
            handled.incrementAndGet();
        }

        @PulsarListener
        @Leased("k")
        public void pulsar() {
            handled.incrementAndGet();
        }

        @PulsarReader
        @Leased("k")
        public void pulsarReader() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", ifTaken = Leased.IfTaken.SKIP)
        public void skipping() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", atLeastFor = "1m")
        public void holding() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", atLeastFor = "0s")
        public void notHolding() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "partner", atLeastFor = "1m", permits = 1)
        public void rateLimited() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Scheduled(fixedDelay = 1000)
        @Leased("k")
        public void scheduled() {
            handled.incrementAndGet();
        }

        @MessageMapping
        @Leased("k")
        public void webSocket() {
            handled.incrementAndGet();
        }

        @OwnMapping
        @Leased("k")
        public void composedWebSocket() {
            handled.incrementAndGet();
        }

        @EventListener(String.class)
        @Leased("k")
        public void event() {
            handled.incrementAndGet();
        }

        @PostMapping
        @Leased("k")
        public void web() {
            handled.incrementAndGet();
        }

        @PostMapping
        @Leased(value = "k", ifTaken = Leased.IfTaken.SKIP)
        public void webSkipping() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", waitFor = "1s")
        public void impatient() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", waitFor = "0s")
        public void notWaiting() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", ifTaken = Leased.IfTaken.THROW)
        public void throwing() {
            handled.incrementAndGet();
        }

        @JmsListener(destination = "q")
        @Leased(value = "k", waitFor = "1s", ifTaken = Leased.IfTaken.THROW)
        public void throwingLater() {
            handled.incrementAndGet();
        }

        @KafkaListener(topics = "t")
        @Leased("k")
        public Mono<Void> reactive() {
            return Mono.fromRunnable(handled::incrementAndGet);
        }

        @JmsListener(destination = "q")
        @Leased("k")
        public int replying() {
            return handled.incrementAndGet();
        }

        @Override
        @Leased("k")
        public void onMessage(Message message) {
            handled.incrementAndGet();
        }
    }

    @AfterEach
    void close() {
        leases.close();
        instance.close();
    }

    /** Returns when the call has asked the store. */
    private CompletableFuture<Object> call(String name) {
        Method method = BeanUtils.findDeclaredMethodWithMinimalParameters(Listeners.class, name);
        int before = leases.provider().requests(FlakyProvider.Verb.ACQUIRE);
        CompletableFuture<Object> call = CompletableFuture.supplyAsync(
                () -> {
                    Object result = ReflectionUtils.invokeMethod(
                            method, instance.bean(Listeners.class), new Object[method.getParameterCount()]);
                    return result instanceof Mono<?> mono ? mono.block() : result;
                },
                task -> {
                    caller = new Thread(task);
                    caller.start();
                });
        passTimeUntil(() -> leases.provider().requests(FlakyProvider.Verb.ACQUIRE) > before);
        return call;
    }

    private void passTimeUntil(Callable<Boolean> condition) {
        await().atMost(MAX_WAIT).pollInterval(Duration.ofMillis(5)).until(() -> {
            leases.advance(Duration.ofMillis(200));
            return condition.call();
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jms",
                "repeated",
                "inherited",
                "onMessage",
                "replying",
                "notHolding",
                "kafka",
                "kafkaHandler",
                "deadLetters",
                "composed",
                "reactive",
                "rabbit",
                "rabbitHandler",
                "amqp",
                "onDelivery",
                "sqs",
                "sqsHandler",
                "pulsar",
                "pulsarReader"
            })
    void aBrokersListenerWaitsForItsKey(String name) throws Exception {
        CompletableFuture<Object> call;
        try (Lease busy = leases.another("other").acquire("k")) {
            call = call(name);
            leases.advance(Duration.ofMinutes(1));
            assertThat(call).isNotDone();
            assertThat(handled).hasValue(0);
        }
        passTimeUntil(call::isDone);
        assertThat(call).isCompleted();
        assertThat(handled).hasValue(1);
    }

    @Test
    void aListenerWithARateLimitWaitsForItsTurn() {
        assertThat(call("rateLimited")).succeedsWithin(MAX_WAIT);
        CompletableFuture<Object> next = call("rateLimited");
        leases.advance(Duration.ofSeconds(30));
        assertThat(next).isNotDone();

        passTimeUntil(next::isDone);
        assertThat(next).isCompleted();
        assertThat(handled).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"jms", "reactive"})
    void aBrokersListenerWaitsThroughAnOutage(String name) {
        leases.provider().cut(FlakyProvider.Fault.DROP_REQUEST);
        CompletableFuture<Object> call = call(name);
        leases.advance(Duration.ofMinutes(10));
        assertThat(call).isNotDone();

        leases.provider().heal();
        passTimeUntil(call::isDone);
        assertThat(call).isCompleted();
        assertThat(handled).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "skipping",
                "amqpSkipping",
                "holding",
                "scheduled",
                "webSocket",
                "composedWebSocket",
                "event",
                "webSkipping"
            })
    void othersAreSkipped(String name) throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            assertThat(call(name)).succeedsWithin(MAX_WAIT);
            assertThat(handled).hasValue(0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"impatient", "notWaiting", "throwing", "throwingLater", "web"})
    void aListenerThrowsWhenItsOwnWaitEnds(String name) throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            CompletableFuture<Object> call = call(name);
            passTimeUntil(call::isDone);
            assertThatThrownBy(call::join).hasCauseInstanceOf(LeaseHeldByOtherException.class);
            assertThat(handled).hasValue(0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rabbit", "rabbitHandler"})
    void rabbitRequeuesAMessageWhoseWaitAShutdownEnds(String name) throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            CompletableFuture<Object> interrupted = call(name);
            caller.interrupt();
            assertThat(isRequeued(interrupted)).isTrue();

            CompletableFuture<Object> closed = call(name);
            leases.client().close();
            assertThat(isRequeued(closed)).isTrue();
        }
    }

    @Test
    void otherListenersFailAsAnyMethod() throws Exception {
        try (Lease busy = leases.another("other").acquire("k")) {
            CompletableFuture<Object> interrupted = call("kafka");
            caller.interrupt();
            assertThat(isRequeued(interrupted)).isFalse();
        }
    }

    private static boolean isRequeued(CompletableFuture<Object> call) {
        return catchThrowable(call::join).getCause() instanceof ImmediateRequeueAmqpException;
    }

    @Test
    void theStartWarnsOfLostWorkButGoesOnEvenIfItIsStrict() {
        LeasedPostProcessor strict = instance.bean(LeasedPostProcessor.class);
        strict.onProbableMistake(mistake -> {
            throw mistake;
        });
        assertThat(Warnings.during(strict::afterSingletonsInstantiated)
                        .lines()
                        .filter(line -> line.contains("$Listeners.")))
                .satisfiesExactlyInAnyOrder(line -> assertThat(line).contains(".throwing is a listener", "no waitFor"));
    }

    @Test
    void onRedisAllInstancesMayGetEachMessageSoNoneWaits() {
        assertThat(StreamListener.class.getMethods()).noneMatch(EntryPoints::isBrokerListener);
        assertThat(org.springframework.data.redis.connection.MessageListener.class.getMethods())
                .noneMatch(EntryPoints::isBrokerListener);
    }
}
