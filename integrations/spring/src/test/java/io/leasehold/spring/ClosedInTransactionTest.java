package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.internal.RunningClock;
import io.leasehold.move.StoreMove;
import io.leasehold.recipe.LeaseLock;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Permits;
import io.leasehold.spring.internal.scope.OpenTransactions;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.TestLeases;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A lease of the plain client is closed inside a Spring transaction. The clock stands still, so only the transaction's end can free the key. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClosedInTransactionTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final String store = "local:" + UUID.randomUUID();
    private final ManualClock time = new ManualClock();
    private final DataSourceTransactionManager manager = new DataSourceTransactionManager(database());

    private final LeaseClient leases = builder(store).open();
    private final LeaseClient other = builder(store).open();

    /** After a failure, a client would wait for ever for the leases that are left. */
    @AfterEach
    void closeWhileTimePasses() {
        Thread closer = Thread.ofPlatform().start(() -> List.of(leases, other).forEach(LeaseClient::close));
        await().atMost(MAX_WAIT).pollInterval(Duration.ofMillis(5)).until(() -> {
            time.advance(Duration.ofSeconds(1));
            return !closer.isAlive();
        });
    }

    private static JdbcDataSource database() {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:");
        return source;
    }

    /** The client takes this clock for one that runs by itself. */
    private LeaseClient.Builder builder(String uri) {
        LeaseClock clock = (LeaseClock) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RunningClock.class},
                (proxy, method, arguments) -> method.getName().equals("wallMicros")
                        ? time.wallMillis() * 1_000
                        : method.invoke(time, arguments));
        return LeaseClient.builder().uri(uri).clock(clock);
    }

    private void inTransaction(Executable work) {
        inTransaction(TransactionDefinition.PROPAGATION_REQUIRED, work);
    }

    private void inTransaction(int propagation, Executable work) {
        TransactionTemplate transaction = new TransactionTemplate(manager);
        transaction.setPropagationBehavior(propagation);
        transaction.executeWithoutResult(status -> {
            try {
                work.execute();
            } catch (RuntimeException | Error e) {
                throw e;
            } catch (Throwable e) {
                throw new AssertionError(e);
            }
        });
    }

    private boolean isTaken(String key) throws InterruptedException {
        return other.inspect(key).filter(LeaseRecord::namesLease).isPresent();
    }

    @Test
    void theLeaseEndsAtOnceAndItsKeyIsFreeAfterTheCommit() throws Exception {
        inTransaction(() -> {
            Lease lease = leases.acquire("home/~ann");
            lease.close();
            lease.close();
            assertThat(lease.isHeld()).isFalse();
            assertThat(lease.ended()).succeedsWithin(MAX_WAIT).isEqualTo(LossReason.RESIGNED);
            assertThat(leases.held()).isEmpty();
            assertThat(other.tryAcquire("home/~ann")).isEmpty();
        });
        assertThat(isTaken("home/~ann")).isFalse();
    }

    @Test
    void aRollbackFreesItToo() throws Exception {
        assertThatThrownBy(() -> inTransaction(() -> {
                    leases.acquireAsync(LeaseSpec.of("k"), MAX_WAIT).get().close();
                    assertThat(isTaken("k")).isTrue();
                    throw new IllegalStateException("declined");
                }))
                .hasMessage("declined");
        assertThat(isTaken("k")).isFalse();
    }

    @Test
    void aLongTransactionKeepsItForFiveSeconds() {
        inTransaction(() -> {
            leases.acquire("k").close();
            time.advance(Duration.ofMillis(4_900));
            assertThat(isTaken("k")).isTrue();
            time.advance(Duration.ofMillis(100));
            await().atMost(MAX_WAIT).until(() -> !isTaken("k"));
        });
    }

    @Test
    void eachKeyWaitsForTheTransactionInWhichItWasClosed() throws Exception {
        inTransaction(() -> {
            leases.acquire("outer").close();
            inTransaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW, () -> {
                leases.acquire("inner").close();
                assertThat(isTaken("inner")).isTrue();
            });
            inTransaction(TransactionDefinition.PROPAGATION_NOT_SUPPORTED, () -> {
                leases.acquire("none").close();
                assertThat(isTaken("none")).isFalse();
            });
            leases.acquire("later").close();
            assertThat(List.of(isTaken("outer"), isTaken("inner"), isTaken("later")))
                    .containsExactly(true, false, true);
        });
        assertThat(List.of(isTaken("outer"), isTaken("later"))).containsOnly(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSameThreadGetsItAgainBeforeThoseWhoWait(boolean isWaiterOfSameClient) throws Exception {
        CompletableFuture<Lease> waiter = new CompletableFuture<>();
        inTransaction(() -> {
            Lease first = leases.acquire("k");
            CompletableFuture<?> unused = (isWaiterOfSameClient ? leases : other)
                    .acquireAsync(LeaseSpec.of("k"), Duration.ofHours(1))
                    .thenAccept(waiter::complete);
            time.advance(Duration.ofMillis(100));
            await().atMost(MAX_WAIT).until(() -> {
                time.advance(Duration.ofMillis(1));
                return !other.inspect("k").orElseThrow().queue().isEmpty();
            });
            first.close();
            try (Lease second = leases.tryAcquire("k").orElseThrow()) {
                assertThat(second.token().generation()).isEqualTo(first.token().generation() + 1);
            }
            try (Lease third = leases.acquire("k")) {
                assertThat(third.token().generation()).isEqualTo(first.token().generation() + 2);
            }
            assertThat(waiter).isNotDone();
        });
        await().atMost(MAX_WAIT).until(() -> {
            time.advance(Duration.ofMillis(10));
            return waiter.isDone();
        });
        waiter.get().close();
    }

    @ParameterizedTest
    @ValueSource(
            ints = {TransactionDefinition.PROPAGATION_REQUIRES_NEW, TransactionDefinition.PROPAGATION_NOT_SUPPORTED})
    void aKeyThatIsTakenAgainStillWaitsForTheFirstTransaction(int propagation) throws Exception {
        inTransaction(() -> {
            leases.acquire("k").close();
            inTransaction(propagation, () -> leases.acquire("k").close());
            assertThat(isTaken("k")).isTrue();
        });
        assertThat(isTaken("k")).isFalse();
    }

    @Test
    void alsoAfterASetThatHasFailed() throws Exception {
        try (Lease busy = other.acquire("b")) {
            inTransaction(() -> {
                leases.acquire("a").close();
                assertThatThrownBy(() ->
                                LeaseSet.acquire(leases, List.of(LeaseSpec.of("a"), LeaseSpec.of("b")), Duration.ZERO))
                        .isInstanceOf(LeaseHeldByOtherException.class);
                assertThat(isTaken("a")).isTrue();
            });
        }
        assertThat(isTaken("a")).isFalse();
    }

    @Test
    void theFiveSecondsCountFromTheFirstClose() {
        inTransaction(() -> {
            leases.acquire("between").close();
            leases.acquire("during").close();
            time.advance(Duration.ofSeconds(4));
            leases.acquire("between").close();
            try (Lease again = leases.acquire("during")) {
                time.advance(Duration.ofSeconds(1));
                await().atMost(MAX_WAIT).until(() -> !isTaken("between"));
                assertThat(isTaken("during")).isTrue();
            }
            assertThat(isTaken("during")).isFalse();
        });
    }

    @Test
    void aCallbackAfterTheCommitHasNothingToWaitFor() {
        OpenTransactions.watch(manager);
        FutureTask<Boolean> isKept = new FutureTask<>(() -> {
            leases.acquire("k").close();
            return isTaken("k");
        });
        inTransaction(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                isKept.run();
            }
        }));
        assertThat(isKept).succeedsWithin(MAX_WAIT).isEqualTo(false);
    }

    @Test
    void anotherThreadOfTheClientDoesNotGetIt() {
        inTransaction(() -> {
            leases.acquire("k").close();
            FutureTask<Boolean> stranger =
                    new FutureTask<>(() -> leases.tryAcquire("k").isPresent());
            Thread.ofPlatform().start(stranger);
            assertThat(stranger.get()).isFalse();
        });
    }

    @Test
    void anAsynchronousCallOfTheSameThreadGetsItToo() {
        inTransaction(() -> {
            leases.acquire("k").close();
            leases.acquireAsync(LeaseSpec.of("k"), Duration.ZERO).get().close();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 60})
    void aMinimumHoldKeepsTheSameThreadOutToo(int seconds) {
        inTransaction(() -> {
            leases.acquire(LeaseSpec.of("k").minimumHold(Duration.ofSeconds(seconds)))
                    .close();
            assertThat(other.inspect("k").orElseThrow().attributes().containsKey(LeaseSpec.MINIMUM_HOLD))
                    .as("a long hold is in the store at once")
                    .isEqualTo(seconds == 60);
            assertThat(leases.tryAcquire("k")).isEmpty();
        });
    }

    @Test
    void aLockIsTakenAgainWhileAnotherThreadWaitsForIt() throws Exception {
        Lock lock = LeaseLock.of(leases, LeaseSpec.of("k"));
        FutureTask<Boolean> next = new FutureTask<>(() -> {
            lock.lock();
            lock.unlock();
            return true;
        });
        inTransaction(() -> {
            lock.lock();
            Thread waiter = Thread.ofPlatform().start(next);
            await().atMost(MAX_WAIT).until(() -> waiter.getState() == Thread.State.WAITING);
            lock.unlock();
            assertThat(isTaken("k")).isTrue();
            assertThat(lock.tryLock(0, TimeUnit.SECONDS)).isTrue();
            lock.unlock();
            assertThat(next).isNotDone();
        });
        assertThat(next).succeedsWithin(MAX_WAIT);
    }

    @Test
    void aSetKeepsItsKeysUnlessItHasFailed() throws Exception {
        try (Lease busy = other.acquire("d")) {
            inTransaction(() -> {
                LeaseSet.acquire(leases, List.of(LeaseSpec.of("a"), LeaseSpec.of("b")), MAX_WAIT)
                        .close();
                assertThatThrownBy(() ->
                                LeaseSet.acquire(leases, List.of(LeaseSpec.of("c"), LeaseSpec.of("d")), Duration.ZERO))
                        .isInstanceOf(LeaseHeldByOtherException.class);
                assertThat(List.of(isTaken("a"), isTaken("b"), isTaken("c"))).containsExactly(true, true, false);
            });
        }
        assertThat(List.of(isTaken("a"), isTaken("b"))).containsOnly(false);
    }

    @Test
    void aReleaseAndAPermitDoNotWait() {
        inTransaction(() -> {
            leases.acquire("k").release();
            Lease permit = Permits.of(leases, LeaseSpec.of("exports"), 1).acquire(MAX_WAIT);
            permit.close();
            assertThat(List.of(isTaken("k"), isTaken(permit.key()))).containsOnly(false);
        });
    }

    @Test
    void nothingWaitsUnderTheClockOfATest() {
        try (TestLeases test = TestLeases.open()) {
            inTransaction(() -> {
                test.client().acquire("k").close();
                test.another("other").tryAcquire("k").orElseThrow().close();
            });
        }
    }

    @Test
    void aBatchOfTenThousandKeysAddsNoCallbackForEach() throws Exception {
        List<String> keys =
                IntStream.range(0, 10_000).mapToObj(i -> "order/" + i).toList();
        inTransaction(() -> {
            for (String key : keys) {
                leases.acquire(key).close();
            }
            assertThat(other.inspectAll(keys).values()).allMatch(LeaseRecord::namesLease);
            assertThat(TransactionSynchronizationManager.getSynchronizations()).hasSize(2);
        });
        assertThat(other.inspectAll(keys).values()).noneMatch(LeaseRecord::namesLease);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClientThatClosesWaitsForTheCommitOfAnotherThread(boolean closesBeforeTheLease) throws Exception {
        FutureTask<Boolean> shutdown = new FutureTask<>(leases::close, true);
        inTransaction(() -> {
            try (Lease lease = leases.acquire("k")) {
                if (!closesBeforeTheLease) {
                    lease.close();
                }
                Thread closer = Thread.ofPlatform().start(shutdown);
                await().atMost(MAX_WAIT).until(() -> leases.isClosed() && closer.getState() == Thread.State.WAITING);
            }
            await().during(Duration.ofMillis(200)).until(() -> isTaken("k") && !shutdown.isDone());
        });
        assertThat(shutdown).succeedsWithin(MAX_WAIT);
        assertThat(isTaken("k")).isFalse();
    }

    @Test
    void aClientThatClosesInsideTheTransactionFreesTheKey() {
        inTransaction(() -> {
            leases.acquireAsync(LeaseSpec.of("k"), MAX_WAIT).get().close();
            leases.close();
            assertThat(isTaken("k")).isFalse();
        });
    }

    @Test
    void duringAMoveBothStoresKeepTheKeyButNotFromTheSameThread() throws Exception {
        String next = "local:" + UUID.randomUUID();
        try (LeaseClient inOld = LeaseClient.open(next + "-old");
                LeaseClient inNew = LeaseClient.open(next)) {
            StoreMove.between(inOld, inNew).begin();
            try (LeaseClient moving =
                    LeaseClient.builder().uri(next + "-old").movingTo(next).open()) {
                inTransaction(() -> {
                    moving.acquire("k").close();
                    moving.tryAcquire("k").orElseThrow().close();
                    assertThat(List.of(
                                    inOld.inspect("k").orElseThrow(),
                                    inNew.inspect("k").orElseThrow()))
                            .allMatch(LeaseRecord::namesLease);
                });
                moving.tryAcquire("k").orElseThrow().close();
            }
        }
    }
}
