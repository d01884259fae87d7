package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.Leased;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.test.util.ReflectionTestUtils;

/** An application stops, or is stopped for a checkpoint and restored. */
class LifecycleTest {

    private final String uri = "local:" + UUID.randomUUID();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.uri=" + uri);

    static class Orders {
        @Leased(value = "order", waitFor = "1m")
        boolean ship() {
            return CurrentLease.find().orElseThrow().isHeld();
        }
    }

    record Outbox(Orders orders, AtomicBoolean isShipped) implements DisposableBean {
        @Override
        public void destroy() {
            isShipped.set(orders.ship());
        }
    }

    @Test
    void aBeanGetsLeasesWhileItIsDestroyed() {
        AtomicBoolean isShipped = new AtomicBoolean();
        application
                .withBean(Orders.class)
                .withBean(AtomicBoolean.class, () -> isShipped)
                .withBean(Outbox.class)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(isShipped).isTrue();
    }

    static class Warehouse implements DisposableBean {
        private volatile boolean isOpen = true;

        @Leased("stock")
        boolean isOpen() {
            return isOpen;
        }

        @Override
        public void destroy() {
            isOpen = false;
        }
    }

    /** Runs its tasks only when it is destroyed. */
    static class Backlog implements Executor, DisposableBean {
        private final List<Runnable> tasks = new ArrayList<>();

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void destroy() {
            tasks.forEach(Runnable::run);
        }
    }

    @Test
    void executorsDrainBeforeLeasedBeansAreDestroyed() {
        CompletableFuture<Boolean> wasOpen = new CompletableFuture<>();
        application
                .withBean(Warehouse.class)
                .withBean(Backlog.class)
                .run(context -> wasOpen.completeAsync(
                        context.getBean(Warehouse.class)::isOpen, context.getBean(Backlog.class)));
        assertThat(wasOpen).isCompletedWithValue(true);
    }

    /** Exits while a request waits for a key, which its holder releases during the drain. */
    static final class Draining {
        public static void main(String[] arguments) throws Exception {
            AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
            if (arguments[0].equals("own")) {
                context.registerBean(LeaseClient.class, () -> LeaseClient.open("local:drain"));
            } else if (arguments[0].equals("proxied")) {
                context.registerBean(LeaseClient.class, () ->
                        (LeaseClient) new ProxyFactory(LeaseClient.open("local:drain")).getProxy());
            }
            context.register(Orders.class, LeaseholdAutoConfiguration.class);
            context.refresh();
            LeaseClient client = context.getBean(LeaseClient.class);
            Lease holder = client.acquire("order");
            CompletableFuture<Boolean> request = CompletableFuture.supplyAsync(context.getBean(Orders.class)::ship);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                await().during(Duration.ofMillis(500)).until(() -> !request.isDone());
                holder.close();
                System.out.println("shipped: " + request.join());
                context.close();
                System.out.println("closed: " + client.isClosed());
            }));
            System.exit(0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"starter", "own", "proxied"})
    void aRequestGetsItsLeaseWhileTheJvmShutsDown(String client) throws Exception {
        assertThat(Jvm.run(List.of(), "-Dleasehold.uri=local:drain", Draining.class.getName(), client))
                .contains("shipped: true", "closed: true");
    }

    @LeaderOnly("consumer")
    static class Receiver extends StarterTest.Listener implements SmartLifecycle {
        final AtomicInteger starts = new AtomicInteger();

        @Override
        public void start() {
            starts.incrementAndGet();
            super.start();
        }

        @Override
        public boolean isAutoStartup() {
            return false;
        }
    }

    @Test
    void aRestoredLeaderOnlyBeanWaitsForItsElection() {
        application.withBean(Receiver.class).run(context -> {
            Receiver receiver = context.getBean(Receiver.class);
            Object spring = context.getBean("lifecycleProcessor");
            await().until(receiver::isRunning);

            ReflectionTestUtils.invokeMethod(spring, "stopForRestart");
            try (LeaseClient otherCopy = LeaseClient.open(uri);
                    Lease leads = otherCopy.acquire("consumer")) {
                ReflectionTestUtils.invokeMethod(spring, "restartAfterStop");
                assertThat(receiver.starts).hasValue(1);
                assertThat(receiver.isRunning()).isFalse();
            }
            await().until(receiver::isRunning);
        });
    }

    @Test
    void whatALeaderOnlyBeanDependsOnDoesNotStartOnAStandby() throws Exception {
        try (LeaseClient leader = LeaseClient.open(uri);
                Lease leads = leader.acquire("consumer")) {
            application
                    .withBean("feed", StarterTest.Listener.class)
                    .withBean(Receiver.class, Receiver::new, definition -> definition.setDependsOn("feed"))
                    .run(context -> assertThat(
                                    context.getBean("feed", Lifecycle.class).isRunning())
                            .isFalse());
        }
    }

    @EnableScheduling
    static class Exports {
        @Scheduled(cron = "* * * * * *")
        @Leased(value = "exports", permits = 3)
        void run() {}
    }

    private static Optional<String> instanceOfLastRun(LeaseClient client) throws InterruptedException {
        return client.admin().list("exports", Duration.ofSeconds(10)).stream()
                .flatMap(record -> Stream.ofNullable(record.attributes().get("leasehold.instance")))
                .findFirst();
    }

    @Test
    void aRestoredCopyClaimsRunsUnderAnIdOfItsOwn() {
        application
                .withBean(Exports.class)
                .withBean(ThreadPoolTaskScheduler.class)
                .run(context -> {
                    LeaseClient client = context.getBean(LeaseClient.class);
                    Optional<String> before = await().until(() -> instanceOfLastRun(client), Optional::isPresent);

                    Object spring = context.getBean("lifecycleProcessor");
                    ReflectionTestUtils.invokeMethod(spring, "stopForRestart");
                    ReflectionTestUtils.invokeMethod(spring, "restartAfterStop");

                    await().untilAsserted(() ->
                            assertThat(instanceOfLastRun(client)).isPresent().isNotEqualTo(before));
                });
    }
}
