package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients and connections are numbers, from 1. A request answers with the number that it was sent over. */
@Timeout(60)
class RequestRunnerTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(600);

    private final AtomicInteger opened = new AtomicInteger();
    private final Set<Integer> open = ConcurrentHashMap.newKeySet();
    private final List<Integer> aborted = new CopyOnWriteArrayList<>();
    private final List<Integer> pinged = new CopyOnWriteArrayList<>();
    private final Map<Integer, Integer> sizes = new ConcurrentHashMap<>();
    private final Map<Integer, CompletableFuture<Void>> cuts = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> answersCome = new CompletableFuture<>();
    private final AtomicInteger arrived = new AtomicInteger();
    private final AtomicInteger loginsBegun = new AtomicInteger();
    private final AtomicLong skipped = new AtomicLong();
    private final AtomicBoolean keepsOne = new AtomicBoolean();
    private final Semaphore logins = new Semaphore(1_000);
    private volatile boolean answersPings = true;
    private volatile CompletableFuture<Void> pingsEnd = CompletableFuture.completedFuture(null);
    private volatile boolean isServerFull;
    private RequestRunner<Integer> runner;

    /** The machine's clock, and what a test has skipped. */
    private final LeaseClock clock = new LeaseClock() {
        @Override
        public long nanoTime() {
            return System.nanoTime() + skipped.get();
        }

        @Override
        public long wallMillis() {
            return System.currentTimeMillis();
        }

        @Override
        public OptionalLong bootNanos() {
            return OptionalLong.empty();
        }

        @Override
        public LeaseScheduler newScheduler(String threadName) {
            return LeaseClock.system().newScheduler(threadName);
        }
    };

    private int next() {
        int number = opened.incrementAndGet();
        open.add(number);
        return number;
    }

    private class Connections implements ConnectionDriver<Integer> {
        @Override
        public Integer open() throws Exception {
            if (isServerFull) {
                throw new IOException("too many connections");
            }
            loginsBegun.incrementAndGet();
            logins.acquire();
            return next();
        }

        @Override
        public void close(Integer connection) {
            open.remove(connection);
        }

        @Override
        public void abort(Integer connection) {
            aborted.add(connection);
            cutOf(connection).completeExceptionally(new IOException("aborted"));
        }

        @Override
        public boolean survives(Integer connection, Exception failure) {
            return failure instanceof ArithmeticException || isServerFull;
        }

        @Override
        public boolean ping(Integer connection, Duration timeout) {
            pinged.add(connection);
            pingsEnd.join();
            return answersPings;
        }
    }

    private CompletableFuture<Void> cutOf(int number) {
        return cuts.computeIfAbsent(number, any -> new CompletableFuture<>());
    }

    private void overConnections(int max) {
        runner = new RequestRunner<>("test", ConnectionStack.own(new Connections(), max, clock), Shares.of(max), clock);
    }

    private void overPool(Connections pool) {
        runner = new RequestRunner<>(
                "test", ConnectionStack.borrowed(pool, 8, keepsOne::get, clock), Shares.of(8), clock);
    }

    private void overClients(int max, boolean closesIdleConnections) {
        ClientDriver<Integer> driver = new ClientDriver<>() {
            @Override
            public Integer open(int maxConnections) {
                int client = next();
                sizes.put(client, maxConnections);
                return client;
            }

            @Override
            public void close(Integer client) {
                open.remove(client);
            }

            @Override
            public boolean closesIdleConnections() {
                return closesIdleConnections;
            }
        };
        Shares shares = Shares.of(max);
        runner = new RequestRunner<>("test", new RenewedClients<>(driver, shares, () -> true, clock), shares, clock);
    }

    @AfterEach
    void nothingIsLeft() {
        answersCome.complete(null);
        logins.release(1_000);
        if (runner != null) {
            runner.close();
            runner.close();
            assertThatIllegalStateException().isThrownBy(this::call);
        }
        await().until(open::isEmpty);
    }

    private void skip(Duration time) {
        skipped.addAndGet(time.toNanos());
    }

    private Integer answerLater(Integer number, Duration timeout) throws Exception {
        arrived.incrementAndGet();
        CompletableFuture.anyOf(answersCome, cutOf(number)).get();
        return number;
    }

    private int call() throws Exception {
        return runner.send(LONG, (number, timeout) -> number);
    }

    private int heartbeat(String key) throws Exception {
        return runner.startHeartbeat(key, LONG, (number, timeout) -> number).await();
    }

    private RequestRunner<Integer>.Call<Integer> lateHeartbeat(String key) {
        int before = arrived.get();
        RequestRunner<Integer>.Call<Integer> first = runner.startHeartbeat(key, LONG, this::answerLater);
        await().until(() -> arrived.get() > before);
        skip(Duration.ofSeconds(3));
        return first;
    }

    private void timeOut() {
        assertThatThrownBy(() -> runner.send(SHORT, this::answerLater)).isInstanceOf(TimeoutException.class);
    }

    /** Leaves so many idle connections. */
    private void burst(int calls) throws Exception {
        CyclicBarrier together = new CyclicBarrier(calls);
        List<RequestRunner<Integer>.Call<Integer>> all = new ArrayList<>();
        for (int i = 0; i < calls; i++) {
            all.add(runner.start(LONG, (number, timeout) -> together.await()));
        }
        for (RequestRunner<Integer>.Call<Integer> one : all) {
            one.await();
        }
    }

    @Test
    void aSlowRequestKeepsItsClientWhileOthersAreAnswered() throws Exception {
        overClients(8, true);
        RequestRunner<Integer>.Call<Integer> slow = runner.start(LONG, this::answerLater);
        skip(Duration.ofSeconds(5));
        assertThat(call()).isOne();
        assertThat(slow.endsWithin(SHORT)).isFalse();
        answersCome.complete(null);
        assertThat(slow.await()).isOne();
        assertThat(opened).hasValue(1);
    }

    @Test
    void aTimeoutBesideAnswersIsNoDoubt() throws Exception {
        overClients(8, true);
        RequestRunner<Integer>.Call<Integer> blocked = runner.start(SHORT, this::answerLater);
        assertThat(call()).isOne();
        assertThatThrownBy(blocked::await).isInstanceOf(TimeoutException.class);
        assertThat(call()).isOne();
    }

    @Test
    void aTimeoutThatWasTooShortIsNoDoubt() throws Exception {
        overClients(8, true);
        assertThatThrownBy(() -> runner.send(Duration.ofMillis(100), (client, timeout) -> {
                    throw new TimeoutException("of the driver");
                }))
                .isInstanceOf(Exception.class);
        assertThat(call()).isOne();
    }

    @Test
    void doubtRenewsAClientEverMoreRarelyAndLetsItsRequestsEnd() throws Exception {
        overClients(8, true);
        RequestRunner<Integer>.Call<Integer> underWay = runner.start(LONG, this::answerLater);
        timeOut();
        assertThat(call()).isEqualTo(2);
        timeOut();
        assertThat(call()).as("within the pause").isEqualTo(2);
        assertThat(open).containsExactlyInAnyOrder(1, 2);
        answersCome.complete(null);
        assertThat(underWay.await()).isOne();
        await().until(() -> open.equals(Set.of(2)));
    }

    @Test
    void aClientThatAnswersBeforeItsReplacementStays() throws Exception {
        overClients(8, true);
        RequestRunner<Integer>.Call<Integer> slow = runner.start(LONG, this::answerLater);
        timeOut();
        CompletableFuture<Integer> login = new CompletableFuture<>();
        RequestRunner<Integer>.Call<Integer> cold = runner.start(LONG, (client, timeout) -> login.get() * client);
        answersCome.complete(null);
        assertThat(slow.await()).isOne();
        assertThat(call()).isOne();
        login.complete(1);
        assertThat(cold.await()).isEqualTo(2);
        await().until(() -> open.equals(Set.of(1)));
    }

    @Test
    void thereAreNeverThreeClientsForCalls() throws Exception {
        overClients(8, true);
        for (int round = 0; round < 3; round++) {
            runner.start(LONG, this::answerLater);
            timeOut();
            skip(Duration.ofMinutes(1));
        }
        assertThat(call()).isEqualTo(2);
        assertThat(opened).hasValue(2);
    }

    @Test
    void secondTriesShareANewClientThatCostsTheCallsNothing() throws Exception {
        overClients(16, true);
        RequestRunner<Integer>.Call<Integer> first = lateHeartbeat("a");
        lateHeartbeat("b");
        assertThat(List.of(heartbeat("a"), heartbeat("b"), heartbeat("c"), call()))
                .containsExactly(2, 2, 1, 1);
        assertThat(sizes).isEqualTo(Map.of(1, 14, 2, 2));
        answersCome.complete(null);
        assertThat(first.await()).isOne();
        skip(RequestRunner.MAX_IDLE);
        assertThat(heartbeat("a")).isOne();
        await().until(() -> open.equals(Set.of(1)));
    }

    @Test
    void anIdleClientIsReplacedUnlessItClosesIdleConnectionsItself() throws Exception {
        overClients(8, false);
        skip(RequestRunner.MAX_IDLE);
        assertThat(List.of(call(), call())).containsExactly(2, 2);
        runner.close();

        overClients(8, true);
        skip(Duration.ofHours(1));
        assertThat(call()).isEqualTo(3);
    }

    @Test
    void theClientOfTheApplicationIsNeitherReplacedNorClosed() throws Exception {
        AtomicBoolean isClosed = new AtomicBoolean();
        AutoCloseable client = () -> isClosed.set(true);
        try (RequestRunner<AutoCloseable> shared = RequestRunner.overApplicationClient("test", 8, client)) {
            assertThatThrownBy(() -> shared.send(SHORT, (used, timeout) -> answersCome.get()))
                    .isInstanceOf(TimeoutException.class);
            assertThat(shared.<AutoCloseable>send(LONG, (used, timeout) -> used))
                    .isSameAs(client);
        }
        assertThat(isClosed).isFalse();
    }

    @Test
    void callsLeaveRoomForHeartbeatsAndThoseForSecondTries() throws Exception {
        overConnections(16);
        for (int i = 0; i < 40; i++) {
            runner.start(LONG, this::answerLater);
        }
        await().until(() -> arrived.get() == 12);
        assertThat(runner.maxConcurrentRequests() * 3 / 4).isEqualTo(12);
        for (int i = 0; i < 10; i++) {
            runner.startHeartbeat("key-" + i, LONG, this::answerLater);
        }
        await().until(() -> arrived.get() == 14);
        skip(Duration.ofSeconds(3));
        assertThat(heartbeat("key-0")).isEqualTo(15);
        for (int i = 0; i < 10; i++) {
            runner.startHeartbeat("key-" + i, LONG, this::answerLater);
        }
        await().until(() -> arrived.get() == 16);
        assertThatThrownBy(() -> runner.send(Duration.ofMillis(200), this::answerLater))
                .as("it was never sent")
                .isInstanceOf(LeaseUnavailableException.class);
        assertThat(opened).hasValue(16);
        assertThat(arrived).hasValue(16);
    }

    @Test
    void callsOpenFourAtATimeAndTakeWhicheverConnectionIsReadyFirst() throws Exception {
        overConnections(32);
        RequestRunner<Integer>.Call<Integer> first = runner.start(LONG, this::answerLater);
        await().until(() -> arrived.get() == 1);
        logins.drainPermits();
        List<RequestRunner<Integer>.Call<Integer>> waiting = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            waiting.add(runner.start(LONG, (number, timeout) -> number));
        }
        await().until(() -> loginsBegun.get() == 5);
        answersCome.complete(null);
        assertThat(first.await()).isOne();
        for (RequestRunner<Integer>.Call<Integer> call : waiting) {
            assertThat(call.await()).isOne();
        }
        assertThat(loginsBegun).hasValue(5);
    }

    @Test
    void theBacklogOfAStallGetsNoFurtherLoginsAtOnce() {
        overConnections(32);
        logins.drainPermits();
        for (int i = 0; i < 20; i++) {
            runner.start(LONG, this::answerLater);
        }
        await().until(() -> loginsBegun.get() == 4);
        skip(Duration.ofSeconds(3));
        long resumed = System.nanoTime();
        logins.release(1_000);
        await().until(() -> loginsBegun.get() > 4);
        assertThat(Duration.ofNanos(System.nanoTime() - resumed)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        await().until(() -> arrived.get() == 20);
    }

    @Test
    void aTimeoutAbortsItsRequestAndEndsTheConnectionsThatWereIdleMeanwhile() throws Exception {
        overConnections(8);
        burst(3);
        timeOut();
        assertThat(call()).isEqualTo(4);
        await().until(() -> open.equals(Set.of(4)));
        assertThat(aborted).hasSize(1);
        assertThat(pinged).isEmpty();
    }

    @Test
    void aRequestWhoseCallerIsInterruptedKeepsItsConnectionUntilItsTimeout() throws Exception {
        overConnections(8);
        RequestRunner<Integer>.Call<Integer> inTime = runner.start(LONG, this::answerLater);
        await().until(() -> arrived.get() == 1);
        RequestRunner<Integer>.Call<Integer> tooLate = runner.start(Duration.ofSeconds(2), this::answerLater);
        await().until(() -> arrived.get() == 2);
        for (RequestRunner<Integer>.Call<Integer> call : List.of(inTime, tooLate)) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(call::await).isInstanceOf(InterruptedException.class);
        }
        await().until(() -> open.equals(Set.of(1)));
        answersCome.complete(null);
        assertThat(inTime.endsWithin(LONG)).isTrue();
        assertThat(call()).isOne();
        assertThat(aborted).containsExactly(2);
    }

    @Test
    void aSecondTryTakesANewerConnectionThanTheFirstOne() throws Exception {
        overConnections(8);
        burst(3);
        lateHeartbeat("key");
        assertThat(List.of(heartbeat("key"), heartbeat("key"))).containsExactly(4, 4);
        assertThat(aborted).isEmpty();
    }

    @Test
    void aRequestThatHadToWaitForItsConnectionDoesNotCostIt() throws Exception {
        overConnections(8);
        logins.drainPermits();
        RequestRunner<Integer>.Call<Integer> late = runner.start(Duration.ofSeconds(3), this::answerLater);
        assertThat(late.endsWithin(Duration.ofSeconds(2))).isFalse();
        logins.release(2);
        assertThatThrownBy(late::await).isInstanceOf(TimeoutException.class);
        await().during(Duration.ofMillis(300)).until(aborted::isEmpty);
        answersCome.complete(null);
        await().until(() -> late.endsWithin(LONG));
        assertThat(call()).isOne();
    }

    @Test
    void aSecondTryTakesNoConnectionThatWentSilentJustAfterTheFirstOne() throws Exception {
        overConnections(8);
        runner.startHeartbeat("key", LONG, this::answerLater);
        await().until(() -> arrived.get() == 1);
        assertThat(call()).isEqualTo(2);
        skip(Duration.ofSeconds(3));
        assertThat(heartbeat("key")).isEqualTo(3);
    }

    @Test
    void aSecondTryWithTooLittleTimeLeavesTheConnectionOfASlowFirstOne() throws Exception {
        overConnections(8);
        RequestRunner<Integer>.Call<Integer> first = lateHeartbeat("key");
        logins.drainPermits();
        RequestRunner<Integer>.Call<Integer> second = runner.startHeartbeat("key", SHORT, this::answerLater);
        answersCome.complete(null);
        assertThat(first.await()).isOne();
        assertThatThrownBy(second::await).as("it was never sent").isInstanceOf(LeaseUnavailableException.class);
        assertThat(heartbeat("key")).isOne();
    }

    @Test
    void aRequestInTheBackgroundEndsAtItsTimeout() {
        overConnections(8);
        AtomicInteger ended = new AtomicInteger();
        runner.sendInBackground(SHORT, this::answerLater, ended::incrementAndGet);
        await().until(() -> ended.get() == 1);
        assertThat(aborted).containsExactly(1);

        logins.drainPermits();
        runner.sendInBackground(SHORT, this::answerLater, ended::incrementAndGet);
        await().until(() -> ended.get() == 2);
        assertThat(arrived).hasValue(1);
    }

    @Test
    void aLeaseThatTriesAloneAfterASilentSharedHeartbeatIsASecondTry() throws Exception {
        overConnections(8);
        burst(3);
        lateHeartbeat(LeaseAdmin.SESSIONS + "client");
        assertThat(heartbeat(LeaseAdmin.SESSIONS + "other")).isLessThan(4);
        assertThat(opened).hasValue(3);
        skip(Duration.ofSeconds(4));
        assertThat(heartbeat("key")).isEqualTo(4);
    }

    @Test
    void aShortTimeoutDoesNotCostAConnectionThatIsKnownToBeSlow() throws Exception {
        overConnections(8);
        runner.send(
                LONG,
                (number, timeout) -> skipped.addAndGet(Duration.ofSeconds(5).toNanos()));
        timeOut();
        await().during(Duration.ofMillis(300)).until(aborted::isEmpty);
    }

    @Test
    void aBrokenConnectionTakesTheIdleOnesAlongButARefusalDoesNot() throws Exception {
        overConnections(8);
        burst(3);
        assertThatThrownBy(() -> runner.send(LONG, (number, timeout) -> Math.floorDiv(number, 0)))
                .isInstanceOf(ArithmeticException.class);
        assertThat(call()).isLessThan(4);
        assertThatThrownBy(() -> runner.send(LONG, (number, timeout) -> {
                    throw new IOException("reset");
                }))
                .hasMessage("reset");
        assertThat(call()).isEqualTo(4);
    }

    @Test
    void aBurstWithinAMinuteNeedsNoLogin() throws Exception {
        overConnections(8);
        burst(3);
        skip(Duration.ofSeconds(45));
        assertThat(runner.<List<Integer>>send(
                        LONG, (first, time) -> runner.send(LONG, (second, left) -> List.of(first, second, call()))))
                .containsExactlyInAnyOrder(1, 2, 3);
        assertThat(opened).hasValue(3);
    }

    @Test
    void onlyEightConnectionsOfABurstStayForAMinute() throws Exception {
        overConnections(20);
        burst(15);
        assertThat(open).hasSize(15);
        skip(RequestRunner.MAX_IDLE);
        call();
        await().until(() -> open.size() == 8);
        skip(Duration.ofSeconds(30));
        call();
        await().during(Duration.ofMillis(200)).until(() -> open.size() == 8);
    }

    @Test
    void spareConnectionsThatHaveDiedCostOnePing() throws Exception {
        overConnections(8);
        burst(3);
        skip(Duration.ofSeconds(20));
        answersPings = false;
        assertThat(runner.<List<Integer>>send(LONG, (first, time) -> List.of(first, call())))
                .containsExactly(4, 5);
        assertThat(pinged).hasSize(1);
        await().until(() -> open.equals(Set.of(4, 5)));
    }

    @Test
    void aHeartbeatBesideACallTakesNoSpareConnectionThatHasDied() throws Exception {
        overConnections(8);
        burst(3);
        skip(Duration.ofSeconds(20));
        assertThat(heartbeat("key")).isLessThan(4);
        answersPings = false;
        assertThat(runner.<Integer>send(LONG, (living, time) -> heartbeat("key")))
                .isEqualTo(4);
    }

    @Test
    void aBurstDoesNotWaitForThePingsOfSilentConnections() throws Exception {
        overConnections(16);
        burst(8);
        skip(Duration.ofSeconds(20));
        pingsEnd = new CompletableFuture<>();
        try {
            List<RequestRunner<Integer>.Call<Integer>> calls = Stream.generate(
                            () -> runner.start(Duration.ofSeconds(5), (number, timeout) -> number))
                    .limit(4)
                    .toList();
            for (RequestRunner<Integer>.Call<Integer> call : calls) {
                assertThat(call.await()).isEqualTo(9);
            }
        } finally {
            pingsEnd.complete(null);
        }
    }

    @Test
    void aFullServerGetsItsSpareConnectionsBackEarly() throws Exception {
        overConnections(8);
        burst(2);
        isServerFull = true;
        assertThatThrownBy(() -> runner.send(LONG, (first, time) -> runner.send(LONG, (second, left) -> call())))
                .hasMessageContaining("too many connections");
        assertThat(open).hasSize(2);
        skip(RequestRunner.MAX_IDLE);
        int kept = call();
        await().until(() -> open.equals(Set.of(kept)));
    }

    @Test
    void onlyOneIdleConnectionStaysAndACallPingsIt() throws Exception {
        overConnections(8);
        burst(3);
        skip(Duration.ofMinutes(1));
        int kept = heartbeat("key");
        assertThat(pinged).isEmpty();
        await().until(() -> open.equals(Set.of(kept)));
        skip(RequestRunner.MAX_IDLE);
        assertThat(call()).isEqualTo(kept);
        skip(Duration.ofHours(1));
        answersPings = false;
        assertThat(heartbeat("key")).isEqualTo(4);
        assertThat(pinged).containsExactly(kept, kept);
        assertThat(open).containsExactly(4);
    }

    @Test
    void aFailedLoginFailsItsRequestUnsentAndFreesItsPlace() throws Exception {
        runner = RequestRunner.overConnections("test", 3, () -> {
            if (loginsBegun.incrementAndGet() <= 5) {
                throw new ConnectException("refused");
            }
            return 1;
        });
        for (int i = 0; i < 4; i++) {
            assertThatThrownBy(this::call)
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasCauseInstanceOf(ConnectException.class);
        }
        assertThat(runner.<Integer>send(LONG, LeaseUnavailableException.class::isInstance, (number, timeout) -> number))
                .isOne();
    }

    @Test
    @Tag("integration")
    void theApplicationsPoolGetsEachConnectionBackButOneForHeartbeats() throws Exception {
        overPool(new Connections());
        assertThat(call()).isOne();
        assertThat(open).isEmpty();
        keepsOne.set(true);
        assertThat(List.of(call(), heartbeat("key"))).containsExactly(2, 2);
        burst(3);
        await().until(() -> open.size() == 1);
        keepsOne.set(false);
        await().atMost(LONG).until(open::isEmpty);
    }

    @Test
    void aFirstTryGivesUpItsConnectionIfThePoolHasNoOther() throws Exception {
        logins.drainPermits();
        logins.release();
        overPool(new Connections() {
            @Override
            public void close(Integer connection) {
                super.close(connection);
                logins.release();
            }
        });
        RequestRunner<Integer>.Call<Integer> first = lateHeartbeat("key");
        assertThatThrownBy(() ->
                        runner.startHeartbeat("key", SHORT, this::answerLater).await())
                .isInstanceOf(LeaseUnavailableException.class);
        await("no abort while it may be only slow")
                .during(Duration.ofMillis(300))
                .until(aborted::isEmpty);
        skip(LONG.multipliedBy(5).dividedBy(8));
        assertThat(heartbeat("key")).isEqualTo(2);
        assertThatThrownBy(first::await).hasMessageContaining("aborted");
    }

    @Test
    @Tag("integration")
    void loginsThatHangDoNotHoldUpCallsForGood() throws Exception {
        overPool(new Connections() {
            @Override
            public Integer open() throws Exception {
                if (arrived.incrementAndGet() <= 4) {
                    answersCome.get();
                }
                return super.open();
            }
        });
        for (int i = 0; i < 4; i++) {
            runner.start(LONG, (number, timeout) -> number);
        }
        await().until(() -> arrived.get() == 4);
        assertThat(call()).isPositive();
    }

    @Test
    void aRequestOfAnInterruptedThreadEndsUnsent() throws Exception {
        overConnections(8);
        AtomicInteger ended = new AtomicInteger();
        Thread.currentThread().interrupt();
        runner.sendInBackground(LONG, this::answerLater, ended::incrementAndGet);
        assertThat(ended).hasValue(1);
        assertThatThrownBy(this::call).isInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isFalse();
        assertThat(loginsBegun).hasValue(0);
    }

    @Test
    void afterTheFirstTryIsAnsweredTheNextHeartbeatIsNoSecondTry() throws Exception {
        overConnections(8);
        RequestRunner<Integer>.Call<Integer> first = lateHeartbeat("key");
        logins.drainPermits();
        runner.startHeartbeat("key", Duration.ofSeconds(2), this::answerLater);
        answersCome.complete(null);
        assertThat(first.await()).isOne();
        skip(Duration.ofSeconds(3));
        assertThat(heartbeat("key")).isOne();
    }

    @Test
    void aShortTimeoutDoesNotCostAClientThatIsKnownToBeSlow() throws Exception {
        overClients(8, true);
        runner.send(
                LONG,
                (number, timeout) -> skipped.addAndGet(Duration.ofSeconds(5).toNanos()));
        timeOut();
        assertThat(call()).isOne();
    }

    @Test
    void aBoundWithoutRoomForHeartbeatsIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> overConnections(2))
                .withMessageContaining("max-connections is 2; the minimum is 3");
    }
}
