package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderTraits;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.testing.ManualClock;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RecordStoreFactoryTest {

    private final LeaseClock clock = new ManualClock();
    private final RecordStore store = new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock);

    private WriteLeaseProvider open(String uri, Callable<RecordStore> connection, Capability... capabilities) {
        RecordStoreFactory factory = new RecordStoreFactory("test", capabilities) {
            @Override
            public RecordStore connect(ProviderSettings settings) throws Exception {
                return connection.call();
            }
        };
        return factory.create(ProviderSettings.parse(uri), ProviderContext.of(clock, clock.newScheduler("test")));
    }

    @Test
    void aFailedConnectionNamesTheServerAndTheReasonButNoCredentials() {
        assertThatThrownBy(() -> open("test://me:secret@host:1", () -> {
                    throw new IOException("connection refused");
                }))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessage("cannot connect to test://host:1: java.io.IOException: connection refused");
    }

    @Test
    void errorsThatSayWhatToDoAreKept() {
        assertThatThrownBy(() -> open("test:", () -> {
                    throw new UnsafeBackendException("eviction", "allkeys-lru", "noeviction");
                }))
                .isInstanceOf(UnsafeBackendException.class);
        assertThatThrownBy(() -> open("test:", () -> {
                    throw new IllegalArgumentException("a host is missing");
                }))
                .hasMessage("a host is missing");
    }

    @Test
    void anUnknownSettingIsRefusedBeforeTheServerIsAsked() {
        assertThatThrownBy(() -> open("test:?replicas=3", () -> {
                    throw new AssertionError("was asked");
                }))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("replicas");
    }

    @Test
    void aWaiterMayLearnLaterOfAReleaseIfTheStoreDoesNotNotify() {
        ProviderTraits polling = open("test:", () -> store).traits();
        ProviderTraits notified =
                open("test:", () -> store, Capability.PUSH_WATCH).traits();
        Duration ttl = Duration.ofSeconds(30);
        assertThat(polling.wakeUpBound().at(ttl))
                .isGreaterThan(notified.wakeUpBound().at(ttl))
                .isGreaterThan(ttl.dividedBy(polling.requestsPerTtlWaiting()));
    }

    @Test
    void aStoreReportsCapabilitiesToItsContextWhileItOpensAndLater() {
        AtomicReference<ProviderContext> kept = new AtomicReference<>();
        RecordStoreFactory factory =
                new RecordStoreFactory("test", Capability.SURVIVES_RESTART, Capability.SURVIVES_FAILOVER) {
                    @Override
                    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
                        context.withdrawn(Capability.SURVIVES_FAILOVER, "no replica");
                        kept.set(context);
                        return store;
                    }
                };
        try (WriteLeaseProvider provider = factory.create(ProviderSettings.parse("test:"), ProviderContext.system())) {
            assertThat(provider.traits().withdrawn())
                    .containsExactly(Map.entry(Capability.SURVIVES_FAILOVER, "no replica"));

            kept.get().restored(Capability.SURVIVES_FAILOVER);
            kept.get().withdrawn(Capability.SURVIVES_RESTART, "no log");
            assertThat(provider.traits().withdrawn()).containsOnlyKeys(Capability.SURVIVES_RESTART);
            assertThat(factory.capabilities()).containsAll(provider.traits().capabilities());
        }
    }

    @Test
    void aFactoryWithoutConnectSaysSo() {
        RecordStoreFactory factory = new RecordStoreFactory("test") {};
        assertThatThrownBy(() -> factory.create(ProviderSettings.parse("test:"), ProviderContext.system()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("does not implement connect");
    }
}
