package io.leasehold.testing;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.time.Duration;
import java.util.Map;

/**
 * A provider for tests of what happens when things go wrong. It keeps records in memory, by the protocol of all our providers, and
 * does to the next requests what the script says. Without a script it is a correct provider of one JVM.
 *
 * <pre>{@code
 * ManualClock clock = new ManualClock();
 * ScriptedProvider provider = new ScriptedProvider(clock);
 * provider.next(Verb.HEARTBEAT, Fault.DROP_ANSWER);      // applied, but the client is not told
 * }</pre>
 *
 * <p>Thread-safe. Calls never block; a fault that takes time advances nothing by itself.
 *
 * @hidden
 */
@Internal
public final class ScriptedProvider extends FlakyProvider {

    private final InMemoryRecordStore store;

    /** A provider with push, batches and a smallest ttl of 50 ms. The clock decides expiry. */
    public ScriptedProvider(LeaseClock clock) {
        this(clock, ProviderTraits.of(Duration.ofMillis(50), Capability.PUSH_WATCH, Capability.BATCHED_HEARTBEATS));
    }

    /** A provider that declares other traits. Without {@link Capability#PUSH_WATCH} its watches never fire. */
    public ScriptedProvider(LeaseClock clock, ProviderTraits traits) {
        this(clock, traits, false);
    }

    ScriptedProvider(LeaseClock clock, ProviderTraits traits, boolean sharesTokens) {
        this(new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock), clock, traits, sharesTokens);
    }

    private ScriptedProvider(InMemoryRecordStore store, LeaseClock clock, ProviderTraits traits, boolean sharesTokens) {
        super(RecordStoreProvider.over(
                        sharesTokens ? new SharedTokensStore(store) : store,
                        ProviderContext.of(clock, clock.newScheduler("scripted")))
                .traits(traits)
                .build());
        this.store = store;
    }

    @Override
    boolean givesHints() {
        return traits().capabilities().contains(Capability.PUSH_WATCH);
    }

    /** Stores a record whatever was there before. It counts as a heartbeat. */
    public void put(LeaseRecord record) {
        store.put(record);
    }

    /** Frees a key and drops its attributes, unless somebody writes it at this moment. Its tokens go on growing. */
    void free(String key) {
        store.read(key, Duration.ZERO).ifPresent(found -> {
            LeaseRecord free = found.record().toBuilder()
                    .free()
                    .unreserved()
                    .unrevoked()
                    .attributes(Map.of())
                    .build();
            RecordStore.Written unused = store.compareAndSet(key, found.version(), free, Duration.ZERO);
        });
    }

    /** {@return the stored record; it has generation 0 if there is none} */
    public LeaseRecord record(String key) {
        return store.read(key, Duration.ZERO)
                .map(RecordStore.Stored::record)
                .orElseGet(() -> LeaseRecord.neverUsed(key));
    }
}
