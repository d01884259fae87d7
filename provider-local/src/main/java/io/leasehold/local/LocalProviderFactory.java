package io.leasehold.local;

import io.leasehold.Capability;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Leases among the threads of one JVM: {@code local:} or {@code local:name}. Clients that open the same name share one state,
 * different names share none.
 *
 * <pre>{@code
 * try (LeaseClient leases = LeaseClient.open("local:jobs");
 *      Lease lease = leases.acquire("orders-db", Duration.ofSeconds(30))) {
 *     store.write(lease.fence(), row);
 * }
 * }</pre>
 *
 * <p>The state of a name stays for the life of the JVM, also after its last client closed: one record per key, about half a
 * kilobyte each, until the key is forgotten. "JVM" means the class loader of this class: two copies of this library in one JVM do not see each other.
 *
 * @hidden
 */
@Internal
public final class LocalProviderFactory extends RecordStoreFactory {

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(Capability.PUSH_WATCH, Capability.FORGETS_KEYS)
            .minimumTtl(Duration.ofMillis(50))
            .waiting(WaitBound.of(Duration.ofMillis(250)), WaitBound.of(Duration.ofMillis(500)), 2)
            .build();

    private static final Map<String, InMemoryRecordStore.Table> TABLES = new ConcurrentHashMap<>();

    /** For {@link java.util.ServiceLoader}. */
    public LocalProviderFactory() {
        super("local", FEATURES);
    }

    @Override
    public String description() {
        return "Threads of one JVM; for tests and single-process applications. Tokens start again with the JVM.";
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        if (!settings.hosts().isEmpty() || settings.userInfo().isPresent()) {
            throw new IllegalArgumentException("'" + settings
                    + "' names a host; a local: URI is local: or local:name, without slashes before the name");
        }
        return new InMemoryRecordStore(table(settings.path()), context.clock());
    }

    static InMemoryRecordStore.Table table(String name) {
        return TABLES.computeIfAbsent(name, absent -> new InMemoryRecordStore.Table());
    }
}
