package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnlyTest.Leading;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.TestLeases;
import jakarta.jms.MessageListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

/** Two instances consume from a real Kafka and a real ActiveMQ, with the containers' default acknowledgements and error handlers. */
class BrokersTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(90);
    private static final int MESSAGES = 20;

    /** The broker lives for as long as it has a connection. */
    private static final ActiveMQConnectionFactory JMS = new ActiveMQConnectionFactory(
            "vm://orders?broker.persistent=false&broker.useJmx=false&jms.prefetchPolicy.all=1");

    private static final List<String> HANDLED = new CopyOnWriteArrayList<>();
    private static EmbeddedKafkaKraftBroker kafka;

    private final String backEnd = UUID.randomUUID().toString();

    @EnableJms
    static class OnJms {
        @Bean
        static DefaultJmsListenerContainerFactory jmsListenerContainerFactory() {
            DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
            factory.setConnectionFactory(JMS);
            factory.setReceiveTimeout(100L);
            return factory;
        }

        @JmsListener(destination = "orders")
        @Leased("k")
        public void handle(String order) {
            HANDLED.add(order);
        }
    }

    static class Shop {
        @Leased("k")
        public void ship(String order) {
            HANDLED.add(order);
        }
    }

    @EnableJms
    @Import(Shop.class)
    static class ServiceOnJms {
        @Autowired
        Shop shop;

        @Bean
        static DefaultJmsListenerContainerFactory jmsListenerContainerFactory() {
            return OnJms.jmsListenerContainerFactory();
        }

        @JmsListener(destination = "orders")
        public void handle(String order) {
            shop.ship(order);
        }
    }

    @EnableKafka
    @Import(Shop.class)
    static class ServiceOnKafka {
        @Autowired
        Shop shop;

        @Bean
        static ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
            return OnKafka.kafkaListenerContainerFactory();
        }

        @KafkaListener(topics = "orders", groupId = "shop")
        public void handle(String order) {
            shop.ship(order);
        }
    }

    @EnableKafka
    static class OnKafka {
        @Bean
        static ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
            var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
            factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
                    Map.of(
                            "bootstrap.servers",
                            kafka.getBrokersAsString(),
                            "auto.offset.reset",
                            "earliest",
                            "heartbeat.interval.ms",
                            200),
                    new StringDeserializer(),
                    new StringDeserializer()));
            return factory;
        }

        @KafkaListener(topics = "orders", groupId = "shop")
        @Leased("k")
        public void handle(String order) {
            HANDLED.add(order);
        }
    }

    @AfterEach
    void reset() {
        HANDLED.clear();
    }

    @ParameterizedTest
    @ValueSource(classes = {OnJms.class, ServiceOnJms.class})
    void noJmsMessageIsLostOrRepeated(Class<?> listener) throws Exception {
        try (AutoCloseable broker = JMS.createConnection()) {
            assertEachIsHandledOnce(listener, order -> new JmsTemplate(JMS).convertAndSend("orders", order));
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {OnKafka.class, ServiceOnKafka.class})
    void noKafkaMessageIsLostOrRepeated(Class<?> listener) throws Exception {
        kafka = new EmbeddedKafkaKraftBroker(1, 2, "orders");
        kafka.brokerProperties(Map.of("offsets.topic.num.partitions", "1", "group.initial.rebalance.delay.ms", "0"));
        kafka.setAdminTimeout((int) MAX_WAIT.toSeconds());
        kafka.afterPropertiesSet();
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.getBrokersAsString()),
                new StringSerializer(),
                new StringSerializer())) {
            assertEachIsHandledOnce(listener, order -> producer.send(new ProducerRecord<>("orders", order, order)));
        } finally {
            kafka.destroy();
        }
    }

    private void assertEachIsHandledOnce(Class<?> listener, Consumer<String> broker) throws Exception {
        List<String> sent = new ArrayList<>();
        try (TestLeases leases = TestLeases.open();
                Instance one = Instance.of(leases.client(), listener);
                Instance two = Instance.of(leases.another("two"), listener)) {
            try (Lease busy = leases.another("other").acquire("k")) {
                sendIntoTrouble(leases, sent, broker);
            }
            passTimeUntil(leases, () -> HANDLED.containsAll(sent));

            leases.provider().cut(FlakyProvider.Fault.DROP_REQUEST);
            sendIntoTrouble(leases, sent, broker);
            leases.provider().heal();
            passTimeUntil(leases, () -> HANDLED.containsAll(sent));
        }
        assertThat(HANDLED).containsExactlyInAnyOrderElementsOf(sent);
    }

    /** Returns after more requests than a listener that skips or throws needs to lose a message. */
    private static void sendIntoTrouble(TestLeases leases, List<String> sent, Consumer<String> broker) {
        int requests = leases.provider().requests(FlakyProvider.Verb.ACQUIRE);
        for (int i = 0; i < MESSAGES; i++) {
            String order = "order " + sent.size();
            sent.add(order);
            broker.accept(order);
        }
        passTimeUntil(leases, () -> leases.provider().requests(FlakyProvider.Verb.ACQUIRE) > requests + 12);
        assertThat(HANDLED).hasSize(sent.size() - MESSAGES);
    }

    private static void passTimeUntil(TestLeases leases, Callable<Boolean> condition) {
        await().atMost(MAX_WAIT).pollInterval(Duration.ofMillis(10)).until(() -> {
            leases.advance(Duration.ofMillis(200));
            return condition.call();
        });
    }

    static class OnTheLeader {
        final CompletableFuture<Void> mayFinish = new CompletableFuture<>();

        @Bean
        @LeaderOnly("k")
        DefaultMessageListenerContainer container() {
            DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
            container.setConnectionFactory(JMS);
            container.setDestinationName("led");
            container.setReceiveTimeout(100);
            container.setAutoStartup(false);
            container.setMessageListener((MessageListener) message -> {
                HANDLED.add("begin");
                mayFinish.join();
                HANDLED.add("end");
            });
            return container;
        }
    }

    @Test
    void theNextLeaderConsumesOnlyWhenTheLastMessageIsDone() throws Exception {
        try (AutoCloseable broker = JMS.createConnection();
                Instance old = Instance.of(backEnd, Leading.class, OnTheLeader.class)) {
            new JmsTemplate(JMS).convertAndSend("led", "first");
            new JmsTemplate(JMS).convertAndSend("led", "second"); // the old leader may prefetch this one
            new JmsTemplate(JMS).convertAndSend("led", "third");
            await().atMost(MAX_WAIT).until(() -> !HANDLED.isEmpty());
            CompletableFuture<Void> firstMayFinish = old.bean(OnTheLeader.class).mayFinish;
            try (Instance next = Instance.of(backEnd, Leading.class, OnTheLeader.class)) {
                next.bean(OnTheLeader.class).mayFinish.complete(null);
                CompletableFuture<Void> shutdown = CompletableFuture.runAsync(old::close);
                await().during(Duration.ofMillis(600)).until(() -> HANDLED.size() == 1);
                firstMayFinish.complete(null);
                assertThat(shutdown).succeedsWithin(MAX_WAIT);
                await().atMost(MAX_WAIT).until(() -> HANDLED.size() == 6);
            } finally {
                firstMayFinish.complete(null);
            }
        }
        assertThat(HANDLED).containsExactly("begin", "end", "begin", "end", "begin", "end");
    }
}
