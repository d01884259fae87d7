package io.leasehold.repository;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.activemq.autoconfigure.ActiveMQAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jms.autoconfigure.JmsAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

/** Drills the how-to on message listeners, on a real Kafka and a real ActiveMQ with Spring Boot's containers. */
@Tag("slow")
@Tag("documents")
class ListenerDrillsTest {

    private static final String PAGE = "message-listeners";
    private static final String SHOP = """
            import jakarta.jms.ConnectionFactory;
            @Component
            class Shop {
                void ship(String order) { work.perform(Long.parseLong(order)); }
                void book(String payment) { ship(payment); }
            }
            public void start() { startSpring(); }
            public void serve(long order) { given(java.util.function.LongConsumer.class).accept(order); }
            """;

    @AutoClose("destroy")
    private static EmbeddedKafkaKraftBroker kafka;

    @TempDir
    Path directory;

    @BeforeAll
    static void startKafka() {
        kafka = new EmbeddedKafkaKraftBroker(1, 2, "orders", "payments");
        kafka.brokerProperties(Map.of("offsets.topic.num.partitions", "1", "group.initial.rebalance.delay.ms", "0"));
        kafka.setAdminTimeout(90);
        kafka.afterPropertiesSet();
    }

    @Test
    void aLockForEachOrderOnKafka() throws Exception {
        drillOnKafka("orders", PageCode.of(PAGE, "class OrderListener"));
    }

    @Test
    void aListenerOnTheLeaderOnKafka() throws Exception {
        drillOnKafka("payments", PageCode.of(PAGE, "class PaymentListener", "@LeaderOnly"));
    }

    /** Uses the partitions in turn, so that two messages for an order reach different consumers. */
    private void drillOnKafka(String topic, PageCode code) throws Exception {
        var properties = Map.of(
                "spring.kafka.bootstrap-servers",
                kafka.getBrokersAsString(),
                "spring.kafka.consumer.group-id",
                "shop-" + topic,
                "spring.kafka.consumer.auto-offset-reset",
                "earliest",
                "spring.kafka.consumer.heartbeat-interval",
                "200ms",
                "spring.kafka.listener.ack-mode",
                PageCode.property(PAGE, "spring.kafka.listener.ack-mode"),
                "spring.kafka.listener.immediate-stop",
                topic.equals("payments") ? PageCode.property(PAGE, "spring.kafka.listener.immediate-stop") : "false");
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.getBrokersAsString()),
                new StringSerializer(),
                new StringSerializer())) {
            AtomicInteger sent = new AtomicInteger();
            LongConsumer send =
                    order -> producer.send(new ProducerRecord<>(topic, sent.getAndIncrement() % 2, null, "" + order));
            var boot = AutoConfigurations.of(KafkaAutoConfiguration.class);
            new Drill(code.with(SHOP), directory, properties, boot, send)
                    .withBroker()
                    .runOrders();
        }
    }

    @Test
    void aLockForEachOrderOnJms() throws Exception {
        drillOnJms(
                "orders",
                PageCode.of(PAGE, "class OrderListener")
                        .replacing("@KafkaListener.*", PageCode.inline(PAGE, "@JmsListener(destination")));
    }

    @Test
    void aListenerOnTheLeaderOnJms() throws Exception {
        drillOnJms(
                "payments",
                PageCode.of(PAGE, "class PaymentListener", "@LeaderOnly", "class LeaderContainers")
                        .replacing("@KafkaListener.*", PageCode.inline(PAGE, "@JmsListener(id"))
                        .replacing("KafkaListenerEndpointRegistry", "JmsListenerEndpointRegistry"));
    }

    /** The broker lives for as long as it has a connection. */
    private void drillOnJms(String queue, PageCode code) throws Exception {
        String url = "vm://" + queue + "?broker.persistent=false&broker.useJmx=false";
        var properties = Map.of("spring.activemq.broker-url", url, "spring.jms.listener.receive-timeout", "100ms");
        ActiveMQConnectionFactory connections = new ActiveMQConnectionFactory(url);
        try (AutoCloseable broker = connections.createConnection()) {
            LongConsumer send = order -> new JmsTemplate(connections).convertAndSend(queue, "" + order);
            var boot = AutoConfigurations.of(ActiveMQAutoConfiguration.class, JmsAutoConfiguration.class);
            new Drill(code.with(SHOP), directory, properties, boot, send)
                    .withBroker()
                    .runOrders();
        }
    }
}
