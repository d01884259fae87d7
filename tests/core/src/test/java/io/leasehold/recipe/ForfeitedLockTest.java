package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.TTL;
import static io.leasehold.recipe.RecipeBench.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import io.leasehold.recipe.internal.locks.OwnerPoll;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When another thread may take a lock that its owner has not unlocked. The test's thread is an owner that hangs. */
class ForfeitedLockTest {

    private final RecipeBench bench = new RecipeBench();
    private final LeaseClient client = bench.client("a");
    private final LeaseLock lock = LeaseLock.of(client, SPEC);
    private final LeaseLock limited = LeaseLock.of(client, SPEC.atMostFor(TTL.multipliedBy(2)));
    private final ExecutorService other = Executors.newSingleThreadExecutor();

    @AfterEach
    void close() {
        other.shutdownNow();
        bench.close();
    }

    private static FutureTask<Boolean> waiterFor(Lock wanted) {
        FutureTask<Boolean> locked = new FutureTask<>(wanted::lock, true);
        Thread thread = DaemonThreads.start("waiter", locked);
        eventually(() -> assertThat(thread.getState()).isEqualTo(Thread.State.WAITING));
        return locked;
    }

    private void passTimeUntil(FutureTask<Boolean> locked) throws Exception {
        eventually(() -> {
            bench.clock.advance(Duration.ofMillis(200));
            assertThat(locked).isDone();
        });
        assertThat(locked.get()).isTrue();
    }

    private boolean otherTries(Lock wanted) throws Exception {
        return other.submit(() -> wanted.tryLock()).get();
    }

    /** The lock that an owner takes, and one that it excludes. */
    private record Rivals(Lock owned, Lock wanted) {}

    private Rivals rivals(String kind) {
        LeaseLocks locks = LeaseLocks.of(client, key -> SPEC);
        LeaseReadWriteLock both = ReadWriteLeases.of(client, SPEC).asLock();
        return switch (kind) {
            case "reader" -> new Rivals(both.readLock(), both.writeLock());
            case "writer" -> new Rivals(both.writeLock(), both.readLock());
            default -> new Rivals(locks.get("job"), locks.get("job"));
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "reader", "writer"})
    void aDeadOwnerKeepsItsLockUntilThatIsOneTtlOld(String kind) throws Exception {
        Rivals locks = rivals(kind);
        DaemonThreads.start("dies", () -> {
                    locks.owned().lock();
                    bench.clock.advance(TTL.dividedBy(2));
                    locks.owned().lock();
                })
                .join();
        assertThat(locks.wanted().tryLock()).isFalse();
        bench.clock.advance(TTL.dividedBy(2).minusMillis(1));
        assertThat(locks.wanted().tryLock(0, TimeUnit.SECONDS)).isFalse();
        bench.clock.advance(Duration.ofMillis(1));
        assertThat(locks.wanted().tryLock()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "reader", "writer"})
    void aDeadOwnersLockPassesOnEarlierIfItsLeaseIsOver(String kind) throws Exception {
        Rivals locks = rivals(kind);
        DaemonThreads.start("dies", locks.owned()::lock).join();
        bench.clock.freeze(TTL.minusSeconds(1));
        assertThat(locks.wanted().tryLock()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "reader", "writer"})
    void aLivingOwnerKeepsItsLockAtAnyAge(String kind) throws Exception {
        Rivals locks = rivals(kind);
        locks.owned().lock();
        bench.clock.advance(TTL.multipliedBy(3));
        assertThat(otherTries(locks.wanted())).isFalse();
    }

    @Test
    void theFirstTryTakesTheOldLockOfADeadOwnerWithANewLease() throws Exception {
        DaemonThreads.start("dies", lock::lock).join();
        bench.clock.advance(TTL);
        assertThat(lock.tryLock()).isTrue();
        assertThat(lock.fence().token()).hasToString("1-2");
        lock.unlock();
        assertThat(bench.isFree()).isTrue();
    }

    @Test
    void aTryDoesNotWaitForASilentStoreToReleaseADeadOwner() throws Exception {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        try (LeaseClient threaded = LeaseClient.builder()
                .provider(bench.provider)
                .clock(bench.clock)
                .open()) {
            LeaseLock wanted = LeaseLock.of(threaded, SPEC);
            DaemonThreads.start("dies", wanted::lock).join();
            for (int second = 0; second < TTL.toSeconds(); second++) {
                bench.clock.advance(Duration.ofSeconds(1));
                // heartbeats run on other threads, and must keep the lease
                eventually(() -> assertThat(threaded.held().get(0).remaining()).isGreaterThan(TTL.dividedBy(2)));
            }
            bench.provider.before(Verb.RELEASE, answer::join);
            try {
                assertThat(other.submit(() -> wanted.tryLock()))
                        .succeedsWithin(Duration.ofSeconds(30))
                        .isEqualTo(false);
            } finally {
                answer.complete(null);
            }
            eventually(() -> assertThat(otherTries(wanted)).isTrue());
        }
    }

    @Test
    void anInterruptedThreadWaitsForADeadOwnersReleaseAndStaysInterrupted() {
        CompletableFuture<Boolean> release = new CompletableFuture<>() {
            @Override
            public Boolean get(long timeout, TimeUnit unit) throws InterruptedException {
                LeaseLock.requireNotInterrupted();
                return complete(true);
            }
        };
        Thread.currentThread().interrupt();

        OwnerPoll.awaitBriefly(release);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(release).isCompleted();
    }

    @Test
    void waitersFollowOwnersThatDieOneAfterTheOther() throws Exception {
        assertThat(otherTries(lock)).isTrue();
        FutureTask<Boolean> first = waiterFor(lock);
        FutureTask<Boolean> second = waiterFor(lock);
        other.shutdown();
        passTimeUntil(second);
        assertThat(first).isDone();
        assertThat(bench.provider.record("job").generation()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWriterFollowsAReaderOrAWriterThatDies(boolean reads) throws Exception {
        LeaseReadWriteLock both = ReadWriteLeases.of(client, SPEC).asLock();
        assertThat(otherTries(reads ? both.readLock() : both.writeLock())).isTrue();
        FutureTask<Boolean> writer = waiterFor(both.writeLock());
        other.shutdown();
        passTimeUntil(writer);
    }

    @Test
    void aWaiterFollowsAnOwnerWhoseLimitIsOver() throws Exception {
        limited.lock();
        passTimeUntil(waiterFor(limited));
        assertThatThrownBy(limited::unlock)
                .isInstanceOf(LeaseLostException.class)
                .hasMessageContaining("atMostFor");
    }

    @Test
    void aRevokedOwnerHasItsTtlToStopAndCannotUnlockItsSuccessor() throws Exception {
        lock.lock();
        lock.lock();
        client.admin()
                .revoke(
                        "job",
                        new LeaseAdmin.RevokeOrder("me", "stuck", LeaseAdmin.Urgency.AFTER_TTL, Optional.empty()),
                        TTL);
        bench.clock.advance(TTL.dividedBy(2));
        assertThat(otherTries(lock)).isFalse();
        bench.clock.advance(TTL.multipliedBy(2));
        assertThat(otherTries(lock)).isTrue();

        assertThat(lock.fence().token()).hasToString("1-1");
        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLostException.class);
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLostException.class).hasMessageContaining("REVOKED");
        assertThat(lock.tryLock()).isFalse();
        other.submit(lock::unlock).get();
        assertThat(lock.tryLock()).isTrue();
    }

    @Test
    void afterAnotherLossThreadsExcludeEachOtherUntilTheLimit() throws Exception {
        limited.lock();
        bench.expire();
        assertThat(otherTries(limited)).isFalse();
        bench.clock.advance(TTL);
        assertThat(otherTries(limited)).isTrue();
    }
}
