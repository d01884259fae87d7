package io.leasehold.etcd;

import io.etcd.jetcd.Client;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens leases over a jetcd client that the application has already, for {@code LeaseClient.builder().provider(…)}.
 *
 * <p>The client is used as it was built and never closed. jetcd gives its calls no deadline: one that the provider has given up
 * stays with the client until it is answered or its connection ends. Build it with {@code waitForReady(false)}, or what was given up
 * while no server could be reached is sent when one can; no lease is harmed by that, but the requests pile up. After a long outage
 * gRPC may take two minutes to connect again; a provider opened from a URI takes seconds. Build it with
 * {@code header("hasleader", "true")} too, or a member that is cut from its peers keeps its share of the requests until they time out.
 */
public final class EtcdLeases implements ProviderBuilder {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdProviderFactory.class);
    private static final Duration OPENING = Duration.ofSeconds(15);

    private final Client client;
    private String namespace = "leasehold";

    private EtcdLeases(Client client) {
        this.client = client;
    }

    /**
     * Starts with the default namespace, {@code leasehold}.
     *
     * @param client stays the caller's; open for as long as the provider is
     */
    public static EtcdLeases using(Client client) {
        return new EtcdLeases(client);
    }

    /**
     * Sets the beginning of the keys in etcd, as the setting {@code namespace} of a URI does. A namespace of the client itself comes
     * before it.
     *
     * @param namespace letters, digits, {@code .}, {@code _}, {@code -}, in parts separated by {@code /}
     */
    public EtcdLeases namespace(String namespace) {
        this.namespace = namespace;
        return this;
    }

    /**
     * Opens the provider.
     *
     * @return to be closed by the caller, which leaves the client open
     * @throws LeaseUnavailableException if etcd commits nothing within 15 seconds
     * @throws IllegalArgumentException if the namespace is malformed
     */
    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new EtcdProviderFactory().open(this::connect, context));
    }

    private RecordStore connect(ProviderContext context) {
        Namespace records = new Namespace(namespace);
        EtcdConnection connection = EtcdConnection.of(client, context.clock());
        EtcdServer server = new EtcdServer(connection, records, OPENING);
        return store(connection, records, context, server.inspect(List.of(), Optional.empty()));
    }

    static RecordStore connect(EtcdProviderFactory.Settings settings, ProviderContext context) {
        Namespace records = settings.namespace();
        EtcdConnection connection = EtcdConnection.to(settings, context.clock());
        try {
            EtcdServer server = new EtcdServer(connection, records, settings.connectTimeout());
            return store(connection, records, context, server.inspect(settings.targets(), settings.tls()));
        } catch (RuntimeException | Error e) {
            connection.close();
            throw e;
        }
    }

    private static RecordStore store(
            EtcdConnection connection, Namespace records, ProviderContext context, EtcdServer.Findings found) {
        found.faults().warnings().forEach(LOG::warn);
        found.faults().harmless().ifPresent(LOG::debug);
        found.missing().forEach(context::withdrawn);
        return new EtcdRecordStore(connection, records, found, context);
    }
}
