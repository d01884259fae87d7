package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.spring.Leased.IfTaken;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** Who works under the lease of a reactive method, and who does not. */
class ReactiveExclusionTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Instance instance = Instance.of(UUID.randomUUID().toString(), Calls.class);
    private final Calls calls = instance.bean(Calls.class);
    private final LeaseClient client = instance.bean(LeaseClient.class);

    static class Calls {
        @Leased(value = "k", waitFor = "1m")
        <T> Flux<T> flux(Supplier<Flux<T>> work) {
            return work.get();
        }

        @Leased(value = "k", waitFor = "1m")
        <T> Mono<T> mono(Supplier<Mono<T>> work) {
            return work.get();
        }

        @Leased(value = "p", permits = 2, waitFor = "1m")
        <T> Flux<T> withPermit(Supplier<Flux<T>> work) {
            return work.get();
        }

        @Leased(value = "k", ifTaken = IfTaken.SKIP)
        Mono<String> orSkip(Mono<String> work) {
            return work;
        }

        @Leased(value = "k", ifTaken = IfTaken.SKIP)
        boolean blocking() {
            return true;
        }
    }

    @AfterEach
    void close() {
        instance.close();
    }

    private static Lease current() {
        return CurrentLease.find().orElseThrow();
    }

    private boolean isTaken() throws InterruptedException {
        return client.inspect("k").filter(LeaseRecord::namesLease).isPresent();
    }

    private static Flux<Lease> work(AtomicInteger running, AtomicInteger most) {
        Lease lease = current();
        most.accumulateAndGet(running.incrementAndGet(), Math::max);
        return Mono.delay(Duration.ofMillis(20))
                .doOnNext(tick -> running.decrementAndGet())
                .filter(tick -> lease.isHeld())
                .map(tick -> lease)
                .flux();
    }

    @Test
    void eachConsumerOfAFluxGetsALeaseOfItsOwn() {
        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();

        List<Lease> leases = calls.flux(() -> Flux.range(0, 5))
                .flatMap(id -> calls.flux(() -> work(running, most)))
                .collectList()
                .block(PATIENCE);

        assertThat(leases).hasSize(5).extracting(Lease::token).doesNotHaveDuplicates();
        assertThat(most).hasValue(1);
    }

    @Test
    void eachConsumerOfAFluxGetsAPermitOfItsOwn() {
        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();

        List<Lease> leases = calls.withPermit(() -> Flux.range(0, 5))
                .flatMap(id -> calls.withPermit(() -> work(running, most)))
                .collectList()
                .block(PATIENCE);

        assertThat(leases).hasSize(5).extracting(Lease::fence).doesNotHaveDuplicates();
        assertThat(most).hasValueLessThanOrEqualTo(2);
    }

    @Test
    void theWorkSeesItsLeaseAndItsConsumerDoesNot() {
        List<Optional<Lease>> ofConsumer = new CopyOnWriteArrayList<>();

        List<Boolean> nested = calls.flux(() ->
                        Flux.range(0, 3).map(id -> calls.blocking() && current().isHeld()))
                .doOnNext(id -> ofConsumer.add(CurrentLease.find()))
                .doOnNext(id -> assertThat(calls.blocking())
                        .as("the consumer's blocking call")
                        .isFalse())
                .limitRate(1)
                .collectList()
                .block(PATIENCE);

        assertThat(nested).containsExactly(true, true, true);
        assertThat(ofConsumer).hasSize(3).containsOnly(Optional.empty());
    }

    @Test
    void aNestedCallThatOutlivesItsCallerKeepsTheLease() throws Exception {
        Sinks.One<String> nested = Sinks.one();
        calls.mono(() -> Mono.just(calls.mono(nested::asMono).subscribe())).block(PATIENCE);
        assertThat(isTaken()).isTrue();

        nested.tryEmitValue("done");

        await().until(() -> !isTaken());
    }

    @Test
    void theKeyIsFreeWhenTheCallerIsToldOfTheEnd() {
        Mono<String> elsewhere = Mono.just("ran").subscribeOn(Schedulers.parallel());

        assertThat(Flux.range(0, 200)
                        .concatMap(i -> calls.orSkip(i % 2 == 0 ? elsewhere : Mono.just("ran")))
                        .count()
                        .block(PATIENCE))
                .isEqualTo(200);
    }

    @Test
    void ofCallsAtTheSameMomentOneRunsAndTheOthersAreSkipped() {
        Sinks.One<String> work = Sinks.one();
        AtomicInteger skipped = new AtomicInteger();

        List<String> outcomes = Flux.range(0, 10)
                .flatMap(i -> calls.orSkip(work.asMono()).defaultIfEmpty("skipped"))
                .doOnNext(outcome -> {
                    if (skipped.incrementAndGet() == 9) {
                        work.tryEmitValue("ran");
                    }
                })
                .collectList()
                .block(PATIENCE);

        assertThat(outcomes).hasSize(10).containsOnlyOnce("ran");
    }

    @Test
    void cancellationsThatRaceWithTheGrantLeaveNoLease() {
        for (int i = 0; i < 500; i++) {
            Disposable call = (i % 2 == 0 ? calls.flux(Flux::never) : calls.withPermit(Flux::never)).subscribe();
            for (int spin = 0; spin < i * 20; spin++) {
                Thread.onSpinWait();
            }
            call.dispose();
        }

        await().until(() -> client.held().isEmpty() && !isTaken());
    }
}
