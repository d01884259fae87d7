package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.jms.annotation.JmsListener;

class LeaderOnlyTest {

    private final String backEnd = UUID.randomUUID().toString();

    @Configuration(proxyBeanMethods = false)
    static class Leading {
        @Bean
        LeaderOnlyBeans leaderOnly(LeaseClient client, ListableBeanFactory beans, ApplicationEventPublisher events) {
            return new LeaderOnlyBeans(client, LeaseSpec::of, beans, events, election -> {});
        }
    }

    @LeaderOnly("consumer")
    static class Consumer extends Plain {
        final List<LeadershipEvent> events = new CopyOnWriteArrayList<>();

        @EventListener
        void changed(LeadershipEvent event) {
            events.add(event);
        }
    }

    @Test
    void aBeanRunsOnTheLeaderAndMovesWhenItCloses() {
        Instance one = Instance.of(backEnd, Leading.class, Consumer.class);
        Consumer first = one.bean(Consumer.class);
        await().until(first::isRunning);
        try (Instance two = Instance.of(backEnd, Leading.class, Consumer.class)) {
            Consumer second = two.bean(Consumer.class);
            assertThat(second.isRunning()).isFalse();
            one.close();
            assertThat(first.isRunning()).isFalse();
            await().until(second::isRunning);
            assertThat(Stream.of(first.events, second.events).flatMap(List::stream))
                    .extracting(LeadershipEvent::isLeader)
                    .startsWith(true, false);
        }
    }

    @Test
    void anInstanceCanResign() {
        try (Instance one = Instance.of(backEnd, Leading.class, Consumer.class)) {
            await().until(one.bean(Consumer.class)::isRunning);
            LeaderOnlyBeans beans = one.bean(LeaderOnlyBeans.class);
            assertThat(beans.resign("another key")).isCompletedWithValue(false);
            assertThat(beans.resign("consumer"))
                    .succeedsWithin(Duration.ofMinutes(1))
                    .isEqualTo(true);
            await().untilAsserted(() -> assertThat(one.bean(Consumer.class).events)
                    .extracting(LeadershipEvent::isLeader)
                    .startsWith(true, false, true));
        }
    }

    @LeaderOnly("k")
    static class NoLifecycle {}

    @LeaderOnly("k")
    static class StartsEverywhere extends Consumer implements SmartLifecycle {}

    @Test
    void anApplicationDoesNotStartWithABeanThatWouldRunEverywhere() {
        assertThatThrownBy(() -> Instance.of(backEnd, Leading.class, NoLifecycle.class))
                .hasMessageContaining("no Lifecycle");
        assertThatThrownBy(() -> Instance.of(backEnd, Leading.class, StartsEverywhere.class))
                .hasMessageContaining("isAutoStartup()");
    }

    static class OnMethod {
        @LeaderOnly("k")
        void poll() {}
    }

    static class Watcher extends Plain implements SmartLifecycle {}

    static class Injected {
        @Bean
        SmartLifecycle watcher(Consumer consumer) {
            return new Watcher();
        }
    }

    @Test
    void anAnnotationThatWouldHaveNoEffectIsRefused() {
        assertThatThrownBy(() -> Instance.of(backEnd, Leading.class, OnMethod.class))
                .hasMessageContaining("use @Leased");
        assertThatThrownBy(() -> Instance.of(backEnd, Leading.class, Consumer.class, Injected.class))
                .hasMessageContaining("'watcher' depends on it");
    }

    static class OnListener {
        @LeaderOnly("k")
        @JmsListener(destination = "orders")
        void receive(String order) {}
    }

    @Test
    void theErrorForAListenerNamesItsPage() {
        assertThatThrownBy(() -> Instance.of(backEnd, Leading.class, OnListener.class))
                .hasMessageEndingWith("(docs/how-to/message-listeners.md)");
    }

    @LeaderOnly("${shop:consumer}")
    static class Failing extends Plain {
        @Override
        public void stop() {
            throw new IllegalStateException("on purpose");
        }
    }

    @Test
    void aBeanThatFailsToStopKeepsNoOtherRunning() {
        try (Instance one = Instance.of(backEnd, Leading.class, Consumer.class, Failing.class)) {
            Consumer consumer = one.bean(Consumer.class);
            await().until(one.bean(Failing.class)::isRunning);
            assertThat(one.bean(LeaseClient.class).held())
                    .extracting(Lease::key)
                    .containsExactly("consumer");
            one.bean(LeaderOnlyBeans.class).stop();
            assertThat(consumer.isRunning()).isFalse();
        }
    }

    static class Plain implements Lifecycle {
        private volatile boolean running;

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }
}
