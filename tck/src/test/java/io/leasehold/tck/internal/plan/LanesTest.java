package io.leasehold.tck.internal.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.Unchecked;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class LanesTest {

    private final List<String> begun = new CopyOnWriteArrayList<>();
    private final AtomicInteger samples = new AtomicInteger();
    private volatile double load;
    private final Lanes lanes = new Lanes(2, () -> {
        samples.incrementAndGet();
        return load;
    });

    @Test
    void testsOfOneLaneOverlapUpToTheMaximum() {
        begin(Lane.WAITING, "a");
        begin(Lane.WAITING, "b");
        arrive(Lane.WAITING, "c");
        requireOnly("a", "b");
        lanes.leave(() -> {});
        await().until(() -> begun.contains("c"));
    }

    @Test
    void aLaneBeginsWhenTheOneBeforeHasEndedAndWasChecked() {
        begin(Lane.BUSY, "a");
        arrive(Lane.WAITING, "b");
        requireOnly("a");
        lanes.leave(() -> requireOnly("a"));
        await().until(() -> begun.contains("b"));
    }

    @Test
    void onABusyMachineOneTestRunsUntilTheLoadFalls() {
        load = 1;
        begin(Lane.WAITING, "a");
        arrive(Lane.WAITING, "b");
        await().until(() -> samples.get() > 3);
        assertThat(begun).containsExactly("a");
        load = 0.5;
        await().until(() -> begun.contains("b"));
    }

    @Test
    void onlyTheLastTestThatLeavesChecks() {
        begin(Lane.WAITING, "a");
        begin(Lane.WAITING, "b");
        AtomicInteger checks = new AtomicInteger();
        lanes.leave(checks::incrementAndGet);
        assertThat(checks).hasValue(0);
        lanes.leave(checks::incrementAndGet);
        assertThat(checks).hasValue(1);
    }

    @Test
    void aMaximumBelowOneIsRefused() {
        assertThatThrownBy(() -> new Lanes(0)).hasMessageContainingAll("maxParallelTests()", "0", "minimum");
    }

    private void begin(Lane lane, String test) {
        arrive(lane, test).join();
    }

    private CompletableFuture<Void> arrive(Lane lane, String test) {
        return ConcurrentStart.runAsync(() -> Unchecked.call(() -> {
            lanes.enter(new Lanes.Ticket(lane, false, test));
            return begun.add(test);
        }));
    }

    private void requireOnly(String... tests) {
        await().during(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(begun).containsExactly(tests));
    }
}
