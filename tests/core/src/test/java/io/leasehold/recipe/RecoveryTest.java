package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.TTL;
import static io.leasehold.recipe.RecipeBench.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An operator has raised the lowest term of the store, as after a restore. */
class RecoveryTest {

    private final RecipeBench bench = new RecipeBench();
    private final LeaseClient client = bench.client("application");
    private final LeaseClient operator = bench.client("operator");

    interface EntryPoint {
        Lease acquire(LeaseClient client, LeaseSpec spec) throws Exception;
    }

    static Stream<Named<EntryPoint>> entryPoints() {
        return Stream.of(
                Named.of("tryAcquire", (client, spec) -> client.tryAcquire(spec).orElseThrow()),
                Named.of("acquire", (client, spec) -> client.acquire(spec, TTL)),
                Named.of(
                        "acquireAsync",
                        (client, spec) -> client.acquireAsync(spec, TTL).get()),
                Named.of("permit", (client, spec) -> Permits.of(client, spec, 2).acquire(TTL)),
                Named.of(
                        "writer",
                        (client, spec) -> ReadWriteLeases.of(client, spec).acquireWrite(TTL)),
                Named.of(
                        "scheduled run",
                        (client, spec) -> ScheduledJob.of(client, spec)
                                .tryAcquire(Instant.ofEpochMilli(client.clock().wallMillis()))
                                .orElseThrow()));
    }

    @AfterEach
    void close() {
        bench.close();
    }

    private void raise(long term) throws InterruptedException {
        operator.admin().raiseLowestTerm(term, TTL, damage -> {});
    }

    @ParameterizedTest
    @MethodSource("entryPoints")
    void aSpecWithoutATermFollowsEachRaise(EntryPoint entry) throws Exception {
        for (long term : List.of(1L, 2L, 7L)) {
            raise(term);
            try (Lease lease = entry.acquire(client, SPEC)) {
                bench.clock.advance(TTL.multipliedBy(2));
                assertThat(lease.isHeld()).isTrue();
                assertThat(lease.token().term()).isEqualTo(term);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("entryPoints")
    void aNamedTermIsRefusedEvenIfItIsOne(EntryPoint entry) throws Exception {
        raise(2);
        client.tryAcquire("another key").orElseThrow().close();

        assertThatThrownBy(() -> entry.acquire(client, SPEC.term(1)))
                .satisfiesAnyOf(
                        error -> assertThat(error).isInstanceOf(LeaseFencedException.class),
                        error -> assertThat(error).hasCauseInstanceOf(LeaseFencedException.class));
    }

    @Test
    void aHolderFromBeforeStaysFenced() throws Exception {
        FencingGate gate = FencingGate.inMemory();
        Lease before = client.tryAcquire(SPEC).orElseThrow();
        raise(2);
        client.tryAcquire("another key").orElseThrow().close(); // its client knows the new term now

        bench.clock.advance(TTL.dividedBy(2));

        assertThat(before.ended().toCompletableFuture()).isCompletedWithValue(LossReason.FENCED);
        gate.enter(client.tryAcquire(SPEC).orElseThrow().fence());
        assertThatThrownBy(() -> gate.enter(before.fence())).isInstanceOf(StaleTokenException.class);
    }

    @Test
    void theTermOfOneKeyIsNotFollowedUntilTheStoreHasReachedIt() throws Exception {
        raise(2);
        operator.admin().publishTerm("job", 5, TTL);
        assertThatThrownBy(() -> client.tryAcquire(SPEC)).isInstanceOf(LeaseFencedException.class);

        raise(5);

        assertThat(client.tryAcquire(SPEC).orElseThrow().token().term()).isEqualTo(5);
    }

    @Test
    void aClientLearnsTheTermOnceForAllKeys() throws Exception {
        raise(2);
        client.tryAcquire("order/1").orElseThrow().close();
        int before = bench.provider.requests(Verb.ACQUIRE);

        client.tryAcquire("order/2").orElseThrow().close();

        assertThat(bench.provider.requests(Verb.ACQUIRE) - before).isOne();
    }

    @Test
    void aSpecCarriesNoTermIntoAnotherStore() throws Exception {
        raise(3);
        client.tryAcquire(SPEC).orElseThrow().close();

        try (RecipeBench another = new RecipeBench()) {
            assertThat(another.client("a")
                            .tryAcquire(SPEC)
                            .orElseThrow()
                            .token()
                            .term())
                    .isOne();
        }
    }

    @Test
    void aCallerThatWaitsDuringTheRaiseIsGrantedTheKeyInTheNewTerm() throws Exception {
        Lease before = bench.client("before").tryAcquire(SPEC).orElseThrow();
        var waiting = client.acquireAsync(SPEC, Duration.ofHours(1));
        raise(2);

        bench.clock.advance(TTL.multipliedBy(2));

        assertThat(before.isHeld()).isFalse();
        assertThat(waiting.getNow(null).token().term()).isEqualTo(2);
    }

    @Test
    void aWriterIsPromotedAgain() throws Exception {
        try (SingleWriter writer = SingleWriter.open(client, SPEC)) {
            eventually(() -> assertThat(writer.isWriter()).isTrue());
            raise(2);
            bench.clock.advance(TTL.dividedBy(2));

            eventually(() -> {
                assertThat(writer.isWriter()).isTrue();
                assertThat(writer.<Long, RuntimeException>write(
                                fence -> fence.token().term()))
                        .isEqualTo(2);
            });
        }
    }
}
