package io.leasehold.simulation;

import static io.leasehold.simulation.MoveWorld.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One slip or fault of a move at a time, in virtual time. */
@Tag("integration")
class MoveSlipsTest {

    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final LeaseSpec KEY = spec("orders");

    private final MoveWorld moves = new MoveWorld(1);
    private final World old = moves.first;
    private final World next = moves.second;

    @Test
    void swappedStoresAreRefusedAndAForcedBeginningCanBeUndone() {
        play(() -> {
            LeaseClient service = only(old);
            use(service, KEY);
            assertThatThrownBy(move(next, old)::begin).hasMessageContainingAll("swapped", "1 key", "--force");
            move(next, old).forced().begin();
            requireRefused(service, KEY);
            assertThatThrownBy(move(old, next)::abort).hasMessageContaining("other direction");
            move(next, old).abort();
            move(next, old).abort();
            use(service, KEY);
            assertThatThrownBy(move(next, old)::begin).hasMessageContaining("swapped");
            begin();
            switchOver();
        });
    }

    @Test
    void aSecondMoveAndSwappedClientsAreRefused() {
        play(() -> {
            begin();
            assertThatThrownBy(move(old, moves.third)::begin).hasMessageContaining("another move");
            assertThatThrownBy(move(moves.third, next)::begin).hasMessageContaining("another move");
            assertThatThrownBy(move(old, moves.third)::abort).hasMessageContaining("another move");
            assertThatThrownBy(() -> moves.process().open(next, old)).hasMessageContaining("swapped");
            switchOver();
        });
    }

    @Test
    void theMoveOfAnotherStoreNeverCounts() {
        play(() -> {
            begin();
            switchOver();
            assertThatThrownBy(() -> moves.process().open(moves.third, next))
                    .isInstanceOf(UnsafeBackendException.class);
            moves.third.server.restart(Scenario.FOREVER, 0);
            old.server.restart(Scenario.FOREVER, 0);
            assertThatThrownBy(() -> moves.process().open(moves.third, next)).hasMessageContaining("another store");
            use(both(), KEY);
        });
    }

    @Test
    void aClientDoesNotFollowAMoveThatHasReplacedItsOwn() {
        play(() -> {
            begin();
            LeaseClient client = both();
            move(moves.third, next).forced().begin();
            move(moves.third, next).switchOver();
            requireRefused(client, KEY);
        });
    }

    @Test
    void aClosedOrReservedStoreRefusesEveryTerm() {
        play(() -> {
            begin();
            requireRefused(only(next), KEY.term(1_000));
            LeaseClient overlooked = only(old);
            use(overlooked, KEY);
            switchOver();
            LeaseSpec latest = KEY.latestTerm();
            use(only(next), latest);
            for (LeaseSpec spec : List.of(KEY, latest, KEY.term(999), KEY.term(5_000))) {
                requireRefused(overlooked, spec);
            }
        });
    }

    @Test
    void leasesOutlastAnAbortAndTheNewStoreNeedNotAnswer() {
        play(() -> {
            begin();
            Lease lease = both().acquire(KEY, WAIT);
            move(old, next).abort();
            moves.time.pass(30);
            assertThat(lease.isHeld()).isTrue();
            assertThat(only(old).tryAcquire(KEY)).isEmpty();
            assertThatThrownBy(move(old, next)::switchOver).hasMessageContaining("aborted");
            begin();
            next.server.restart(Scenario.FOREVER, 0);
            move(old, next).forced().abort();
            assertThat(move(old, moves.third).begin().phase()).isEqualTo(Phase.BOTH_STORES);
        });
    }

    @Test
    void anAbortedWayBackLeavesTheStoreClosed() {
        play(() -> {
            begin();
            switchOver();
            move(next, old).begin();
            move(next, old).abort();
            requireRefused(only(old), KEY);
            use(both(), KEY);
        });
    }

    @Test
    void aMoveEndsWithoutTheOldStoreWhichIsClosedIfItReturns() {
        play(() -> {
            begin();
            Duration ttl = Duration.ofMinutes(2);
            Lease alone = only(old).acquire(KEY.ttl(ttl), WAIT);
            assertThatThrownBy(() -> move(old, next).switchWithoutOldStore(ttl)).hasMessageContaining("answers");
            assertThatThrownBy(() -> move(moves.third, next).switchWithoutOldStore(ttl))
                    .hasMessageContaining("another URI");
            old.server.restart(200, 0);
            move(old, next).switchWithoutOldStore(ttl);
            assertThat(alone.isHeld()).isFalse();
            assertThat(use(only(next), KEY)).isGreaterThan(alone.token());
            moves.time.pass(200);
            switchOver();
            requireRefused(only(old), KEY);
        });
    }

    @Test
    void anOldStoreThatHasLostItsDataIsClosed() {
        play(() -> {
            begin();
            loseData(old);
            move(old, next).switchWithoutOldStore(WAIT);
            requireRefused(only(old), KEY);
            use(both(), KEY);
        });
    }

    @Test
    void aNewStoreThatHasLostItsDataIsPreparedAgain() {
        play(() -> {
            begin();
            LeaseClient client = both();
            use(client, KEY);
            loseData(next);
            move(old, next).forced().begin();
            use(client, KEY);
            switchOver();
            assertThat(use(client, KEY).term()).isEqualTo(2_000);
        });
    }

    @Test
    void aClosedStoreThatComesBackEmptyAllowsNoAbortAndIsClosedAgain() {
        play(() -> {
            begin();
            switchOver();
            loseData(old);

            assertThatThrownBy(move(old, next)::abort).hasMessageContaining("the switch has begun");
            assertThatThrownBy(move(old, next)::switchOver).hasMessageContaining("--without-old-store");
            move(old, next).switchWithoutOldStore(WAIT);

            requireRefused(only(old), KEY);
            use(both(), KEY);
        });
    }

    @Test
    void aLeaderWithBothStoresDoesNotHinderANewBeginning() {
        play(() -> {
            begin();
            LeaseClient client = both();
            use(client, KEY);
            loseData(next);
            Lease leader = client.acquire(spec("leader"), WAIT);

            assertThat(move(old, next).forced().begin().phase()).isEqualTo(Phase.BOTH_STORES);
            leader.close();
        });
    }

    @Test
    void afterAnAbortAHolderOfTheNewStoreAloneIsAnObstacle() {
        play(() -> {
            begin();
            Lease ofBoth = both().acquire(KEY, WAIT);
            move(old, next).abort();
            Lease stranger = only(next).acquire(spec("stranger"), WAIT);

            assertThat(move(old, next).begin().obstacles())
                    .extracting(LeaseRecord::key)
                    .containsExactly("stranger");
            moves.time.pass(30);
            assertThat(List.of(ofBoth, stranger)).allMatch(Lease::isHeld);
        });
    }

    @Test
    void aStandbyThatIsCutFromTheOldStoreGivesWay() {
        play(() -> {
            begin();
            Lease leader = both().acquire(KEY, WAIT);
            MoveProcess cut = moves.process();
            CompletableFuture<Lease> first = standby(cut.open(old, next));
            CompletableFuture<Lease> healthy = standby(both());
            moves.cut(cut, old, 60);
            leader.close();
            moves.time.pass(2 * MoveWorld.TTL);
            assertThat(healthy).isCompleted();
            healthy.join().close();
            moves.time.pass(60);
            assertThat(first).isCompleted();
        });
    }

    @Test
    void neitherADeadWaiterNorAnOldMinimumHoldBlocksTheSwitch() {
        play(() -> {
            old.scenario.hasAges = false;
            MoveProcess cron = moves.process();
            use(cron.open(old), spec("nightly").minimumHold(Duration.ofMinutes(10)));
            Lease dead = cron.open(old).acquire(spec("slow").ttl(Duration.ofMinutes(5)), WAIT);
            cron.crash();
            moves.time.pass(3_600);
            begin();
            Lease leader = both().acquire(KEY, WAIT);
            MoveProcess waiter = moves.process();
            assertThat(standby(waiter.open(old))).isNotDone();
            waiter.crash();
            List<String> lines = new ArrayList<>();
            double start = moves.time.now();
            assertThat(move(old, next).onProgress(lines::add).switchOver().phase())
                    .isEqualTo(Phase.NEW_STORE);
            assertThat(moves.time.now() - start).isBetween(300.0, 400.0);
            assertThat(String.join("\n", lines)).contains(waiter.machine.name + " waits", "'" + dead.key() + "'");
            assertThat(leader.isHeld()).isTrue();
        });
    }

    @Test
    void r17_2_aNewClientThatMovesFollowsAMinimumHoldThatIsOver() {
        play(() -> {
            old.scenario.hasAges = false;
            next.scenario.hasAges = false;
            LeaseSpec nightly = KEY.minimumHold(Duration.ofMinutes(10));
            begin();
            for (int night = 0; night < 4; night++) {
                if (night == 2) {
                    switchOver();
                }
                MoveProcess cron = moves.process();
                cron.open(old, next).acquire(nightly, Duration.ZERO).release();
                cron.crash();
                moves.time.pass(700);
            }
        });
    }

    @Test
    void theSwitchWritesManyRecordsAtOnce() {
        play(() -> {
            LeaseAdmin admin = only(old).admin();
            for (int i = 0; i < 20_000; i++) {
                admin.publishTerm("key-" + i, 2, WAIT);
            }
            begin();
            double start = moves.time.now();
            switchOver();
            assertThat(moves.time.now() - start).as("virtual seconds").isLessThan(8);
        });
    }

    @Test
    void duringTheSwitchEachPageOfAScanHasItsOwnTimeout() {
        play(() -> {
            LeaseAdmin admin = only(old).admin();
            for (int i = 0; i < 10_000; i++) {
                admin.publishTerm("key-" + i, 2, WAIT);
            }
            double start = moves.time.now();
            assertThat(admin.list("key-", Duration.ofHours(1))).hasSize(10_000);
            Duration half = VirtualTime.seconds((moves.time.now() - start) / 2);
            begin();
            LeaseClient client = both();
            Lease leader = client.acquire(spec("key-of-leader"), WAIT);
            StoreMove killed = move(old, next).onProgress(line -> {
                if (line.equals("closing the old store")) {
                    throw new IllegalStateException("killed");
                }
            });
            assertThatThrownBy(killed::switchOver).hasMessage("killed");

            List<LeaseRecord> records = new ArrayList<>();
            client.admin().scan("key-", half, (page, unreadable) -> records.addAll(page));
            assertThat(records)
                    .hasSize(10_001)
                    .filteredOn(LeaseRecord::namesLease)
                    .singleElement()
                    .satisfies(record ->
                            assertThat(record.leaseId()).contains(leader.fence().leaseId()));
        });
    }

    @Test
    void pruningSparesALeaderFromBeforeTheSwitch() {
        play(() -> {
            begin();
            FencingGate gate = FencingGate.inMemory();
            Lease leader = both().acquire(KEY, WAIT);
            switchOver();
            LeaseClient client = only(next);
            for (int i = 0; i < 5; i++) {
                try (Lease order = client.acquire(spec("order"), WAIT)) {
                    gate.enter(order.fence());
                }
            }
            moves.time.pass(30);
            client.admin().forget("order", Duration.ZERO, WAIT);
            assertThat(gate.prune(client, ""))
                    .as("before the leader's first write")
                    .isZero();
            gate.enter(leader.fence());
            assertThat(gate.prune(client, "")).isOne();
            gate.enter(leader.fence());
        });
    }

    @Test
    void pruningSparesAKeyThatTheWayBackBringsBack() {
        play(() -> {
            FencingGate gate = FencingGate.inMemory();
            use(only(old), KEY);
            begin();
            switchOver();
            writeAndPrune(gate, only(next), KEY.key());
            move(next, old).begin();
            move(next, old).switchOver();
            LeaseClient client = only(old);
            writeAndPrune(gate, client, "other");
            try (Lease lease = client.acquire(KEY, WAIT)) {
                gate.enter(lease.fence());
            }
        });
    }

    private void writeAndPrune(FencingGate gate, LeaseClient client, String key) throws Exception {
        for (int i = 0; i < 5; i++) {
            try (Lease lease = client.acquire(spec(key), WAIT)) {
                gate.enter(lease.fence());
            }
        }
        moves.time.pass(30);
        client.admin().forget(key, Duration.ZERO, WAIT);
        assertThat(gate.prune(client, "")).isOne();
    }

    @Test
    void aRefusalNamesTheHolderAndAHandOverReachesItsSuccessor() {
        play(() -> {
            begin();
            Lease leader = only(old).acquire(KEY, WAIT);
            CompletableFuture<Lease> first = standby(both());
            MoveProcess named = moves.process();
            CompletableFuture<Lease> successor = standby(named.open(old, next));
            List<LeaseRecord> told = new ArrayList<>();
            assertThatThrownBy(() -> both().acquire(KEY.onHeldByOther(told::add), Duration.ofSeconds(1)))
                    .isInstanceOfSatisfying(LeaseHeldByOtherException.class, held -> told.add(held.record()));
            assertThat(told)
                    .hasSizeGreaterThan(1)
                    .allMatch(record -> record.token().equals(Optional.of(leader.token())));
            leader.handOver(HolderId.of(named.machine.name));
            moves.time.pass(MoveWorld.TTL);
            assertThat(successor).isCompleted();
            assertThat(first).isNotDone();
        });
    }

    @Test
    void attributesAndLimitsMeanTheSame() {
        play(() -> {
            begin();
            Lease holder = only(old).acquire(KEY, WAIT);
            CompletableFuture<Lease> limited = both().acquireAsync(
                            KEY.atMostFor(Duration.ofSeconds(2)).attributes(Map.of("a", "x".repeat(511))), WAIT);
            moves.time.pass(10);
            CompletableFuture<Lease> later = standby(only(old));
            holder.close();
            moves.time.pass(1.5);
            assertThat(limited).isCompletedWithValueMatching(Lease::isHeld);
            moves.time.pass(3);
            assertThat(later).isCompleted();
        });
    }

    @Test
    void aLeaseOutlastsASwitchThatItsClientHasMissed() {
        play(() -> {
            begin();
            List<Lease> leases = new ArrayList<>();
            List<MoveProcess> processes =
                    Stream.generate(moves::process).limit(20).toList();
            for (MoveProcess process : processes) {
                leases.add(process.open(old, next).acquire(LeaseSpec.of(process.machine.name), WAIT));
                moves.time.pass(0.37);
            }
            processes.forEach(process -> process.machine.pause(6));
            switchOver();
            moves.time.pass(20);
            assertThat(leases).allMatch(Lease::isHeld);
        });
    }

    @Test
    void afterTheMoveALeaseCostsWhatItDidBefore() {
        play(() -> {
            long before = requestsOfALease(old);
            begin();
            switchOver();
            assertThat(requestsOfALease(next)).isEqualTo(before);
        });
    }

    @Test
    void aRunningClientWritesALostTermBack() {
        play(() -> {
            begin();
            LeaseClient running = both();
            use(running, KEY);
            switchOver();
            for (String key : List.of("first", "second")) {
                moves.time.pass(3);
                loseData(next);
                assertThat(use(only(next), spec("meanwhile")).term()).isOne();
                assertThat(use(running, spec(key)).term()).isEqualTo(1_000);
                moves.time.pass(1);
                for (String other : List.of(key, "meanwhile", "unused")) {
                    assertThat(use(only(next), spec(other)).term()).as(other).isEqualTo(1_000);
                }
            }
        });
    }

    @Test
    void aLostTermOpensNoStoreThatWasClosedSince() {
        play(() -> {
            LeaseClient running = only(old);
            running.admin().raiseLowestTerm(5_000, WAIT, damage -> {});
            use(running, KEY);
            loseData(old);
            begin();
            switchOver();
            requireRefused(running, KEY);
            requireRefused(running, KEY);
            requireRefused(only(old), spec("other"));
        });
    }

    @Test
    void aReopenedStoreStaysOpenWhenItLosesItsTerm() {
        play(() -> {
            begin();
            switchOver();
            Map<String, Server.Row> closed = old.server.copy();
            LeaseClient running = only(old);
            running.admin().raiseLowestTerm(5_000, WAIT, damage -> {});
            use(running, KEY);
            old.server.replaceWith(closed);
            old.safety.restored();
            use(running, spec("other"));
            assertThat(use(only(old), KEY).term()).isEqualTo(5_000);
        });
    }

    @Test
    void withoutAClientThatKnowsTheTermTheErrorNamesTheCure() {
        play(() -> {
            use(only(old), KEY.term(1_000));
            assertThatThrownBy(() -> use(only(old), KEY))
                    .isInstanceOf(LeaseFencedException.class)
                    .hasMessageContainingAll("leasehold import", "above 1000");
        });
    }

    private void play(MoveProcess.Task script) {
        assertThat(moves.play(script).failures).isEmpty();
    }

    private LeaseClient only(World store) {
        return moves.process().open(store);
    }

    private LeaseClient both() {
        return moves.process().open(old, next);
    }

    private StoreMove move(World from, World to) {
        return StoreMove.between(only(from), only(to));
    }

    private void begin() throws InterruptedException {
        assertThat(move(old, next).begin().phase()).isEqualTo(Phase.BOTH_STORES);
    }

    private void switchOver() throws InterruptedException {
        assertThat(move(old, next).switchOver().phase()).isEqualTo(Phase.NEW_STORE);
    }

    private static FencingToken use(LeaseClient client, LeaseSpec spec) throws InterruptedException {
        try (Lease lease = client.acquire(spec, WAIT)) {
            return lease.token();
        }
    }

    private static void requireRefused(LeaseClient client, LeaseSpec spec) {
        assertThatThrownBy(() -> use(client, spec)).isInstanceOf(UnsafeBackendException.class);
    }

    private CompletableFuture<Lease> standby(LeaseClient client) {
        CompletableFuture<Lease> waiting = client.acquireAsync(KEY, Duration.ofHours(1));
        moves.time.pass(1);
        return waiting;
    }

    private long requestsOfALease(World store) throws InterruptedException {
        LeaseClient client = only(store);
        use(client, KEY.latestTerm());
        long before = store.server.requests;
        use(client, KEY.latestTerm());
        return store.server.requests - before;
    }

    private static void loseData(World store) {
        store.server.replaceWith(Map.of());
        store.safety.restored();
    }
}
