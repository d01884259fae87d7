package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.spring.LeaderOnlyTest.Leading;
import io.leasehold.spring.LeaderOnlyTest.Plain;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;

/** A leader's key is free only when its beans have reported the end of their work. */
class StopCallbackTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(20);
    private static final Duration A_WHILE = Duration.ofMillis(400);

    private final String backEnd = UUID.randomUUID().toString();

    @LeaderOnly("k")
    static class First extends Plain {}

    @LeaderOnly("k")
    static class Draining extends Plain implements SmartLifecycle {
        final CompletableFuture<Void> drained = new CompletableFuture<>();

        @Override
        public void stop(Runnable callback) {
            stop();
            drained.thenRun(callback);
        }

        @Override
        public boolean isAutoStartup() {
            return false;
        }
    }

    static class Interrupting extends Draining {
        @Override
        public void stop() {
            super.stop();
            Thread.currentThread().interrupt();
        }
    }

    static class Blocking extends Draining {
        @Override
        public void stop() {
            super.stop();
            drained.join();
        }
    }

    /** Only its plain stop() ends its work. */
    static class OnlyCallingBack extends Draining {
        final CompletableFuture<Void> asked = new CompletableFuture<>();
        final List<Thread> stoppers = new CopyOnWriteArrayList<>();

        @Override
        public void stop(Runnable callback) {
            drained.thenRun(callback);
            asked.complete(null);
        }

        @Override
        public void stop() {
            stoppers.add(Thread.currentThread());
            super.stop();
        }
    }

    static class Correct extends OnlyCallingBack {
        @Override
        public void stop(Runnable callback) {
            stop();
            super.stop(callback);
        }
    }

    static class Slow extends Draining {}

    private Instance leader(Duration timeout, Class<?> bean) {
        DefaultLifecycleProcessor processor = new DefaultLifecycleProcessor();
        processor.setTimeoutPerShutdownPhase(timeout.toMillis());
        Instance instance = Instance.of(
                backEnd,
                context -> context.registerBean(
                        AbstractApplicationContext.LIFECYCLE_PROCESSOR_BEAN_NAME,
                        DefaultLifecycleProcessor.class,
                        () -> processor),
                Leading.class,
                First.class,
                bean);
        await().until(instance.bean(Draining.class)::isRunning);
        return instance;
    }

    /** A candidate asks in the background. Until it has its place, a leader that resigns can be elected again. */
    private static void awaitPlaceInQueue(Instance standby) {
        LeaseClient client = standby.bean(LeaseClient.class);
        await().atMost(MAX_WAIT)
                .until(() -> !client.inspect("k").orElseThrow().queue().isEmpty());
    }

    private static void assertResignsOnlyWhenDrained(Instance leader) {
        CompletableFuture<Boolean> freed =
                leader.bean(LeaderOnlyBeans.class).resign("k").toCompletableFuture();
        try {
            await().until(() -> !leader.bean(Draining.class).isRunning());
            await().during(A_WHILE)
                    .until(() -> !freed.isDone() && leader.bean(First.class).isRunning());
        } finally {
            leader.bean(Draining.class).drained.complete(null);
        }
        assertThat(freed).succeedsWithin(MAX_WAIT).isEqualTo(true);
    }

    @ParameterizedTest
    @ValueSource(classes = {Draining.class, Interrupting.class})
    void theKeyAndTheNextBeanWaitForTheCallback(Class<?> bean) {
        try (Instance leader = leader(Duration.ofMinutes(1), bean)) {
            assertResignsOnlyWhenDrained(leader);
        }
    }

    @Test
    void aStopThatBlocksHasNoLimit() {
        try (Instance leader = leader(Duration.ofMillis(10), Blocking.class)) {
            assertResignsOnlyWhenDrained(leader);
        }
    }

    @Test
    void theWaitForACallbackEndsAtSpringsTimeout() {
        try (Instance leader = leader(Duration.ofMillis(70), Draining.class)) {
            String log = Warnings.during(() ->
                    assertThat(leader.bean(LeaderOnlyBeans.class).resign("k")).succeedsWithin(MAX_WAIT));
            assertThat(log).containsOnlyOnce("within 70 ms, so it may overlap with the next leader");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterALossNoBeanWaitsForACallback(boolean isResigning) {
        try (Instance leader = leader(Duration.ofMinutes(1), Draining.class)) {
            LeaderOnlyBeans elections = leader.bean(LeaderOnlyBeans.class);
            if (isResigning) {
                elections.resign("k");
                await().until(() -> !leader.bean(Draining.class).isRunning());
            }
            leader.bean(LeaseClient.class).held().get(0).holdAtMostFor(Duration.ofMillis(50));
            await().during(A_WHILE).until(() -> !leader.bean(First.class).isRunning());
            assertThat(elections.isLeader("k")).isFalse();

            leader.bean(Draining.class).drained.complete(null);
            await().atMost(MAX_WAIT).until(leader.bean(Draining.class)::isRunning);
        }
    }

    @Test
    void theLastWorkCanAskAndResignWhileTheShutdownWaitsForIt() {
        try (Instance leader = leader(Duration.ofMinutes(1), Draining.class);
                Instance standby = Instance.of(backEnd, Leading.class, First.class)) {
            LeaderOnlyBeans elections = leader.bean(LeaderOnlyBeans.class);
            Draining bean = leader.bean(Draining.class);
            CompletableFuture<Void> shutdown = CompletableFuture.runAsync(leader::close);
            await().until(() -> !bean.isRunning());

            assertThat(elections.resign("k")).isNotDone();
            assertThat(elections.isLeader("k")).isTrue();
            assertThat(elections.isLeader("another key")).isFalse();
            assertThat(standby.bean(LeaderOnlyBeans.class).isLeader("k")).isFalse();

            bean.drained.complete(null);
            assertThat(shutdown).succeedsWithin(MAX_WAIT);
            assertThat(elections.isLeader("k")).isFalse();
            await().until(() -> standby.bean(LeaderOnlyBeans.class).isLeader("k"));
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aBeanThatHasCalledBackIsStoppedOnceBeforeTheNextLeaderBegins(boolean isCorrect, boolean callsBackAtOnce) {
        try (Instance leader = leader(Duration.ofMinutes(1), isCorrect ? Correct.class : OnlyCallingBack.class);
                Instance standby = Instance.of(backEnd, Leading.class, First.class)) {
            awaitPlaceInQueue(standby);
            OnlyCallingBack bean = leader.bean(OnlyCallingBack.class);
            if (callsBackAtOnce) {
                bean.drained.complete(null);
            }
            leader.bean(LeaderOnlyBeans.class).resign("k");
            assertThat(bean.asked).succeedsWithin(MAX_WAIT);
            bean.drained.complete(null);
            await().atMost(MAX_WAIT).until(standby.bean(First.class)::isRunning);
            assertThat(bean.stoppers).hasSize(1).doesNotContain(Thread.currentThread());
        }
    }

    @Test
    void aBeanGetsNoPlainStopAfterATimeout() {
        try (Instance leader = leader(Duration.ofMillis(70), OnlyCallingBack.class)) {
            assertThat(leader.bean(LeaderOnlyBeans.class).resign("k")).succeedsWithin(MAX_WAIT);
            OnlyCallingBack bean = leader.bean(OnlyCallingBack.class);
            bean.drained.complete(null);
            assertThat(bean.stoppers).isEmpty();
        }
    }

    @Test
    void afterALossThePlainStopWaitsForNoOtherCallback() {
        try (Instance leader = Instance.of(backEnd, Leading.class, OnlyCallingBack.class, Slow.class)) {
            OnlyCallingBack bean = leader.bean(OnlyCallingBack.class);
            await().until(leader.bean(Slow.class)::isRunning);
            leader.bean(LeaseClient.class).held().get(0).holdAtMostFor(Duration.ofMillis(50));
            try {
                await().during(A_WHILE).until(() -> bean.asked.isDone() && bean.isRunning());
                bean.drained.complete(null);
                await().until(() -> !bean.isRunning());
            } finally {
                leader.bean(Slow.class).drained.complete(null);
            }
        }
    }

    @Test
    void afterALossABeanThatHasCalledBackIsStoppedAlthoughAnotherHangs() {
        try (Instance leader = Instance.of(backEnd, Leading.class, Blocking.class, OnlyCallingBack.class)) {
            Blocking hanging = leader.bean(Blocking.class);
            OnlyCallingBack bean = leader.bean(OnlyCallingBack.class);
            try {
                await().until(() -> hanging.isRunning() && bean.isRunning());
                leader.bean(LeaseClient.class).held().get(0).holdAtMostFor(Duration.ofMillis(50));
                await().until(() -> bean.asked.isDone() && !hanging.isRunning());
                bean.drained.complete(null);
                await().until(() -> !bean.isRunning());
                assertThat(bean.stoppers).hasSize(1).doesNotContain(Thread.currentThread());
            } finally {
                bean.drained.complete(null);
                hanging.drained.complete(null);
            }
        }
    }
}
