package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseException;
import io.leasehold.redis.ScriptedSentinel.Master;
import io.leasehold.tck.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where a client goes while its master is silent. A login to that master would hang for two minutes, which no test waits for. */
@Tag("servers")
@Tag("slow")
class SilentMasterTest {

    private static final Duration LONG = Duration.ofSeconds(40);
    private static final long EPOCH = 5;

    private RedisServer first;
    private RedisServer second;
    private FaultProxy toFirst;
    private FaultProxy toSecond;
    private ScriptedSentinel sentinel;
    private ScriptedSentinel other;
    private Opened client;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        first = RedisServer.start(directory.resolve("first"), List.of());
        second = RedisServer.start(directory.resolve("second"), List.of());
        toFirst = FaultProxy.to(first.address());
        toSecond = FaultProxy.to(second.address());
        sentinel = new ScriptedSentinel();
        sentinel.names(master(toFirst, EPOCH));
        other = new ScriptedSentinel();
        other.names(ScriptedSentinel.HANG_UP);
        client = Opened.at(ScriptedSentinel.uriOf(sentinel, other));
        client.acquire("before");
        await().until(() -> sentinel.searches() >= 2); // a master without replicas makes the client ask again
    }

    @AfterEach
    void stop() throws Exception {
        toFirst.close();
        toSecond.close();
        client.close();
        sentinel.close();
        other.close();
        first.close();
        second.close();
    }

    private static Master master(FaultProxy proxy, long epoch) {
        return new Master(proxy.address().getPort(), epoch);
    }

    private void read(Duration timeout) throws InterruptedException {
        client.provider().inspect("before", timeout);
    }

    /** Leaves the client with a silent connection, and with a second login that hangs at the same master. */
    private void freeze() {
        toFirst.cut();
        long before = toFirst.connections();
        client.idle(Duration.ofSeconds(2));
        await().atMost(LONG).until(() -> {
            assertThatThrownBy(() -> read(Duration.ofMillis(300))).isInstanceOf(LeaseException.class);
            return toFirst.connections() > before;
        });
    }

    private void failForSearches(int searches) {
        int before = sentinel.searches();
        await().atMost(LONG).until(() -> {
            assertThatThrownBy(() -> read(Duration.ofMillis(300))).isInstanceOf(LeaseException.class);
            return sentinel.searches() >= before + searches;
        });
    }

    private void awaitSecondMaster() {
        await().atMost(LONG)
                .ignoreExceptionsMatching(Opened::isOfFailover)
                .until(() -> client.provider()
                        .inspect("before", Duration.ofMillis(500))
                        .isEmpty());
    }

    @Test
    void oneSearchThatNamesTheNextMasterLeadsThereAndNoLaterOneLeadsBack() throws Exception {
        freeze();
        other.namesOnce(master(toSecond, EPOCH + 1), ScriptedSentinel.HANG_UP);
        awaitSecondMaster();

        toFirst.heal();
        for (int i = 0; i < 2; i++) { // the second search shows that the first is over
            int searches = sentinel.searches();
            client.idle(Duration.ofSeconds(5));
            assertThat(client.provider().inspect("before", LONG)).isEmpty();
            await().until(() -> sentinel.searches() > searches);
        }
        assertThat(client.provider().inspect("before", LONG)).isEmpty();
    }

    @Test
    void aRequestThatWaitsForAHangingLoginGoesToTheNextMaster() throws Exception {
        toFirst.cut();
        long before = toFirst.connections();
        toFirst.reset();
        await().atMost(LONG).until(() -> {
            assertThatThrownBy(() -> read(Duration.ofMillis(300))).isInstanceOf(LeaseException.class);
            return toFirst.connections() > before;
        });
        sentinel.namesOnce(master(toFirst, EPOCH), master(toSecond, EPOCH + 1));
        assertThat(client.provider().inspect("before", LONG)).isEmpty();
    }

    @Test
    void aSearchThatGetsNoAnswerEndsWithItsConnection() {
        freeze();
        sentinel.namesOnce(ScriptedSentinel.SILENCE, master(toSecond, EPOCH + 1));
        awaitSecondMaster();
        await().atMost(LONG).until(() -> sentinel.openConnections() == 0);
    }

    /** In the same epoch, another sentinel's address is another name of the same master. */
    @ParameterizedTest
    @ValueSource(longs = {EPOCH - 1, EPOCH})
    void aSlowMasterKeepsItsConnectionUnlessANewerEpochNamesAnother(long epoch) throws Exception {
        freeze();
        client.idle(Address.UNTIL_SENTINELS_AGREE);
        long connections = toFirst.connections();
        sentinel.names(ScriptedSentinel.HANG_UP);
        other.names(master(toSecond, epoch));
        failForSearches(3);
        other.names(master(toFirst, EPOCH + 1));
        failForSearches(3);
        assertThat(toSecond.connections()).isZero();
        assertThat(toFirst.connections()).isEqualTo(connections);

        toFirst.heal();
        assertThat(client.provider().inspect("before", LONG)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, EPOCH})
    void sentinelsThatWereSetUpAnewLeadAwayFromAMasterWithoutReplicas(long epoch) {
        sentinel.names(master(toSecond, epoch));
        client.idle(Duration.ofSeconds(5));
        awaitSecondMaster();
    }

    @Test
    void andFromOneThatIsFrozen() {
        freeze();
        sentinel.names(master(toSecond, 1));
        awaitSecondMaster();
    }

    @Test
    void aSlowSentinelLeadsAwayFromAMasterWithoutReplicas() {
        sentinel.answersAfter(Duration.ofSeconds(4));
        sentinel.names(master(toSecond, EPOCH + 1));
        client.idle(Duration.ofSeconds(5));
        awaitSecondMaster();
    }

    @Test
    void aReconnectionBelievesAnyEpoch() {
        sentinel.names(master(toSecond, 0));
        toFirst.refuseConnections();
        toFirst.reset();
        awaitSecondMaster();
    }
}
