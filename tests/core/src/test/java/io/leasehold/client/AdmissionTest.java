package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A store that takes eight requests at once, so that calls have six places. */
class AdmissionTest {

    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(1);

    private final Admission admission = new Admission(OptionalInt.of(8), 1, new ManualClock(), Admission.Blocking.REAL);

    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private List<Admission.Place> takeAll(IntFunction<String> keys) throws InterruptedException {
        List<Admission.Place> places = new ArrayList<>();
        while (true) {
            Admission.Place next = admission.enter(keys.apply(places.size()), Admission.Kind.OTHER, SHORT, SHORT);
            if (next == null) {
                return places;
            }
            places.add(next);
        }
    }

    private Future<Admission.Place> queue(String key, Admission.Kind kind) {
        int before = admission.waiting();
        Future<Admission.Place> call = threads.submit(() -> admission.enter(key, kind, LONG, LONG));
        await().until(() -> admission.waiting() > before);
        return call;
    }

    @Test
    void r10_11_releasesGoFirstAndOthersInOrder() throws Exception {
        List<Admission.Place> taken = takeAll(i -> "key/" + i);
        Future<Admission.Place> first = queue("first", Admission.Kind.OTHER);
        Future<Admission.Place> second = queue("second", Admission.Kind.OTHER);
        Future<Admission.Place> release = queue("released", Admission.Kind.RELEASE);
        assertThat(taken).hasSize(6);

        taken.get(0).close();
        Admission.Place ofRelease = release.get();
        assertThat(admission.waiting()).isEqualTo(2);
        ofRelease.close();

        assertThat(first.get()).isNotNull();
        assertThat(second).isNotDone();
    }

    @Test
    void r10_13_keysThatHangLeavePlacesToOthers() throws Exception {
        List<Admission.Place> hanging = takeAll(i -> "hangs");
        Future<Admission.Place> next = queue("hangs", Admission.Kind.OTHER);

        assertThat(hanging).hasSize(3);
        assertThat(takeAll(i -> "hangs too")).hasSize(1);
        assertThat(takeAll(i -> "other/" + i)).hasSize(2);
        hanging.get(0).close();
        assertThat(next.get()).isNotNull();
    }

    @Test
    @SuppressWarnings("try") // the resource is only held
    void interruptsAndTimeoutsLoseNoPlace() throws Exception {
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String key = "key/" + i % 9;
            Admission.Kind kind = Admission.Kind.values()[i % 5 % 3];
            calls.add(threads.submit(() -> {
                for (int n = 0; n < 100; n++) {
                    try (Admission.Place unused = admission.enter(key, kind, SHORT, SHORT)) {
                        Thread.yield();
                    }
                }
                return key;
            }));
        }
        calls.subList(20, 40).forEach(call -> call.cancel(true));
        threads.shutdown();

        assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        assertThat(admission.waiting()).isZero();
        assertThat(takeAll(i -> "one")).hasSize(3);
        assertThat(takeAll(i -> "key/" + i)).hasSize(3);
    }

    @Test
    void r10_13_releasesOfManyKeysThatHangLeavePlacesToOthers() throws Exception {
        Admission.Place first = admission.enter("a", Admission.Kind.BACKGROUND_RELEASE, LONG, LONG);
        Future<Admission.Place> ofSameKey = queue("a", Admission.Kind.BACKGROUND_RELEASE);
        assertThat(admission.enter("b", Admission.Kind.BACKGROUND_RELEASE, SHORT, SHORT))
                .isNotNull();
        assertThat(admission.enter("c", Admission.Kind.BACKGROUND_RELEASE, SHORT, SHORT))
                .isNull();

        assertThat(takeAll(i -> "other/" + i)).hasSize(4);
        first.close();
        assertThat(ofSameKey.get()).isNotNull();
    }

    @Test
    void r10_13_sharedRequestsGiveMoreRoomToOtherKeysAndToAbandonedAttempts() throws Exception {
        Admission shared = new Admission(OptionalInt.of(20), 16, new ManualClock(), Admission.Blocking.REAL);

        assertThat(admitted(shared, Admission.Kind.OTHER, _ -> "hangs")).isEqualTo(6);
        assertThat(admitted(shared, Admission.Kind.BACKGROUND_RELEASE, i -> "abandoned/" + i))
                .isEqualTo(80);
        assertThat(admitted(shared, Admission.Kind.OTHER, i -> "other/" + i)).isEqualTo(240 - 86);
    }

    private static int admitted(Admission admission, Admission.Kind kind, IntFunction<String> keys)
            throws InterruptedException {
        int count = 0;
        while (admission.enter(keys.apply(count), kind, SHORT, SHORT) != null) {
            count++;
        }
        return count;
    }

    @Test
    void r10_13_oneKeyNeverTakesBothOfTwoPlaces() throws Exception {
        Admission small = new Admission(OptionalInt.of(3), 1, new ManualClock(), Admission.Blocking.REAL);

        assertThat(small.enter("a", Admission.Kind.OTHER, SHORT, SHORT)).isNotNull();
        assertThat(small.enter("a", Admission.Kind.OTHER, SHORT, SHORT)).isNull();
        assertThat(small.enter("b", Admission.Kind.OTHER, SHORT, SHORT)).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({"1, 32", "4, 60", "16, 128"})
    void asynchronousCallsGetThreadsForThePlacesOfTheStore(int callsPerRequest, int expected) {
        ManualClock clock = new ManualClock();
        CompletableFuture<Long> term = new CompletableFuture<>();
        Thread test = Thread.currentThread();
        StoreFeatures features = StoreFeatures.builder()
                .maxConcurrentRequests(20)
                .callsPerRequest(callsPerRequest)
                .build();
        try (LeaseClient client = LeaseClient.builder()
                .clock(clock)
                .provider(context -> RecordStoreProvider.over(
                                new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock), context)
                        .features(features)
                        .build())
                .open()) {
            for (int i = 0; i < 200; i++) {
                var unused = client.acquireAsync(
                        LeaseSpec.of("order/" + i)
                                .term(() -> Thread.currentThread().equals(test) ? 1 : term.join()),
                        LONG);
            }
            int queued = client.queuedCalls();
            term.complete(1L);

            assertThat(queued).isEqualTo(200 - expected);
        }
    }

    @Test
    void r9_5_anAsynchronousCallThatGetsNoThreadEndsInTime() {
        ManualClock clock = new ManualClock();
        CompletableFuture<Long> term = new CompletableFuture<>();
        Thread test = Thread.currentThread();
        try (LeaseClient client = LeaseClient.builder()
                .clock(clock)
                .provider(context -> RecordStoreProvider.over(
                                new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock), context)
                        .build())
                .open()) {
            for (int i = 0; i < 32; i++) {
                var unused = client.acquireAsync(
                        LeaseSpec.of("order/" + i)
                                .term(() -> Thread.currentThread().equals(test) ? 1 : term.join()),
                        LONG);
            }
            CompletableFuture<Lease> late = client.acquireAsync("late", Duration.ofSeconds(1));

            clock.advance(Duration.ofSeconds(3));

            Throwable error = catchThrowable(() -> late.get(10, TimeUnit.SECONDS));
            term.complete(1L);
            assertThat(error)
                    .hasCauseInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("overloaded");
        }
    }

    @Test
    void closingEndsTheWaitsOfAllButReleases() throws Exception {
        List<Admission.Place> taken = takeAll(i -> "key/" + i);
        Future<Admission.Place> acquire = queue("wanted", Admission.Kind.OTHER);
        Future<Admission.Place> release = queue("released", Admission.Kind.RELEASE);

        admission.beginClose();

        assertThatThrownBy(acquire::get).hasCauseInstanceOf(IllegalStateException.class);
        taken.get(0).close();
        assertThat(release.get()).isNotNull();
    }

    @Test
    void r6_4_heartbeatsPassAFullExecutorOfTheApplication() throws Exception {
        CountDownLatch extended = new CountDownLatch(3);
        try (LeaseClient client = LeaseClient.builder()
                        .provider(context -> RecordStoreProvider.over(
                                        new InMemoryRecordStore(new InMemoryRecordStore.Table(), context.clock()),
                                        context)
                                .build())
                        .requestExecutor(task -> {})
                        .listener(event -> {
                            if (event instanceof LeaseEvent.Extended) {
                                extended.countDown();
                            }
                        })
                        .open();
                Lease lease = client.acquire(LeaseSpec.of("job").heartbeatPeriod(Duration.ofMillis(20)))) {
            assertThat(extended.await(10, TimeUnit.SECONDS)).isTrue();
            assertThat(lease.isHeld()).isTrue();
        }
    }
}
