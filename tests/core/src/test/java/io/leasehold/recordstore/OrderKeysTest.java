package io.leasehold.recordstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.TestStore.Fault;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new key for each piece of work: what it costs, and what stays of it. */
class OrderKeysTest {

    private static final Duration SWEEP = Duration.ofSeconds(10);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final Bench bench = new Bench();
    private final TestStore store = bench.store;
    private final List<LeaseClient> clients = new ArrayList<>();
    private final LeaseClient client = client(Runnable::run, Capability.FORGETS_KEYS);
    private final LeaseClient other = client(Runnable::run, Capability.FORGETS_KEYS);

    private LeaseClient client(Executor requests, Capability... capabilities) {
        store.canCreate = true;
        LeaseClient opened = LeaseClient.builder()
                .provider(bench.builder()
                        .traits(ProviderTraits.of(Duration.ofMillis(1), capabilities))
                        .build())
                .clock(bench.clock)
                .requestExecutor(requests)
                .callbackExecutor(Runnable::run)
                .keepLeasesAtShutdown()
                .open();
        clients.add(opened);
        return opened;
    }

    @AfterEach
    void close() {
        clients.forEach(LeaseClient::close);
    }

    private static LeaseSpec order(int id) {
        return LeaseSpec.of("order/" + id).shortLived();
    }

    private static FencingToken use(LeaseClient user, LeaseSpec spec) throws InterruptedException {
        try (Lease lease = user.tryAcquire(spec).orElseThrow()) {
            return lease.token();
        }
    }

    private List<String> orders() {
        return store.keys("order/", MINUTE);
    }

    @Test
    void aNewKeyCostsTwoWrites() throws Exception {
        use(client, order(0));
        assertThat(store.callsSinceLast()).isEqualTo("2 reads, 3 writes"); // one creates the record of the cleanup
        use(client, order(1));
        assertThat(store.callsSinceLast()).isEqualTo("0 reads, 2 writes");
        assertThat(client.admin().list("", MINUTE)).hasSize(2);
    }

    @Test
    void aClientThatMeetsUsedKeysReadsThemFirst() throws Exception {
        use(other, order(1));
        use(other, order(2));
        use(client, order(0));
        use(client, order(1));
        store.callsSinceLast();
        use(client, order(2));
        assertThat(store.writes).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void r3_7_aRememberedFloorGivesNoTokenAgain(boolean refusalsTellRecords) throws Exception {
        if (refusalsTellRecords) {
            store.tellsWhatItMet();
        }
        use(client, LeaseSpec.of("first"));
        use(other, order(1));
        FencingToken last = use(other, order(1));
        bench.clock.advance(SWEEP);
        assertThat(orders()).isEmpty();
        store.callsSinceLast();
        assertThat(use(client, order(1))).isGreaterThan(last);
        assertThat(store.callsSinceLast()).isEqualTo(refusalsTellRecords ? "0 reads, 3 writes" : "2 reads, 3 writes");
    }

    @Test
    void r4_1_aRememberedFloorIgnoresNoLowestTerm() throws Exception {
        use(client, order(0));
        other.admin().raiseLowestTerm(3, MINUTE, unreadable -> {});
        assertThatThrownBy(() -> use(client, order(1).term(1))).isInstanceOf(LeaseFencedException.class);
        assertThat(use(client, order(1).latestTerm()).term()).isEqualTo(3);
        bench.clock.advance(SWEEP);
        assertThat(orders()).doesNotContain("order/1");
    }

    @Test
    void aClientThatMayNotWriteTheRecordOfTheCleanupStillGetsKeys() throws Exception {
        store.nextWrites(Fault.UNAVAILABLE);
        assertThat(use(client, order(0)).generation()).isOne();
        assertThat(store.stored(LeaseAdmin.CLEANUP)).isEmpty();
    }

    @Test
    void recordsLevelOffWithoutAScanAndTheFloorIsSeldomWritten() throws Exception {
        int most = 0;
        for (int id = 0; id < 6_000; id++) {
            use(id % 2 == 0 ? client : other, order(id));
            bench.clock.advance(Duration.ofMillis(10));
            most = id % 50 == 0 ? Math.max(most, orders().size()) : most;
        }
        assertThat(most).isBetween(500, 1_000);
        assertThat(store.pages).isEmpty();
        assertThat(store.reads + store.writes).isLessThan(2 * 6_000 + 200);
        bench.clock.advance(SWEEP);
        assertThat(orders()).isEmpty();
    }

    @Test
    void aBurstIsDeletedBeforeItsTime() throws Exception {
        for (int id = 0; id < 9_000; id++) {
            use(client, order(id));
        }
        assertThat(orders()).hasSizeLessThanOrEqualTo(4_000);
    }

    @Test
    void releasesDeleteRecordsThemselvesWhileNoSweepGetsAThread() throws Exception {
        Queue<Runnable> stuck = new ArrayDeque<>();
        boolean[] isStuck = {true};
        LeaseClient busy = client(
                task -> {
                    if (isStuck[0]) {
                        stuck.add(task);
                    } else {
                        task.run();
                    }
                },
                Capability.FORGETS_KEYS);
        for (int id = 0; id < 11_000; id++) {
            use(busy, order(id));
        }
        assertThat(orders()).hasSize(8_000);
        isStuck[0] = false;
        busy.close();
        assertThat(orders()).isEmpty();
    }

    @Test
    void aFailedSweepIsRepeated() throws Exception {
        use(client, order(1));
        store.beforeNextDelete = () -> {
            throw new LeaseUnavailableException("away");
        };
        bench.clock.advance(MINUTE);
        assertThat(orders()).hasSize(1);
        store.beforeNextDelete = () -> {};
        bench.clock.advance(MINUTE);
        assertThat(orders()).isEmpty();
    }

    @Test
    void whatOthersMayRelyOnStays() throws Exception {
        use(client, order(1));
        Lease taken = other.tryAcquire(order(1)).orElseThrow();
        client.tryAcquire(order(2).ttl(MINUTE)).orElseThrow().handOver(HolderId.of("successor"));
        use(client, order(3).term(2));
        use(client, order(4).minimumHold(MINUTE));
        use(client, LeaseSpec.of("order/5"));
        bench.clock.advance(SWEEP.multipliedBy(3));
        assertThat(orders()).hasSize(5);
        assertThat(taken.isHeld()).isTrue();
        taken.close();
        bench.clock.advance(MINUTE);
        assertThat(orders()).containsExactlyInAnyOrder("order/2", "order/3", "order/5");
    }

    @Test
    void aReleaseWhoseAnswerWasLostIsSweptToo() throws Exception {
        Lease lease =
                client.tryAcquire(order(1).attributes(Map.of("user", "7"))).orElseThrow();
        assertThat(lease.attributes()).isEqualTo(Map.of("user", "7"));
        store.nextWrites(Fault.DROP_ANSWER);
        lease.release();
        bench.clock.advance(SWEEP);
        assertThat(orders()).isEmpty();
    }

    @Test
    void theCleanupDeletesWhatWasLeftWhateverTheRetention() throws Exception {
        LeaseClient withoutRight = client(Runnable::run);
        FencingToken last = use(withoutRight, order(1));
        use(withoutRight, LeaseSpec.of("order/2"));
        bench.clock.advance(MINUTE);
        assertThat(orders()).hasSize(2);
        other.admin().forget("", Duration.ofDays(30), MINUTE);
        assertThat(orders()).containsExactly("order/2");
        assertThat(use(client, order(1))).isGreaterThan(last);
    }

    @Test
    void aSweepDuringACleanupKeepsItsLeaseAndTheFloor() throws Exception {
        use(client, LeaseSpec.of("old"));
        bench.clock.advance(MINUTE);
        FencingToken last = null;
        for (int i = 0; i < 9; i++) {
            last = use(client, order(1));
        }
        store.beforeNextDelete = () -> {
            store.beforeNextDelete = () -> {};
            client.close();
        };
        assertThat(other.admin().forget("old", Duration.ZERO, MINUTE).keys()).isOne();
        assertThat(orders()).isEmpty();
        assertThat(other.inspect(LeaseAdmin.CLEANUP).orElseThrow().namesLease()).isFalse();
        assertThat(use(other, order(1))).isGreaterThan(last);
    }
}
