package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseProvider;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a client does at a checkpoint, and in each copy that is restored from it. */
class SnapshotTest {

    private final ManualClock clock = new ManualClock();
    private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
    private final List<LeaseProvider> opened = new ArrayList<>();
    private final Engine client = open(LeaseClient.builder());
    private final Engine other = open(LeaseClient.builder().holder(HolderId.of("other")));

    private Engine open(LeaseClient.Builder builder) {
        return (Engine) builder.provider(context -> {
                    LeaseProvider provider = RecordStoreProvider.over(new InMemoryRecordStore(table, clock), context)
                            .features(StoreFeatures.builder()
                                    .capabilities(Capability.PUSH_WATCH)
                                    .build())
                            .build();
                    opened.add(provider);
                    return provider;
                })
                .clock(clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        other.close();
    }

    private static void checkpointAndRestore(Engine engine) {
        engine.beforeCheckpoint();
        engine.restoredFromCheckpoint();
    }

    @Test
    void aCheckpointClosesTheProviderAndWatchesGoOnWithANewOne() throws Exception {
        Lease lease = client.acquire("held");
        List<LeaseRecord> seen = new ArrayList<>();
        try (Watch watch = client.watch("order", seen::add)) {
            client.beforeCheckpoint();
            assertThat(lease.isHeld()).isFalse();
            assertThat(table.watches()).isZero();
            assertThatThrownBy(client::ping)
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("checkpoint");

            client.restoredFromCheckpoint();
            assertThat(opened).hasSize(3);
            try (Lease order = other.acquire("order")) {
                assertThat(seen).last().extracting(LeaseRecord::token).isEqualTo(Optional.of(order.token()));
            }
        }
    }

    private static HolderId nameOf(LeaseClient client) throws InterruptedException {
        try (Lease lease = client.acquire("name")) {
            return client.inspect("name").orElseThrow().holder().orElseThrow();
        }
    }

    @Test
    void aCopyHasANewNameUnlessTheApplicationChoseIt() throws Exception {
        HolderId before = nameOf(client);
        checkpointAndRestore(client);
        checkpointAndRestore(other);
        assertThat(nameOf(client)).isNotEqualTo(before);
        assertThat(nameOf(other)).hasToString("other");
    }

    /** All copies know that id, so all of them would hold the lease. */
    @Test
    void aWaiterIsNotGrantedWithItsLeaseIdFromBeforeTheCheckpoint() throws Exception {
        Lease held = other.acquire("order");
        CompletableFuture<Lease> wait = client.acquireAsync(LeaseSpec.of("order"), Duration.ofMinutes(5));
        clock.advance(Duration.ofSeconds(1));
        LeaseRecord before = other.inspect("order").orElseThrow();
        assertThat(before.queue()).hasSize(1);

        checkpointAndRestore(client);
        held.close();
        clock.advance(Duration.ofSeconds(5));

        assertThat(wait).isCompleted();
        assertThat(before.placeOf(wait.get().fence().leaseId())).isEmpty();
    }
}
