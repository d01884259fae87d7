package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The store is away when a job is due. Virtual time passes only while a call pauses. */
class JobRepeatsTest {

    private static final ProviderTraits DURABLE = ProviderTraits.of(Duration.ofMillis(50), Capability.SURVIVES_RESTART);
    private static final Duration DAY = Duration.ofDays(1);

    @AutoClose
    private final RecipeBench bench = new RecipeBench(DURABLE);

    private final LeaseClient client = bench.client("a");
    private final ScheduledJob job = ScheduledJob.of(client, RecipeBench.SPEC);
    private final ScheduledJob elsewhere = ScheduledJob.of(bench.client("b"), RecipeBench.SPEC);
    private final Instant due = now();
    private Thread caller;

    private Instant now() {
        return Instant.ofEpochMilli(bench.clock.wallMillis());
    }

    private FutureTask<Optional<Lease>> startInAnOutage(Callable<Optional<Lease>> call) {
        bench.provider.cut(Fault.REFUSE);
        FutureTask<Optional<Lease>> result = new FutureTask<>(call);
        caller = new Thread(result);
        caller.start();
        awaitPause(result);
        return result;
    }

    private void awaitPause(FutureTask<?> call) {
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .pollInSameThread()
                .until(() -> call.isDone() || isPausing());
    }

    private boolean isPausing() {
        return caller.getState() == Thread.State.WAITING
                && Stream.of(caller.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals("pauseAfter"));
    }

    /** Lets the pause end, and returns when the call has asked again. */
    private void pass(Duration time, FutureTask<?> call) {
        int before = bench.provider.requests(Verb.INSPECT);
        bench.clock.advance(time);
        await().until(() -> call.isDone() || bench.provider.requests(Verb.INSPECT) > before);
        awaitPause(call);
    }

    private Optional<Lease> ask(ScheduledJob asked, String way, Duration period) throws InterruptedException {
        return switch (way) {
            case "next" -> asked.tryAcquire(due, due.plus(period));
            case "period" -> asked.tryAcquireOncePer(period);
            default -> asked.tryAcquire(due);
        };
    }

    @ParameterizedTest
    @CsvSource({"unknown, 29", "next, 179", "period, 179"})
    void theRunHappensOnceWhenTheStoreIsBack(String way, int outage) throws Exception {
        FutureTask<Optional<Lease>> call = startInAnOutage(() -> ask(job, way, DAY));
        pass(Duration.ofSeconds(outage), call);
        bench.provider.heal();
        pass(Duration.ofMillis(500), call);
        call.get().orElseThrow().close();
        bench.clock.advance(Duration.ofSeconds(20));
        assertThat(ask(elsewhere, way, DAY)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"unknown, P1D, 30", "next, P1D, 180", "period, P1D, 180", "next, PT2M, 60", "period, PT2M, 60"})
    void theRepeatsEnd(String way, Duration period, int seconds) {
        FutureTask<Optional<Lease>> call = startInAnOutage(() -> ask(job, way, period));
        pass(Duration.ofSeconds(seconds - 1), call);
        assertThat(call).isNotDone();
        pass(Duration.ofSeconds(1), call);
        assertThatThrownBy(call::get).hasCauseInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void anInterruptEndsThem() {
        FutureTask<Optional<Lease>> call = startInAnOutage(() -> job.tryAcquire(due));
        caller.interrupt();
        assertThatThrownBy(call::get).hasCauseInstanceOf(InterruptedException.class);
    }

    @Test
    void soDoesTheCloseOfTheClient() {
        FutureTask<Optional<Lease>> call = startInAnOutage(() -> job.tryAcquire(due));
        client.close();
        assertThatThrownBy(call::get).hasCauseInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void aProgramWithRepeatsOfItsOwnStillRunsOnce() throws Exception {
        FutureTask<Optional<Lease>> call = startInAnOutage(() -> {
            while (true) {
                try {
                    return job.tryAcquire(due);
                } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                    bench.provider.heal();
                }
            }
        });
        pass(Duration.ofSeconds(30), call);
        call.get().orElseThrow().close();
        bench.clock.advance(Duration.ofSeconds(20));
        assertThat(elsewhere.tryAcquire(due)).isEmpty();
    }

    /** Waits for its job at the shutdown, and keeps the client open until then, as the example for Quarkus does. Its clock stands still. */
    public static class Stopping {
        public static void main(String[] arguments) throws Exception {
            ManualClock clock = new ManualClock();
            ScriptedProvider store = new ScriptedProvider(clock, DURABLE);
            LeaseClient client = LeaseClient.builder()
                    .provider(store)
                    .clock(clock)
                    .keepLeasesAtShutdown()
                    .open();
            store.cut(Fault.REFUSE);
            Thread run = new Thread(new FutureTask<>(
                    () -> ScheduledJob.of(client, LeaseSpec.of("job")).tryAcquireOncePer(DAY)));
            run.start();
            Runtime.getRuntime().addShutdownHook(new Thread(new FutureTask<>(() -> {
                run.join();
                return null;
            })));
            await().until(() -> store.requests(Verb.INSPECT) > 0);
            System.exit(7);
        }
    }

    @Test
    @Tag("integration")
    void andTheShutdownOfTheJvm() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Stopping.class.getName())
                .start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isEqualTo(7);
        } finally {
            process.destroyForcibly();
        }
    }
}
