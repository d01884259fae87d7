package io.leasehold.kubernetes;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Leases in the Lease objects of a Kubernetes cluster. In a pod, the URI is {@code kubernetes:}. Elsewhere it names server and credentials:
 * {@code kubernetes://host:6443/namespace?tls-ca=FILE&token-file=FILE}.
 *
 * @hidden
 */
@Internal
public final class KubernetesProviderFactory extends RecordStoreFactory {

    private static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(Duration.ofSeconds(15));

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(Capability.SURVIVES_RESTART, Capability.PUSH_WATCH, Capability.FORGETS_KEYS)
            .repeatAfter(KubernetesRecordStore::mayPass)
            .build();

    private final Function<ProviderSettings, ApiServer> servers;

    /** For {@link java.util.ServiceLoader}. */
    public KubernetesProviderFactory() {
        this(Pod.THIS);
    }

    KubernetesProviderFactory(Pod pod) {
        this(settings -> {
            Cluster cluster = Cluster.of(settings, pod);
            return new ApiServer(cluster, cluster.token());
        });
    }

    KubernetesProviderFactory(Function<ProviderSettings, ApiServer> servers) {
        super("kubernetes", FEATURES);
        this.servers = servers;
    }

    @Override
    public RecordStore connect(ProviderSettings settings) throws InterruptedException {
        return connect(settings, ProviderContext.system());
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) throws InterruptedException {
        KubernetesRecordStore store = new KubernetesRecordStore(
                servers.apply(settings), settings.get(ReadCosts.MAX_CHECKS_PER_SECOND), context);
        try {
            store.open(new Deadline(settings.get(CONNECT_TIMEOUT), LeaseClock.system()));
            return store;
        } catch (InterruptedException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    @Override
    public String description() {
        return "The Lease objects of a Kubernetes cluster; nothing to run, for leaders and jobs.";
    }

    @Override
    public List<Setting<?>> settings() {
        return List.of(
                Cluster.NAMESPACE,
                Cluster.TOKEN_FILE,
                Cluster.TLS,
                Tls.CA,
                Tls.CERT,
                Tls.KEY,
                Tls.VERIFY,
                CONNECT_TIMEOUT,
                Cluster.MAX_CONNECTIONS,
                ReadCosts.MAX_CHECKS_PER_SECOND);
    }
}
