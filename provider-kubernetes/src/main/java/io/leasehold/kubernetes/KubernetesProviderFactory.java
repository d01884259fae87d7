package io.leasehold.kubernetes;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.ProviderTraits;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.Tls;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Leases in the Lease objects of a Kubernetes cluster. In a pod, the URI is {@code kubernetes:}. Elsewhere it names server and credentials:
 * {@code kubernetes://host:6443/namespace?tls-ca=FILE&token-file=FILE}.
 */
public final class KubernetesProviderFactory extends RecordStoreFactory {

    private static final Setting<Duration> CONNECT_TIMEOUT =
            Setting.duration("connect-timeout", Duration.ofSeconds(15), "How long opening may take.");

    private static final WaitBound UNTIL_NEXT_POLL = new WaitBound(Duration.ofSeconds(1), 0.6);

    private final Function<ProviderSettings, ApiServer> servers;

    /** For {@link java.util.ServiceLoader}. */
    public KubernetesProviderFactory() {
        this(Pod.THIS);
    }

    KubernetesProviderFactory(Pod pod) {
        this(settings -> {
            Cluster cluster = Cluster.of(settings, pod);
            return new ApiServer(cluster, cluster.token(), Connections.own(cluster.clientBuilder()));
        });
    }

    KubernetesProviderFactory(Function<ProviderSettings, ApiServer> servers) {
        super("kubernetes", Capability.SURVIVES_RESTART, Capability.PUSH_WATCH, Capability.FORGETS_KEYS);
        this.servers = servers;
    }

    @Override
    public RecordStore connect(ProviderSettings settings) throws InterruptedException {
        KubernetesRecordStore store = new KubernetesRecordStore(servers.apply(settings));
        try {
            store.open(new Deadline(settings.get(CONNECT_TIMEOUT), LeaseClock.system()));
            return store;
        } catch (InterruptedException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    @Override
    protected void configure(
            RecordStoreProvider.Builder builder,
            ProviderTraits declared,
            RecordStore store,
            ProviderSettings settings) {
        boolean polls = ((KubernetesRecordStore) store).rights().prevent(Capability.PUSH_WATCH);
        builder.traits(
                        polls
                                ? declared.withWaiting(
                                        UNTIL_NEXT_POLL, UNTIL_NEXT_POLL, declared.requestsPerTtlWaiting())
                                : declared)
                .maxChecksPerSecond(settings.get(ReadCosts.MAX_CHECKS_PER_SECOND));
    }

    @Override
    protected void opened(RecordStoreProvider provider, RecordStore store) {
        ((KubernetesRecordStore) store).rights().reportTo(provider);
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
                ReadCosts.MAX_CHECKS_PER_SECOND);
    }
}
