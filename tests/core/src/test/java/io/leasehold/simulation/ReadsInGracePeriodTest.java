package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.move.StoreMove;
import io.leasehold.recipe.CountMismatchException;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What each recipe and command makes of a server that restarts empty, and does not show a holder for a while. */
@Tag("integration")
class ReadsInGracePeriodTest {

    private static final double TTL = 15;
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final LeaseSpec SPEC = LeaseSpec.of("name");

    private final MoveWorld moves = new MoveWorld(1);
    private final World store = likeRedis(moves.first);
    private final World next = likeRedis(moves.second);
    private final MoveProcess holder = moves.process();

    private static World likeRedis(World store) {
        store.scenario.notifies = Scenario.Notifies.MAILBOX;
        store.scenario.hasAges = true;
        store.scenario.canCreate = true;
        store.scenario.createsInSteps = false;
        store.scenario.addShortcuts();
        store.scenario.hasGracePeriod = true;
        return store;
    }

    private void play(MoveProcess.Task script) {
        assertThat(moves.play(script).failures).isEmpty();
    }

    private LeaseClient another() {
        return moves.process().open(store);
    }

    /** The holder is cut off for a third of the ttl, and then writes its grants back. */
    private void restartEmpty(World restarted) {
        holder.machine.cut(TTL / 3);
        restarted.server.restartEmpty(1e-5).forEach(restarted.safety::lostWrites);
    }

    /** The restart comes while the next request is on its way that follows this condition. */
    private void restartEmptyWhen(BooleanSupplier isDue) {
        store.network.steer(message -> {
            if (message.leg() == Network.Leg.REQUEST && isDue.getAsBoolean()) {
                restartEmpty(store);
                store.network.steer(store.network::calm);
            }
            return store.network.calm(message);
        });
    }

    private boolean isHeld(String key) {
        return store.server.record(key).namesLease();
    }

    private static void assertRefused(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(LeaseUnavailableException.class).hasMessageContaining("grace period");
    }

    private void assertRefusedAfter(double seconds, ThrowingCallable call) {
        double start = moves.time.now();
        assertRefused(call);
        assertThat(moves.time.now() - start).isBetween(seconds, seconds + 0.1);
    }

    @Test
    void aWriterThatHasItsKeyAlreadyWaitsWithinItsTimeout() {
        play(() -> {
            Lease reader = ReadWriteLeases.of(holder.open(store), SPEC).acquireRead(WAIT);
            restartEmptyWhen(() -> isHeld("name/~readwrite/writer-0"));
            ReadWriteLeases rival = ReadWriteLeases.of(another(), SPEC);
            assertRefusedAfter(2, () -> rival.acquireWrite(Duration.ofSeconds(2)));

            holder.start(() -> {
                holder.pass(1.5 * TTL);
                assertThat(reader.isHeld()).isTrue();
                reader.close();
            });
            rival.acquireWrite(WAIT);
            assertThat(reader.isHeld()).isFalse();
        });
    }

    @Test
    void soDoesAReaderThatHasItsSeatAlready() {
        play(() -> {
            Lease writer = ReadWriteLeases.of(holder.open(store), SPEC).acquireWrite(WAIT);
            restartEmptyWhen(() -> !store.server.keys("name/~readwrite/seat").isEmpty());
            assertRefusedAfter(2, () -> ReadWriteLeases.of(another(), SPEC).acquireRead(Duration.ofSeconds(2)));
            assertThat(writer.isHeld()).isTrue();
        });
    }

    @Test
    void soDoesAWriterThatReadsTheSeatsASecondTime() {
        play(() -> {
            Lease first = ReadWriteLeases.of(another(), SPEC).acquireRead(WAIT);
            Lease second = ReadWriteLeases.of(holder.open(store), SPEC).acquireRead(WAIT);
            Lease earlier = first.key().compareTo(second.key()) < 0 ? first : second;
            MoveProcess closer = moves.process();
            closer.start(() -> {
                closer.pass(0.5);
                earlier.close();
                restartEmptyWhen(() -> !isHeld(earlier.key()));
            });
            assertRefused(() -> ReadWriteLeases.of(another(), SPEC).acquireWrite(Duration.ofSeconds(2)));
        });
    }

    @Test
    void membersThrowsAtOnceAndAWatchKeepsItsView() {
        play(() -> {
            Lease member = LeaseGroup.of(holder.open(store), SPEC).join();
            LeaseGroup group = LeaseGroup.of(another(), SPEC);
            List<Integer> sizes = new ArrayList<>();
            var unused = group.watch(members -> sizes.add(members.size()));
            moves.time.pass(1);
            restartEmpty(store);

            assertRefusedAfter(0, group::members);
            moves.time.pass(2 * TTL);
            assertThat(group.members()).hasSize(1);
            assertThat(sizes).containsExactly(1);
            assertThat(member.isHeld()).isTrue();
        });
    }

    @Test
    void theLockDelayOfTheMembersCounts() {
        play(() -> {
            LeaseGroup group = LeaseGroup.of(another(), SPEC.lockDelay(Duration.ofSeconds(5)));
            restartEmpty(store);
            moves.time.pass(TTL + 4);
            assertRefused(group::members);
            moves.time.pass(2);
            assertThat(group.members()).isEmpty();
        });
    }

    @Test
    void noPartitionMoves() {
        play(() -> {
            List<Integer> revoked = new ArrayList<>();
            Partitions.Listener listener = new Partitions.Listener() {
                @Override
                public void onAssigned(int partition, Lease lease) {}

                @Override
                public void onRevoked(int partition, Lease lease) {
                    revoked.add(partition);
                }
            };
            List<Partitions> workers = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                workers.add(Partitions.start(i == 0 ? holder.open(store) : another(), SPEC, 12, listener));
            }
            moves.time.pass(2 * TTL);
            revoked.clear();

            restartEmpty(store);
            moves.time.pass(4 * TTL);
            assertThat(revoked).isEmpty();
            assertThat(workers).allSatisfy(worker -> assertThat(worker.owned()).hasSize(2));
        });
    }

    /** A short-lived name keeps no note of its number, so each caller reads the permits. This one is paused until the grace period is over. */
    @Test
    void aHolderWithAnotherNumberOfPermitsIsFound() {
        play(() -> {
            Permits two = Permits.of(holder.open(store), SPEC.shortLived(), 2);
            List<Lease> held = List.of(two.acquire(WAIT), two.acquire(WAIT));
            MoveProcess paused = moves.process();
            LeaseClient client = paused.open(store);
            restartEmpty(store);
            var unused = client.inspect("another key");
            moves.time.pass(0.1);
            long before = store.server.requests;
            store.network.steer(message -> {
                if (store.server.requests == before + 2) { // the queue's key, and the permits
                    paused.machine.pause(1.2 * TTL);
                    store.network.steer(store.network::calm);
                }
                return store.network.calm(message);
            });
            assertThatThrownBy(() -> Permits.of(client, SPEC.shortLived(), 8).acquire(WAIT))
                    .isInstanceOf(CountMismatchException.class);
            assertThat(held).allMatch(Lease::isHeld);
        });
    }

    @Test
    void pruningSparesAHolderThatIsNotWrittenBackYet() {
        play(() -> {
            FencingGate gate = FencingGate.inMemory();
            Lease lease = holder.open(store).acquire(SPEC, WAIT);
            gate.enter(lease.fence());
            LeaseClient operator = another();
            Lease later = operator.acquire(LeaseSpec.of("later"), WAIT);
            restartEmpty(store);
            moves.time.pass(0.25 * TTL);
            later.release();
            operator.admin().forget("", Duration.ZERO, WAIT); // raises the floor above both tokens

            assertRefused(() -> gate.prune(operator, ""));
            moves.time.pass(1.2 * TTL);
            assertThat(gate.prune(operator, "")).isZero();
            gate.enter(lease.fence());
        });
    }

    /** Loses the writes of the last second. */
    private void failOver(World failed) {
        failed.server.restart(1e-5, 1).forEach(failed.safety::lostWrites);
    }

    private StoreMove begunMove() throws InterruptedException {
        StoreMove move = StoreMove.between(another(), moves.process().open(next));
        move.begin();
        moves.time.pass(2);
        return move;
    }

    @Test
    void aSwitchWaitsForAHolderThatTheOldStoreHasLost() {
        play(() -> {
            StoreMove move = begunMove();
            Lease alone = holder.open(store).acquire(SPEC, WAIT);
            holder.machine.cut(2 * TTL);
            failOver(store);

            assertThat(move.switchOver().phase()).isEqualTo(StoreMove.Phase.NEW_STORE);
            assertThat(alone.isHeld()).isFalse();
        });
    }

    @Test
    void aClientThatMovesAsksTheStoreThatItReads() {
        play(() -> {
            StoreMove move = begunMove();
            LeaseGroup group = LeaseGroup.of(moves.process().open(store, next), SPEC);
            Lease unused = group.join(Map.of());
            moves.time.pass(2);

            failOver(next);
            assertThat(group.members()).hasSize(1);
            moves.time.pass(1.2 * TTL);
            failOver(store);
            assertRefused(group::members);

            moves.time.pass(1.2 * TTL);
            move.switchOver();
            moves.time.pass(2);
            failOver(next);
            assertRefused(group::members);
        });
    }
}
