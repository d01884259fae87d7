package io.leasehold.recordstore.spi;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.RecordStoreProvider;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The context that a store gets. It passes the store's reports to the provider, and keeps them while there is none yet. Thread-safe. */
final class StoreContext implements ProviderContext {

    private final ProviderContext client;
    private final Map<Capability, String> early = new LinkedHashMap<>();
    private @Nullable RecordStoreProvider provider;

    StoreContext(ProviderContext client) {
        this.client = client;
    }

    synchronized void reportTo(RecordStoreProvider opened) {
        provider = opened;
        early.forEach(opened::withdraw);
    }

    @Override
    public LeaseClock clock() {
        return client.clock();
    }

    @Override
    public LeaseScheduler scheduler() {
        return client.scheduler();
    }

    @Override
    public synchronized void withdrawn(Capability capability, String reason) {
        if (provider == null) {
            early.putIfAbsent(capability, reason);
        } else {
            provider.withdraw(capability, reason);
        }
    }

    @Override
    public synchronized void restored(Capability capability) {
        if (provider == null) {
            early.remove(capability);
        } else {
            provider.restore(capability);
        }
    }
}
