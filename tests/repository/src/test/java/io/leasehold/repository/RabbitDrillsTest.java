package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.leasehold.Lease;
import io.leasehold.LeaseClock;
import io.leasehold.servers.RabbitLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.rabbitmq.autoconfigure.RabbitAutoConfiguration;

/**
 * Drills the how-to on message listeners on a real RabbitMQ, with Spring Boot's containers. A container counts its shutdown timeout in real time, so
 * the drills of a stop outlast it in real time.
 */
@Tag("slow")
@Tag("documents")
class RabbitDrillsTest {

    private static final String PAGE = "message-listeners";
    private static final String CUSTOMIZER = "class RabbitContainers";
    private static final String SPRINGS_TIMEOUT = "spring.lifecycle.timeout-per-shutdown-phase";
    private static final Duration DEFAULT_SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration LONGER_THAN_THE_DEFAULT = DEFAULT_SHUTDOWN_TIMEOUT.multipliedBy(2);
    private static final String SHOP = """
            import org.springframework.amqp.rabbit.annotation.RabbitListener;
            import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
            @Component
            class Shop {
                void ship(String order) { work.perform(Long.parseLong(order)); }
                void book(String payment) { ship(payment); }
            }
            public void start() { startSpring(); }
            public void serve(long order) { given(java.util.function.LongConsumer.class).accept(order); }
            public Object read() { return work; }
            """;

    private static final String CALLER = """
            @Component
            record Caller(OrderListener service) {
                @RabbitListener(queues = "orders")
                public void onOrder(String order) { service.onOrder(order); }
            }
            """;

    /** The container then needs longer to close all channels than a listener would pause if it could not see its own. */
    private static final String SLOW_CHANNELS = """
            @Component
            class SlowChannels {
                SlowChannels(org.springframework.amqp.rabbit.connection.CachingConnectionFactory connections) {
                    connections.addChannelListener((channel, isTransacted) -> channel.addShutdownListener(
                            cause -> java.util.concurrent.locks.LockSupport.parkNanos(400_000_000)));
                }
            }
            """;

    @TempDir
    static Path serverDirectory;

    @AutoClose
    private static RunningServer rabbit;

    @TempDir
    Path directory;

    private final Map<String, String> properties = new HashMap<>();
    private Connection connection;
    private Channel channel;

    @BeforeAll
    static void startRabbit() {
        rabbit = new RabbitLauncher(serverDirectory).start();
    }

    @BeforeEach
    void connect() throws Exception {
        ConnectionFactory connections = new ConnectionFactory();
        connections.setUri(rabbit.uri());
        connection = connections.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        properties.put("spring.rabbitmq.addresses", rabbit.uri());
    }

    @AfterEach
    void disconnect() throws IOException {
        connection.close();
    }

    @Test
    void aLockForEachOrder() throws Exception {
        drill("orders", orderListener()).runOrders();
    }

    @Test
    void aListenerOnTheLeader() throws Exception {
        drill("payments", listenerOnTheLeader()).runOrders();
    }

    /** A container that gives up interrupts all consumers, and then closes their channels in turn. Only a rejection that comes first drops a message. */
    @ParameterizedTest
    @CsvSource({
        "false, false, false",
        "true, false, false",
        "false, true, false",
        "true, true, false",
        "false, true, true"
    })
    void messagesThatStillWaitAtTheEndOfAShutdownGoToAnotherInstance(
            boolean hasCustomizer, boolean hasRetries, boolean callsService) throws Exception {
        int consumersEach = 8;
        int messages = 2 * consumersEach;
        properties.put("spring.rabbitmq.listener.simple.default-requeue-rejected", "false");
        properties.put("spring.rabbitmq.listener.simple.retry.enabled", "" + hasRetries);
        properties.put("spring.rabbitmq.listener.simple.concurrency", "" + consumersEach);
        properties.put("spring.rabbitmq.listener.simple.prefetch", "1");
        properties.put(SPRINGS_TIMEOUT, LONGER_THAN_THE_DEFAULT.toString());
        DrillWork work;
        PageCode listener =
                (hasCustomizer ? orderListener(CUSTOMIZER) : orderListener()).with(hasRetries ? SLOW_CHANNELS : "");
        try (Drill drill = drill(
                "orders",
                callsService ? listener.replacing("@RabbitListener.*", "").with(CALLER) : listener)) {
            work = workOf(drill);
            Lease busy = drill.instances().get(0).leases.tryAcquire("order/1").orElseThrow();
            for (int i = 0; i < messages; i++) {
                send("orders", 1);
            }
            drill.passUntil("each consumer has a message", () -> waitingIn("orders") == 0);
            drill.pass(Duration.ofSeconds(2));

            drill.instances().get(1).shutDown();
            drill.passUntil("its messages are back in the queue", () -> waitingIn("orders") == consumersEach);
            assertThat(work.begun()).as("work on the busy order").isZero();

            busy.close();
            drill.passUntil("all messages are done", () -> work.done().size() >= messages);
        }
        assertThat(work.done()).hasSize(messages);
    }

    @Test
    void theNextLeaderWaitsForASlowMessage() throws Exception {
        properties.put(SPRINGS_TIMEOUT, "10m");
        try (Drill drill = drill("payments", listenerOnTheLeader())) {
            DrillWork work = workOf(drill);
            work.holdUpNext(1);
            send("payments", 1);
            drill.passUntil("the work begins", work::isHeldUp);

            drill.restart();
            long end = LeaseClock.system().nanoTime() + LONGER_THAN_THE_DEFAULT.toNanos();
            drill.passUntil("the message is slow", () -> LeaseClock.system().nanoTime() - end > 0);
            assertThat(work.begun()).as("messages that have begun").isOne();
            work.letGo();

            send("payments", 2);
            drill.passUntil("the last message is done", () -> work.done().contains(2L));
            assertThat(work.done()).containsExactly(1L, 2L);
        }
    }

    @Test
    void theCustomizerReachesOnlyBootsFactoryAndOnlyIfItIsTheOnlyOne() throws Exception {
        PageCode shown = PageCode.of(PAGE, CUSTOMIZER);
        PageCode withSecondCustomizer = shown.with("""
                @Configuration
                class Own {
                    @Bean
                    ContainerCustomizer<SimpleMessageListenerContainer> own() { return container -> {}; }
                }
                """);
        String ownFactory = """
                import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
                import org.springframework.amqp.rabbit.connection.ConnectionFactory;
                import org.springframework.boot.rabbitmq.autoconfigure.SimpleRabbitListenerContainerFactoryConfigurer;
                @Configuration
                class Own {
                    @Bean
                    SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(
                            SimpleRabbitListenerContainerFactoryConfigurer configurer,
                            ConnectionFactory connections,
                            ContainerCustomizer<SimpleMessageListenerContainer> customizer) {
                        var factory = new SimpleRabbitListenerContainerFactory();
                        configurer.configure(factory, connections);
                        %s;
                        return factory;
                    }
                }
                """;
        String passItOn = PageCode.inline(PAGE, "factory.setContainerCustomizer");

        assertThat(shutdownTimeoutWith(shown)).hasDays(1);
        assertThat(shutdownTimeoutWith(withSecondCustomizer)).isEqualTo(DEFAULT_SHUTDOWN_TIMEOUT);
        assertThat(shutdownTimeoutWith(shown.with(ownFactory.formatted("")))).isEqualTo(DEFAULT_SHUTDOWN_TIMEOUT);
        assertThat(shutdownTimeoutWith(shown.with(ownFactory.formatted(passItOn))))
                .hasDays(1);
    }

    private Duration shutdownTimeoutWith(PageCode code) throws Exception {
        try (Drill drill = drill("orders", code)) {
            var factory = drill.instances().get(0).bean(SimpleRabbitListenerContainerFactory.class);
            var container = new DirectFieldAccessor(factory.createListenerContainer()); // its getter is protected
            return Duration.ofMillis((Long) container.getPropertyValue("shutdownTimeout"));
        }
    }

    private static PageCode orderListener(String... more) {
        return PageCode.of(
                        PAGE,
                        Stream.concat(Stream.of("class OrderListener"), Stream.of(more))
                                .toArray(String[]::new))
                .replacing("@KafkaListener.*", PageCode.inline(PAGE, "@RabbitListener(queues"));
    }

    private static PageCode listenerOnTheLeader() {
        return PageCode.of(PAGE, "class PaymentListener", "@LeaderOnly", CUSTOMIZER)
                .replacing("@KafkaListener.*", PageCode.inline(PAGE, "@RabbitListener(id"))
                .replacing("KafkaListenerEndpointRegistry", PageCode.inline(PAGE, "RabbitListenerEndpointRegistry"));
    }

    /** Starts two instances on an empty queue. */
    private Drill drill(String queue, PageCode code) throws Exception {
        channel.queueDelete(queue);
        channel.queueDeclare(queue, true, false, false, Map.of());
        LongConsumer send = order -> send(queue, order);
        var boot = AutoConfigurations.of(RabbitAutoConfiguration.class, LifecycleAutoConfiguration.class);
        return new Drill(code.with(SHOP), directory, properties, boot, send).withBroker();
    }

    private static DrillWork workOf(Drill drill) throws Exception {
        return (DrillWork) drill.instances().get(0).read();
    }

    /** Returns when the queue has the message. */
    private synchronized void send(String queue, long order) {
        try {
            byte[] body = Long.toString(order).getBytes(StandardCharsets.UTF_8);
            channel.basicPublish("", queue, MessageProperties.TEXT_PLAIN, body);
            channel.waitForConfirmsOrDie();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private long waitingIn(String queue) throws IOException {
        return channel.messageCount(queue);
    }
}
