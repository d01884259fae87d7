package io.leasehold.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.recipe.internal.jobs.JobMemory;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The store is away when a job is due. Virtual time passes only while a call pauses. */
class OutageTest {

    private static final Duration HOLD = Duration.ofSeconds(2);

    private final ManualClock clock = new ManualClock();
    private final ScriptedProvider store =
            new ScriptedProvider(clock, ProviderTraits.of(Duration.ofMillis(50), Capability.SURVIVES_RESTART));
    private final LeaseClient one = open();
    private final LeaseClient two = open();
    private long healsAt = Long.MAX_VALUE;
    private Runnable afterPause = () -> {};

    private LeaseClient open() {
        LeaseClient real = LeaseClient.builder()
                .provider(store)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .open();
        return (LeaseClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LeaseClient.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("schedule")
                                ? pause((Duration) arguments[1])
                                : method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private CompletableFuture<Void> pause(Duration length) {
        clock.advance(length);
        if (clock.wallMillis() >= healsAt) {
            store.heal();
        }
        afterPause.run();
        return CompletableFuture.completedFuture(null);
    }

    @AfterEach
    void close() {
        store.heal();
        one.close();
        two.close();
    }

    private void cutFor(int seconds) {
        store.cut(Fault.REFUSE);
        healsAt = clock.wallMillis() + 1_000L * seconds;
    }

    private static boolean runs(LeaseClient client) {
        return runs(new LeaseholdLockProvider(client), "report", HOLD);
    }

    private static LockConfiguration configuration(String job, Duration hold) {
        return new LockConfiguration(Instant.now(), job, Duration.ofMinutes(10), hold);
    }

    private static boolean runs(LeaseholdLockProvider provider, String job, Duration hold) {
        Optional<SimpleLock> lock = provider.lock(configuration(job, hold));
        lock.ifPresent(SimpleLock::unlock);
        return lock.isPresent();
    }

    @Test
    void theRunWaitsForTheStore() {
        assertThat(runs(two)).as("the last run").isTrue();
        clock.advance(Duration.ofMinutes(1));
        cutFor(29);
        assertThat(runs(one)).isTrue();
        assertThat(runs(two)).isFalse();
    }

    /** If it waited for the other instance, it would repeat a short job. The clock stands still, so that wait would never end. */
    @Test
    @Timeout(30)
    void afterAGracePeriodOnlyTheFirstInstanceRuns() {
        SimpleLock first = new LeaseholdLockProvider(one)
                .lock(configuration("report", Duration.ZERO))
                .orElseThrow();
        store.before(FlakyProvider.Verb.ACQUIRE, () -> {
            throw InGracePeriod.refusal(LeaseRecord.neverUsed("report"), Duration.ofMillis(1));
        });
        assertThat(runs(new LeaseholdLockProvider(two), "report", Duration.ZERO))
                .isFalse();
        first.unlock();
    }

    @Test
    void itGivesUpAfterThirtySeconds() {
        long start = clock.wallMillis();
        cutFor(31);
        assertThatThrownBy(() -> runs(one)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(clock.wallMillis() - start).isEqualTo(30_000);
    }

    @Test
    void aRunThatBeganJustBeforeTheOutageIsNotRepeatedAfterItsHold() {
        assertThat(runs(two)).isTrue();
        clock.advance(Duration.ofSeconds(1));
        cutFor(20);
        afterPause = () -> clock.advance(Duration.ofSeconds(5));
        assertThat(runs(one)).isFalse();
    }

    @Test
    void norIsOneThatHasWaitedForTheThreadOfTheRepeats() {
        LeaseholdLockProvider late = new LeaseholdLockProvider(one);
        assertThat(runs(new LeaseholdLockProvider(two), "mail", HOLD)).isTrue();
        clock.advance(Duration.ofSeconds(1));
        cutFor(12);
        SimpleLock report = late.lock(configuration("report", HOLD)).orElseThrow();
        clock.advance(Duration.ofSeconds(5));
        report.unlock();
        assertThat(runs(late, "mail", HOLD)).isFalse();
        assertThat(runs(late, "never-run", HOLD)).isTrue();
        clock.advance(Duration.ofSeconds(2));
        assertThat(runs(late, "mail", HOLD)).as("its next run").isTrue();
    }

    /** Each instance has one thread. While one of them runs the first job, the other runs those that are queued behind it. */
    @Test
    void norAreTheJobsThatWereDueDuringAStay() {
        LeaseholdLockProvider winner = new LeaseholdLockProvider(one);
        LeaseholdLockProvider loser = new LeaseholdLockProvider(two);
        List<String> queued = List.of("a", "b", "c", "d");
        AtomicReference<SimpleLock> report = new AtomicReference<>();
        store.before(Verb.ACQUIRE, () -> {
            store.before(Verb.ACQUIRE, () -> clock.advance(Duration.ofSeconds(2))); // both calls take that long
            report.set(winner.lock(configuration("report", Duration.ZERO)).orElseThrow());
            clock.advance(Duration.ofMillis(300));
        });
        assertThat(runs(loser, "report", Duration.ZERO)).isFalse();
        for (String job : queued) {
            SimpleLock lock = loser.lock(configuration(job, Duration.ZERO)).orElseThrow();
            clock.advance(Duration.ofSeconds(2));
            lock.unlock();
        }
        report.get().unlock();

        assertThat(queued).noneMatch(job -> runs(winner, job, Duration.ZERO));
        assertThat(queued).as("their next runs").allMatch(job -> runs(winner, job, Duration.ZERO));
    }

    @Test
    void norWithoutAHoldOneThatWasCalledAtTheSameMoment() {
        assertThat(runs(new LeaseholdLockProvider(two), "report", Duration.ZERO))
                .isTrue();
        clock.advance(Duration.ofMillis(20));
        cutFor(5);
        assertThat(runs(new LeaseholdLockProvider(one), "report", Duration.ZERO))
                .isFalse();
    }

    @Test
    void aFrameworkThatStopsEndsTheRepeats() {
        cutFor(20);
        afterPause = JobMemory.of(one)::endRepeats;
        assertThatThrownBy(() -> runs(one)).isInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void aGrantWhoseAnswerWasLostIsStillTheRun() {
        store.next(Verb.ACQUIRE, Fault.DROP_ANSWER);
        assertThat(runs(one)).isTrue();
        assertThat(runs(two)).isFalse();
    }

    @Test
    void theRepeatWaitsForTheEndOfSuchAGrant() throws Exception {
        store.cut(Fault.DROP_ANSWER);
        healsAt = clock.wallMillis();
        for (int i = 0; i < 100; i++) {
            store.next(Verb.RELEASE, Fault.REFUSE);
        }
        FutureTask<Boolean> hasRun = new FutureTask<>(() -> runs(one));
        Thread scheduler = new Thread(hasRun);
        scheduler.start();
        await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(5)).until(() -> {
            if (scheduler.getState() == Thread.State.WAITING) {
                clock.advance(Duration.ofMillis(100));
            }
            return hasRun.isDone();
        });
        assertThat(hasRun.get()).isTrue();
    }
}
