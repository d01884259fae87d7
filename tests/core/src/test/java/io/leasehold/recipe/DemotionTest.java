package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.TTL;
import static io.leasehold.recipe.RecipeBench.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LossReason;
import io.leasehold.Watch;
import io.leasehold.testing.FlakyProvider;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order of a writer's last steps: the writes, the listener, the guard, the release. */
class DemotionTest {

    private final RecipeBench bench = new RecipeBench();
    private final LeaseClient client = bench.client("a");
    private final List<String> steps = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
    private final CompletableFuture<Runnable> stop = new CompletableFuture<>();

    private final WorkGuard guard = (lease, stepDown) -> {
        steps.add("armed");
        stop.complete(stepDown);
        return () -> steps.add("disarmed " + lease.state());
    };

    private final SingleWriter.Listener listener = new SingleWriter.Listener() {
        @Override
        public void onPromoted(Fence fence) {
            steps.add("promoted");
        }

        @Override
        public void onDemoted(FencingToken token, LossReason reason) {
            steps.add("demoted " + reason);
        }
    };

    @AfterEach
    void close() {
        mayEnd.complete(true);
        bench.close();
        RecipeBench.requireNoThreadLeft();
    }

    private SingleWriter writerInAWrite() {
        SingleWriter writer = SingleWriter.openGuarded(client, SPEC, guard, listener);
        eventually(() -> assertThat(writer.isWriter()).isTrue());
        new Thread(() -> writer.write(fence -> steps.add("writing") && mayEnd.join() && steps.add("written"))).start();
        eventually(() -> assertThat(steps).containsExactly("armed", "promoted", "writing"));
        steps.clear();
        return writer;
    }

    private static void awaitWaitForWrites(SingleWriter writer) {
        eventually(() -> assertThat(writer.isWriter()).isFalse());
        eventually(() -> assertThat(Thread.getAllStackTraces().keySet())
                .anyMatch(thread -> thread.getName().equals("leasehold-election-job")
                        && thread.getState() == Thread.State.WAITING));
    }

    private void endWriteAndRequire(String... expected) {
        mayEnd.complete(true);
        eventually(() -> assertThat(steps).startsWith(expected));
    }

    @ParameterizedTest
    @ValueSource(strings = {"close", "resign", "handOver", "guard"})
    void whileTheLeaseIsHeldTheListenerWaitsForTheWrite(String cause) {
        SingleWriter writer = writerInAWrite();
        switch (cause) {
            case "close" -> new Thread(writer::close).start();
            case "resign" -> writer.resign();
            case "handOver" -> writer.handOver(HolderId.of("b"));
            default -> stop.join().run();
        }
        awaitWaitForWrites(writer);
        bench.clock.advance(TTL.minusMillis(1));
        endWriteAndRequire("written", "demoted RESIGNED", "disarmed SAFE");
    }

    @Test
    void afterOneTtlTheListenerIsCalledAndTheKeyStillWaitsForTheWrite() {
        SingleWriter writer = writerInAWrite();
        writer.resign();
        awaitWaitForWrites(writer);
        bench.clock.advance(TTL);
        eventually(() -> assertThat(steps).containsExactly("demoted RESIGNED"));
        endWriteAndRequire("demoted RESIGNED", "written", "disarmed SAFE");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLossCallsTheListenerAtOnceAndLeavesTheGuardArmed(boolean hasResigned) {
        SingleWriter writer = writerInAWrite();
        if (hasResigned) {
            writer.resign();
            awaitWaitForWrites(writer);
        }
        bench.provider.cut(FlakyProvider.Fault.REFUSE);
        bench.clock.advance(TTL.minusSeconds(1));
        eventually(() -> assertThat(steps).containsExactly("demoted EXPIRED"));
        bench.provider.heal();
        endWriteAndRequire("demoted EXPIRED", "written", "disarmed LOST");
    }

    @Test
    void theListenerIsCalledAlthoughAWriteWaitsForTheThreadThatCloses() {
        SingleWriter writer = SingleWriter.open(client, SPEC, listener);
        eventually(() -> assertThat(writer.isWriter()).isTrue());
        synchronized (this) {
            new Thread(() -> writer.write(fence -> steps.add("writing") && needThisMonitor())).start();
            eventually(() -> assertThat(steps).contains("writing"));
            writer.close();
            assertThat(steps).containsExactly("promoted", "writing", "demoted RESIGNED");
            assertThat(bench.isFree()).isFalse();
        }
    }

    private synchronized boolean needThisMonitor() {
        return steps.add("written");
    }

    @Test
    void aGuardEnclosesTheCallbacksOfAnElectionAndStopsOnlyItsOwnLeadership() {
        try (LeaderElection election = LeaderElection.startGuarded(
                client, SPEC, guard, lease -> steps.add("started"), lease -> steps.add("stopped"))) {
            eventually(() -> assertThat(steps).hasSize(2));
            stop.join().run();
            eventually(() -> assertThat(steps)
                    .containsExactly("armed", "started", "stopped", "disarmed SAFE", "armed", "started"));
            stop.join().run();
            assertThat(election.resign().toCompletableFuture().join()).isTrue();
        }
    }

    @Test
    void noWorkBeginsWithoutItsGuard() {
        WorkGuard failsOnce = (lease, stepDown) -> {
            if (lease.token().generation() == 1) {
                throw new IllegalStateException("no timer");
            }
            return Watch.NONE;
        };
        Diary diary = new Diary();
        try (LeaderElection election = LeaderElection.startGuarded(client, SPEC, failsOnce, diary)) {
            eventually(() -> assertThat(diary.lines).containsExactly("elected 1-2"));
        }
    }
}
