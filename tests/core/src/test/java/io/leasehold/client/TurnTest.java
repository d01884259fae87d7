package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.spi.LeaseRules;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A waiter whose turn comes by somebody else's release: what its lease is worth, and what is left of one that went away. */
class TurnTest {

    private static final Duration LONG = Duration.ofHours(1);
    private static final Duration CLAIM = LeaseRules.claimOf(Bench.TTL);

    private final Bench bench = new Bench();
    private final LeaseClient other = bench.another();
    private final LeaseClient third = bench.another();

    @AfterEach
    void close() {
        other.close();
        third.close();
        bench.close();
    }

    private LeaseRecord record() {
        return bench.provider.record("a");
    }

    private static CompletableFuture<Lease> waitOf(LeaseClient client) {
        return client.acquireAsync(Bench.spec("a"), LONG);
    }

    @Test
    void r9_5_aReleaseGrantsTheKeyToTheFirstWithoutARequestOfIts() throws Exception {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> first = waitOf(other);
        CompletableFuture<Lease> second = waitOf(third);
        held.release();
        assertThat(first.get().token().generation()).isEqualTo(2);
        assertThat(second).isNotDone();
        first.get().release();
        assertThat(second.get().token().generation()).isEqualTo(3);
    }

    @Test
    void theThreadsOfAClientHaveOnePlaceInTheRecord() {
        bench.acquire("a");
        List<CompletableFuture<Lease>> waits = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            waits.add(waitOf(other));
        }
        waitOf(third);
        assertThat(record().queue()).hasSize(2);
    }

    @Test
    void r9_1_aTurnThatComesAtOnceHasItsWholeWindowWithoutAWrite() throws Exception {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> first = waitOf(other);
        held.release();
        Lease lease = first.get();
        assertThat(record().beat()).isZero();
        assertThat(record().claim()).isEqualTo(Bench.TTL);
        assertThat(lease.remaining()).isEqualTo(Bench.WINDOW);
        bench.advance(Bench.TTL.multipliedBy(5));
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void r9_1_aClaimIsConfirmedBeforeTheApplicationGetsIt() throws Exception {
        Lease held = bench.acquire("a");
        bench.advance(Duration.ofSeconds(1));
        CompletableFuture<Lease> first = waitOf(other);
        held.release();
        assertThat(record().claim()).isZero();
        assertThat(first.get().remaining()).isEqualTo(Bench.WINDOW);
    }

    @Test
    void r5_1_aTurnThatComesLateCountsFromAHeartbeatOfItsOwn() throws Exception {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> first = waitOf(other);
        bench.advance(Bench.TTL.multipliedBy(3));
        held.release();
        assertThat(first.get().remaining()).isEqualTo(Bench.WINDOW);
        assertThat(record().claim()).isZero();
    }

    /** A suspend of 150 ms may go unnoticed for a ttl of 10 s. For a claim it may not. */
    @Test
    void r11_3_theSuspendThatMayGoUnnoticedShrinksWithTheClaim() {
        Timing timing = Timing.of(Bench.spec("a"), bench.client.traits());
        assertThat(timing.suspendThresholdNanos(Bench.TTL))
                .isEqualTo(Bench.TTL.dividedBy(20).toNanos());
        assertThat(timing.suspendThresholdNanos(CLAIM))
                .isEqualTo(CLAIM.dividedBy(20).toNanos());
    }

    @Test
    void aMinimumHoldCountsFromTheGrantAndNotFromTheWait() throws Exception {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> first = other.acquireAsync(Bench.spec("a").minimumHold(Duration.ofSeconds(5)), LONG);
        bench.advance(Duration.ofSeconds(1));
        held.release();
        first.get().release();
        bench.advance(Duration.ofMillis(4_900));
        assertThat(record().namesLease()).isTrue();
        bench.advance(Duration.ofMillis(200));
        assertThat(record().namesLease()).isFalse();
    }

    @Test
    void r8_3_aWaiterThatLeftHasNoPlace() {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> left = waitOf(other);
        left.cancel(false);
        assertThat(record().queue()).isEmpty();
        held.close();
        assertThat(record().namesLease()).isFalse();
    }

    @Test
    void r10_6_aWaiterThatLeavesDuringItsRequestGivesUpTheTurnThatItBrings() throws Exception {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> waiting = waitOf(other);
        bench.provider.after(Verb.ACQUIRE, () -> waiting.cancel(false));
        held.release();
        bench.advance(Duration.ofMillis(100));
        assertThat(record().namesLease()).isFalse();
        assertThat(record().queue()).isEmpty();
    }

    @Test
    void r9_5_theNextCallerFollowsAtOnceIfATimeoutEndsDuringATry() {
        bench.acquire("a");
        CompletableFuture<Lease> first = other.acquireAsync(Bench.spec("a"), Duration.ofSeconds(1));
        CompletableFuture<Lease> second = waitOf(other);
        bench.provider.before(Verb.ACQUIRE, () -> bench.advance(Duration.ofSeconds(1)));
        bench.provider.forgeHint("a");
        assertThat(first).isCompletedExceptionally();
        assertThat(second).isNotDone();
        assertThat(record().queue()).as("the place of the second").hasSize(1);
    }

    @Test
    void r8_3_aRestartedHolderThatTakesItsLeaseBackLeavesNoPlace() {
        HolderId stable = HolderId.of("writer-1");
        bench.provider.put(LeaseRecord.neverUsed("a").toBuilder()
                .generation(4)
                .leaseId(LeaseId.random())
                .holder(stable)
                .ttl(Duration.ofHours(1))
                .build());
        assertThat(other.acquireAsync(Bench.spec("a").reclaimAs(stable), LONG)).isCompleted();
        assertThat(record().queue()).isEmpty();
    }

    /** Waiters that died in front cost one claim together, not one each. */
    @Test
    void r9_2_deadWaitersCostOneClaim() throws Exception {
        Lease held = bench.acquire("a");
        bench.advance(Duration.ofSeconds(1));
        List<Waiter> dead = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            dead.add(new Waiter(
                    LeaseId.random(),
                    HolderId.of("dead-" + i),
                    Bench.TTL,
                    java.util.Optional.empty(),
                    "",
                    java.util.Map.of()));
        }
        bench.provider.put(record().toBuilder().queue(dead).build());
        CompletableFuture<Lease> alive = waitOf(other);
        held.release();
        bench.advance(CLAIM.plusSeconds(1));
        assertThat(alive).isDone();
        assertThat(alive.get().isHeld()).isTrue();
    }

    @Test
    void r9_4_aWaiterWhoseHintWasLostSeesItsTurnWhileTheClaimLasts() throws Exception {
        Lease held = bench.acquire("a");
        CompletableFuture<Lease> first = waitOf(other);
        CompletableFuture<Lease> second = waitOf(third);
        bench.advance(Duration.ofSeconds(1));
        bench.provider.dropHints();
        held.release();
        assertThat(first).isNotDone();
        bench.advance(CLAIM);
        assertThat(first).isDone();
        assertThat(second).isNotDone();
    }

    @Test
    void r1_2_aPlaceWhoseAnswerWasLostIsGivenUpOrKeptButNeverDoubled() throws Exception {
        Lease held = bench.acquire("a");
        bench.provider.next(Verb.ACQUIRE, Fault.DROP_ANSWER);
        CompletableFuture<Lease> first = waitOf(other);
        bench.advance(Duration.ofSeconds(1));
        assertThat(record().queue()).hasSize(1);
        held.release();
        bench.advance(Duration.ofSeconds(1));
        assertThat(first.get().token().generation()).isEqualTo(2);
    }
}
