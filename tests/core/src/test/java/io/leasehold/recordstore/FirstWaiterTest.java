package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static io.leasehold.recordstore.Bench.TTL;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first waiter over a store whose notifications carry no record, without mailboxes as {@code file:} and with them as ZooKeeper. */
class FirstWaiterTest {

    private static final int BEATS_PER_TTL = 5;

    private final Bench bench = new Bench();
    private final ManualClock clock = bench.clock;
    private final LeaseScheduler scheduler = clock.newScheduler("waiter");
    private final List<RecordStore.Changes> watchers = new ArrayList<>();
    private FlakyProvider provider;
    private LeaseClient client;
    private LeaseGuard held;

    @AfterEach
    void close() {
        client.close();
    }

    private CompletableFuture<Lease> waitBehindHolder(String mailbox) throws Exception {
        held = bench.grant(bench.a, "a");
        provider = new FlakyProvider(
                RecordStoreProvider.over(new HintingStore(mailbox), ProviderContext.of(clock, scheduler))
                        .traits(ProviderTraits.of(Duration.ofMillis(1), Capability.PUSH_WATCH))
                        .build());
        client = LeaseClient.builder()
                .provider(provider)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .open();
        CompletableFuture<Lease> wait = client.acquireAsync(LeaseSpec.of(KEY).ttl(TTL), Duration.ofHours(1));
        holdFor(1);
        return wait;
    }

    private void holdFor(int ttls) throws Exception {
        for (int i = 0; i < ttls * BEATS_PER_TTL; i++) {
            clock.advance(TTL.dividedBy(BEATS_PER_TTL));
            beat();
        }
    }

    private void beat() throws Exception {
        bench.beat(bench.a, held);
        notifyWatchers();
    }

    private void notifyWatchers() {
        List.copyOf(watchers).forEach(RecordStore.Changes::mayHaveChanged);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "mailbox"})
    void r9_3_aHeartbeatCostsOneRequestAndOnePollFollows(String mailbox) throws Exception {
        CompletableFuture<Lease> wait = waitBehindHolder(mailbox);
        int before = provider.requests(Verb.ACQUIRE);
        holdFor(10);
        assertThat(provider.requests(Verb.ACQUIRE) - before).isEqualTo(10 * BEATS_PER_TTL * 2);
        assertThat(wait).isNotDone();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "mailbox"})
    void r9_2_theTtlCountsFromTheLastHeartbeat(String mailbox) throws Exception {
        assertGrantedAfterTtl(waitBehindHolder(mailbox));
    }

    @Test
    void r9_2_soItDoesForAWaiterThatHasJoinedAgain() throws Exception {
        CompletableFuture<Lease> wait = waitBehindHolder("mailbox");
        bench.store.put(
                KEY, RecordCodec.encode(stored().toBuilder().queue(List.of()).build()));
        notifyWatchers();
        for (int i = 0; i < 1000 && stored().queue().isEmpty(); i++) {
            clock.advance(Duration.ofMillis(5));
        }
        assertThat(stored().queue()).hasSize(1);
        beat();
        assertGrantedAfterTtl(wait);
    }

    private LeaseRecord stored() {
        return RecordCodec.decode(KEY, bench.store.stored(KEY).orElseThrow().bytes());
    }

    private void assertGrantedAfterTtl(CompletableFuture<Lease> wait) {
        clock.advance(TTL.minusMillis(1));
        assertThat(wait).isNotDone();
        clock.advance(Duration.ofMillis(20));
        assertThat(wait).isCompleted();
    }

    /** A mailbox is told of no heartbeat. */
    private final class HintingStore implements RecordStore {
        private final String mailbox;

        private HintingStore(String mailbox) {
            this.mailbox = mailbox;
        }

        @Override
        public String mailbox() {
            return mailbox;
        }

        @Override
        public Watch watchMailbox(String key, Changes changes) {
            return mailbox.isEmpty() ? watch(key, changes) : Watch.NONE;
        }

        @Override
        public Watch watch(String key, Changes changes) {
            watchers.add(changes);
            return () -> watchers.remove(changes);
        }

        @Override
        public Optional<Stored> read(String key, Duration timeout) {
            return bench.store.read(key, timeout);
        }

        @Override
        public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
            return bench.store.compareAndSet(key, expected, record, timeout);
        }

        @Override
        public List<String> keys(String prefix, Duration timeout) {
            return bench.store.keys(prefix, timeout);
        }

        @Override
        public void close() {
            bench.store.close();
        }
    }
}
