package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A framework ends a stage that the application has added to {@code acquireAsync}. */
class CancelledStageTest {

    private static final Duration HOUR = Duration.ofHours(1);

    private final TestLeases leases = TestLeases.open();
    private final LeaseClient rival = leases.another("rival");
    private final Lease ofRival = rival.acquire("order");
    private final CompletableFuture<Lease> call = leases.client().acquireAsync("order", HOUR);
    private final List<Lease> shipped = new ArrayList<>();

    CancelledStageTest() throws InterruptedException {}

    @AfterEach
    void close() {
        leases.close();
    }

    private void ship(Lease lease) {
        try (lease) {
            shipped.add(lease);
        }
    }

    private void letRivalFinish() {
        ofRival.close();
        leases.advance(Duration.ofSeconds(10));
    }

    private void requireKeyIsFree() throws InterruptedException {
        assertThat(leases.client().held()).isEmpty();
        assertThat(rival.tryAcquire("order")).isPresent();
    }

    static Stream<Named<Function<CompletableFuture<Lease>, CompletableFuture<?>>>> chains() {
        return Stream.of(
                Named.of("one stage", call -> call.thenAccept(Lease::close)),
                Named.of("two stages", call -> call.thenApply(lease -> lease).thenAccept(Lease::close)),
                Named.of("a copy of the call", call -> call.copy().thenAccept(Lease::close)),
                Named.of(
                        "a timeout before",
                        call -> call.orTimeout(1, TimeUnit.HOURS).thenAccept(Lease::close)),
                Named.of(
                        "a timeout between",
                        call -> call.thenApply(lease -> "done")
                                .completeOnTimeout("late", 1, TimeUnit.HOURS)
                                .thenRun(() -> {})));
    }

    @ParameterizedTest
    @MethodSource("chains")
    void r8_3_theCallEndsWithItsLastStage(Function<CompletableFuture<Lease>, CompletableFuture<?>> chain)
            throws Exception {
        CompletableFuture<?> stage = chain.apply(call);
        assertThat(stage.cancel(true)).isTrue();
        assertThat(stage).isCancelled();
        assertThat(call).isCancelled();
        letRivalFinish();
        requireKeyIsFree();
    }

    static Stream<Named<Consumer<CompletableFuture<Void>>>> ends() {
        return Stream.of(
                Named.of("orTimeout", stage -> stage.completeExceptionally(new TimeoutException())),
                Named.of("completeOnTimeout", stage -> stage.complete(null)));
    }

    @ParameterizedTest
    @MethodSource("ends")
    void r8_3_theCallEndsWithAStageThatTimesOut(Consumer<CompletableFuture<Void>> end) throws Exception {
        end.accept(call.thenAccept(this::ship));
        letRivalFinish();
        requireKeyIsFree();
    }

    @ParameterizedTest
    @MethodSource("ends")
    void r8_3_theCallEndsWithAStageOfItsCopyThatTimesOut(Consumer<CompletableFuture<Void>> end) throws Exception {
        end.accept(call.copy().thenAccept(this::ship));
        letRivalFinish();
        requireKeyIsFree();
    }

    @ParameterizedTest
    @MethodSource("ends")
    void aTimeoutOfALaterStageDoesNotDropTheWork(Consumer<CompletableFuture<Void>> end) throws Exception {
        CompletableFuture<Void> reply = call.thenAccept(this::ship).thenRun(() -> {});
        end.accept(reply);
        assertThat(reply).isDone();
        letRivalFinish();
        assertThat(shipped).hasSize(1);
        requireKeyIsFree();
    }

    @Test
    void norDoesACancellationAfterThatTimeout() throws Exception {
        CompletableFuture<String> reply = call.thenAccept(this::ship).thenApply(done -> "shipped");
        reply.complete("queued");
        assertThat(reply.cancel(false)).isFalse();
        letRivalFinish();
        assertThat(shipped).hasSize(1);
        requireKeyIsFree();
    }

    @ParameterizedTest
    @MethodSource("ends")
    void aProbeOfAKeptFutureCancelsIt(Consumer<CompletableFuture<Void>> end) {
        end.accept(call.thenRun(() -> {}));
        assertThat(call).isCancelled();
    }

    static Stream<Named<UnaryOperator<CompletableFuture<Lease>>>> recoveries() {
        return Stream.of(
                Named.of("plain", call -> call.exceptionally(error -> null)),
                Named.of("async", call -> call.exceptionallyAsync(error -> null)),
                Named.of("with an executor", call -> call.exceptionallyAsync(error -> null, Runnable::run)),
                Named.of("composed", call -> call.exceptionallyCompose(CompletableFuture::failedFuture)),
                Named.of("composed async", call -> call.exceptionallyComposeAsync(CompletableFuture::failedFuture)),
                Named.of(
                        "composed with an executor",
                        call -> call.exceptionallyComposeAsync(CompletableFuture::failedFuture, Runnable::run)));
    }

    @ParameterizedTest
    @MethodSource("recoveries")
    void theStageBehindARecoveryIsStillTheOneThatWouldGetTheLease(UnaryOperator<CompletableFuture<Lease>> recovery)
            throws Exception {
        recovery.apply(call).thenAccept(this::ship).completeExceptionally(new TimeoutException());
        letRivalFinish();
        assertThat(call).isCancelled();
        requireKeyIsFree();
    }

    @Test
    void aRecoveryBehindTheWorkIsNot() throws Exception {
        call.thenAccept(this::ship)
                .exceptionally(error -> null)
                .thenRun(() -> {})
                .complete(null);
        letRivalFinish();
        assertThat(shipped).hasSize(1);
        requireKeyIsFree();
    }

    @Test
    void aTimeoutOfACopyCancelsTheCall() {
        call.copy().completeExceptionally(new TimeoutException());
        assertThat(call).isCancelled();
    }

    @Test
    void aWaitWithALimitLeavesAKeptFutureAlone() throws Exception {
        assertThatThrownBy(() -> call.get(0, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        letRivalFinish();
        assertThat(call.get().isHeld()).isTrue();
    }

    @Test
    void theCallGoesOnForAnotherStageAlsoIfOneIsCancelledTwice() throws Exception {
        CompletableFuture<Void> shipping = call.thenAccept(this::ship);
        CompletableFuture<Void> logging = call.thenRun(() -> {});
        assertThat(logging.cancel(false)).isTrue();
        assertThat(logging.cancel(false)).isTrue();
        letRivalFinish();
        assertThat(shipping).isCompleted();
        requireKeyIsFree();
    }

    @Test
    void theCallGoesOnForAFutureThatItDidNotMake() {
        CompletableFuture<Void> all = CompletableFuture.allOf(call);
        call.thenRun(() -> {}).cancel(false);
        letRivalFinish();
        assertThat(all).isCompleted();
    }

    @Test
    void aChainThatEndsInACopyDoesItsWork() throws Exception {
        assertThat(call.thenAccept(this::ship).copy().cancel(false)).isTrue();
        letRivalFinish();
        assertThat(shipped).hasSize(1);
        requireKeyIsFree();
    }

    @Test
    void onceTheLeaseHasComeTheBlockRunsAndLaterStagesCanBeCancelledAfterIt() throws Exception {
        List<Runnable> executor = new ArrayList<>();
        CompletableFuture<Void> early = call.thenAcceptAsync(lease -> {}, executor::add);
        letRivalFinish();
        CompletableFuture<Void> late = call.thenAcceptAsync(this::ship, executor::add);
        CompletableFuture<Void> reply = late.thenCompose(done -> new CompletableFuture<>());
        assertThat(List.of(early, late, reply)).noneMatch(stage -> stage.cancel(false));
        executor.forEach(Runnable::run);
        assertThat(shipped).hasSize(1);
        assertThat(reply.cancel(false)).isTrue();
        requireKeyIsFree();
    }

    @Test
    void aTimeoutStillEndsTheWaitForWorkThatHangs() {
        CompletableFuture<Void> work = call.thenCompose(lease -> new CompletableFuture<>());
        letRivalFinish();
        assertThat(work.completeExceptionally(new TimeoutException())).isTrue();
        assertThat(call.join().isHeld()).isTrue();
    }

    @Test
    void r8_3_aCancelledStageLeavesNoPermitTaken() throws Exception {
        LeaseSpec spec = LeaseSpec.of("exports");
        Lease taken = Permits.of(rival, spec, 1).acquire(Duration.ZERO);
        CompletableFuture<Void> stage =
                Permits.of(leases.client(), spec, 1).acquireAsync(HOUR).thenAccept(this::ship);
        leases.advance(Duration.ofSeconds(1));
        assertThat(stage.cancel(false)).isTrue();
        taken.close();
        leases.advance(Duration.ofSeconds(10));
        assertThat(leases.client().held()).isEmpty();
    }
}
