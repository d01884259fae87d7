package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a call logs in although others are under way. Connections are numbers, from 1, and a request answers with the number that it was sent over. */
@Timeout(60)
class BusyServerTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    private final ManualClock clock = new ManualClock();
    private final AtomicInteger logins = new AtomicInteger();
    private final CompletableFuture<Void> answersCome = new CompletableFuture<>();
    private final ConnectionDriver<Integer> driver = new ConnectionDriver<>() {
        @Override
        public Integer open() {
            return logins.incrementAndGet();
        }

        @Override
        public void close(Integer connection) {}

        @Override
        public void abort(Integer connection) {}

        @Override
        public boolean survives(Integer connection, Exception failure) {
            return true;
        }

        @Override
        public boolean ping(Integer connection, Duration timeout) {
            return true;
        }
    };
    private RequestRunner<Integer> runner = over(ConnectionStack.own(driver, 20, clock));

    @AfterEach
    void close() {
        answersCome.complete(null);
        runner.close();
    }

    @Test
    void theNinthCallWaitsForAConnectionOfABusyServer() throws Exception {
        answerAfter(10, 21);
        hang(8);
        RequestRunner<Integer>.Call<Integer> ninth = call(LONG);
        clock.advance(Duration.ofMillis(499));
        assertThat(ninth.endsWithin(Duration.ofMillis(100))).isFalse();
        answersCome.complete(null);
        assertThat(ninth.await()).isBetween(1, 8);
        assertThat(logins).hasValue(8);
    }

    @ParameterizedTest
    @CsvSource({"30000, 500", "900, 450"})
    void ifEightCallsHangTheNinthLogsInAfterHalfASecondOrHalfItsTimeout(int timeout, int patience) throws Exception {
        answerAfter(10, 21);
        hang(8);
        RequestRunner<Integer>.Call<Integer> ninth = call(Duration.ofMillis(timeout));
        clock.advance(Duration.ofMillis(patience));
        assertThat(ninth.await()).isEqualTo(9);
    }

    @Test
    void aDistantServerIsNotBusy() throws Exception {
        answerAfter(300, 590);
        hang(8);
        assertThat(call(LONG).await()).isEqualTo(9);
    }

    @Test
    void aServerWhoseCommitsAreAlwaysSlowIsNotBusy() throws Exception {
        for (int i = 0; i < 20; i++) {
            answerAfter(1, 20, 20);
        }
        hang(8);
        assertThat(call(LONG).await()).isEqualTo(9);
    }

    @Test
    void aServerThatStaysSlowerIsNoLongerBusy() throws Exception {
        answerAfter(1);
        hang(1);
        for (int i = 0; i < 200; i++) {
            answerAfter(4);
        }
        hang(7);
        assertThat(call(LONG).await()).isEqualTo(9);
    }

    @ParameterizedTest
    @CsvSource({"1, 30", "0, 15"})
    void slowAnswersBesideAnotherCallOrOnlyAFewAloneAreNotTheTimeWithoutLoad(int others, int answers) throws Exception {
        answerAfter(10);
        hang(others);
        for (int i = 0; i < answers; i++) {
            answerAfter(40);
        }
        hang(8 - others);
        RequestRunner<Integer>.Call<Integer> ninth = call(LONG);
        assertThat(ninth.endsWithin(Duration.ofMillis(100))).isFalse();
        answersCome.complete(null);
        assertThat(ninth.await()).isBetween(1, 8);
    }

    @Test
    void aHeartbeatLogsInAtOnce() throws Exception {
        answerAfter(10, 21);
        hang(8);
        assertThat(runner.startHeartbeat("k", LONG, (number, left) -> number).await())
                .isEqualTo(9);
    }

    @Test
    void anIdleConnectionIsPingedAtOnce() throws Exception {
        answerAfter(10, 21);
        hang(7);
        answerAfter(21);
        clock.advance(RequestRunner.MAX_IDLE.plusSeconds(1));
        assertThat(call(LONG).await()).isEqualTo(8);
    }

    @Test
    void theApplicationsPoolIsAskedAtOnce() throws Exception {
        runner.close();
        runner = over(ConnectionStack.borrowed(driver, 20, () -> true, clock));
        answerAfter(10, 21);
        hang(8);
        assertThat(call(LONG).await()).isEqualTo(9);
    }

    private RequestRunner<Integer> over(Links<Integer> links) {
        return new RequestRunner<>("test", links, Shares.of(20), clock);
    }

    private void answerAfter(int... millis) throws Exception {
        for (int each : millis) {
            runner.send(LONG, (number, left) -> {
                clock.advance(Duration.ofMillis(each));
                return number;
            });
        }
    }

    /** Starts the calls one after the other, so that each opens at most one connection. */
    private void hang(int calls) throws InterruptedException {
        Semaphore arrived = new Semaphore(0);
        for (int i = 0; i < calls; i++) {
            runner.start(LONG, (number, left) -> {
                arrived.release();
                answersCome.join();
                return number;
            });
            arrived.acquire();
        }
    }

    private RequestRunner<Integer>.Call<Integer> call(Duration timeout) {
        return runner.start(timeout, (number, left) -> number);
    }
}
