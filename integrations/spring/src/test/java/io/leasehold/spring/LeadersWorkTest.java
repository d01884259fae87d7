package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.spring.LeaderOnlyTest.Leading;
import io.leasehold.spring.LeaderOnlyTest.Plain;
import jakarta.jms.MessageListener;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.jms.listener.DefaultMessageListenerContainer;

/** What the work of a {@link LeaderOnly} bean gets: a JVM that stays, and the lease. */
class LeadersWorkTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(60);

    private final String backEnd = UUID.randomUUID().toString();
    private final List<Thread> keepersOfOtherTests = keepers();

    @LeaderOnly("relay")
    static class Relay extends Plain {
        final CompletableFuture<Optional<Lease>> ofTask = new CompletableFuture<>();

        @Autowired
        Executor executor;

        @Override
        public void start() {
            super.start();
            executor.execute(() -> ofTask.complete(CurrentLease.find()));
        }
    }

    @Test
    void theTasksOfItsStartHaveTheLease() throws Exception {
        try (Instance one = Instance.of(backEnd, Leading.class, SimpleAsyncTaskExecutor.class, Relay.class)) {
            assertThat(one.bean(Relay.class).ofTask).succeedsWithin(MAX_WAIT);
            assertThat(one.bean(Relay.class).ofTask.get().map(Lease::fence))
                    .contains(one.bean(LeaseClient.class).held().getFirst().fence());
        }
    }

    static class Consuming {
        final ActiveMQConnectionFactory jms = new ActiveMQConnectionFactory(
                "vm://" + UUID.randomUUID() + "?broker.persistent=false&broker.useJmx=false");
        final CompletableFuture<Optional<Lease>> ofMessage = new CompletableFuture<>();

        @Bean
        @LeaderOnly("relay")
        DefaultMessageListenerContainer container(Executor executor) {
            DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
            container.setConnectionFactory(jms);
            container.setDestinationName("led");
            container.setReceiveTimeout(20);
            container.setAutoStartup(false);
            container.setTaskExecutor(executor);
            container.setMessageListener((MessageListener) message -> ofMessage.complete(CurrentLease.find()));
            return container;
        }
    }

    @Test
    void theThreadsOfAJmsContainerGetNoneBecauseTheyOutlastTheLeadership() {
        try (Instance one = Instance.of(backEnd, Leading.class, SimpleAsyncTaskExecutor.class, Consuming.class)) {
            await().atMost(MAX_WAIT)
                    .until(one.bean(DefaultMessageListenerContainer.class)::isRegisteredWithDestination);
            new JmsTemplate(one.bean(Consuming.class).jms).convertAndSend("led", "1");
            assertThat(one.bean(Consuming.class).ofMessage)
                    .succeedsWithin(MAX_WAIT)
                    .isEqualTo(Optional.empty());
        }
    }

    private static List<Thread> keepers() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !thread.isDaemon() && thread.getName().startsWith("leasehold-"))
                .toList();
    }

    private long ownKeepers() {
        return keepers().stream()
                .filter(thread -> !keepersOfOtherTests.contains(thread))
                .count();
    }

    @Test
    void aCandidateKeepsTheJvmAliveWhileItRuns() {
        try (Instance plain = Instance.of(backEnd, Leading.class);
                Instance one = Instance.of(backEnd, Leading.class, SimpleAsyncTaskExecutor.class, Relay.class)) {
            assertThat(ownKeepers()).isOne();
            one.bean(LeaderOnlyBeans.class).stop();
            await().atMost(MAX_WAIT).until(() -> ownKeepers() == 0);
            one.bean(LeaderOnlyBeans.class).start();
            assertThat(ownKeepers()).isOne();
        }
        await().atMost(MAX_WAIT).until(() -> ownKeepers() == 0);
    }

    static class FailsLate {
        @EventListener(ContextRefreshedEvent.class)
        void fail() {
            throw new IllegalStateException("no start");
        }
    }

    @Test
    void aFailedStartLetsItExit() {
        assertThatThrownBy(() -> Instance.of(
                        backEnd, Leading.class, SimpleAsyncTaskExecutor.class, Relay.class, FailsLate.class))
                .hasMessage("no start");
        await().atMost(MAX_WAIT).until(() -> ownKeepers() == 0);
    }

    @Test
    void soDoesADestructionWithoutAStop() {
        try (Instance one = Instance.of(backEnd, Leading.class, SimpleAsyncTaskExecutor.class, Relay.class)) {
            one.bean(LeaderOnlyBeans.class).destroy();
            await().atMost(MAX_WAIT).until(() -> ownKeepers() == 0);
        }
    }
}
