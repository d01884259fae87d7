package io.leasehold.tck;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.spi.WriteLeaseProvider;
import java.util.Optional;

/**
 * Tests a provider whose factory extends {@link RecordStoreFactory}, on a server that runs already. Each test uses keys of its own, whose
 * records stay. A subclass can cause faults of the server: each is one method of {@link LeaseProviderFixture}.
 */
public class StoreFixture implements LeaseProviderFixture {

    private final KitTime time = KitTime.virtual();
    private final RecordStoreFactory factory;
    private final String uri;
    private final ProviderSettings settings;

    /** Names the server by a URI as applications would write it, such as {@code nats://localhost:4222}. */
    public StoreFixture(RecordStoreFactory factory, String uri) {
        this.factory = factory;
        this.uri = uri;
        this.settings = ProviderSettings.parse(uri);
    }

    @Override
    public String name() {
        return settings.toString();
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return factory.create(settings, context);
    }

    @Override
    public Optional<RecordStore> store(ProviderContext context) throws Exception {
        return Optional.of(factory.connect(settings, context));
    }

    /** Virtual, because only the clients' clocks decide. A store that says how old its records are needs {@link KitTime#real()}. */
    @Override
    public KitTime time() {
        return time;
    }

    /** Other JVMs find the provider through its entry in {@code META-INF/services}. */
    @Override
    public Optional<String> uri() {
        return uriForOthers(uri, settings);
    }

    static Optional<String> uriForOthers(String uri, ProviderSettings settings) {
        if (settings.userInfo().isPresent()) {
            throw new Untested("the URI has credentials, which the process list would show of another JVM");
        }
        return Optional.of(uri);
    }

    /** Leaves the server as it is. */
    @Override
    public void close() {}
}
