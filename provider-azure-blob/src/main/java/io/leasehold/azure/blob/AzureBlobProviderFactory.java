package io.leasehold.azure.blob;

import io.leasehold.Capability;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Leases in a container of Azure Blob Storage: {@code azure-blob://account/container/folder?identity=managed}. Keys, shared access signatures and
 * connection strings come from a file or from the environment. A URI never carries them.
 *
 * @hidden
 */
@Internal
public final class AzureBlobProviderFactory extends RecordStoreFactory {

    static final Setting<Integer> MAX_CONNECTIONS = maxConnections(64);

    private static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(Duration.ofSeconds(15));
    private static final Setting<Create> CREATE =
            Setting.choice("create", Create.FALSE, "Whether opening creates a container that does not exist.");

    private final Function<ProviderSettings, Container> containers;

    private enum Create {
        FALSE,
        TRUE
    }

    /** For {@link java.util.ServiceLoader}. Loads no class of the SDK. */
    public AzureBlobProviderFactory() {
        this(settings -> Containers.open(settings, System.getenv()));
    }

    AzureBlobProviderFactory(Function<ProviderSettings, Container> containers) {
        super(
                Location.SCHEME,
                StoreFeatures.builder()
                        .capabilities(
                                Capability.SURVIVES_RESTART,
                                Capability.SURVIVES_POWER_LOSS,
                                Capability.SURVIVES_FAILOVER,
                                Capability.FORGETS_KEYS)
                        .repeatAfter(RequestException::isPassing)
                        .build());
        this.containers = containers;
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) throws Exception {
        BlobNames names = BlobNames.in(Location.of(settings).path());
        boolean mayCreate = settings.get(CREATE) == Create.TRUE;
        Container container = containers.apply(settings);
        Blobs blobs = new Blobs(container, settings.get(MAX_CONNECTIONS));
        try {
            new ConditionProbe(blobs, names.probe(), settings.get(CONNECT_TIMEOUT)).run(mayCreate);
            return new AzureBlobRecordStore(
                    blobs,
                    names,
                    new Advice(container, blobs, names.probe(), mayCreate, context.clock()),
                    ReadCosts.of(settings));
        } catch (Exception | Error e) {
            blobs.close();
            throw e;
        }
    }

    @Override
    public String description() {
        return "A container of Azure Blob Storage; nothing to run, waiters poll.";
    }

    @Override
    public List<Setting<?>> settings() {
        List<Setting<?>> all = new ArrayList<>(AccessSettings.ALL);
        all.addAll(List.of(
                CREATE, CONNECT_TIMEOUT, MAX_CONNECTIONS, ReadCosts.POLL_INTERVAL, ReadCosts.MAX_CHECKS_PER_SECOND));
        return List.copyOf(all);
    }
}
