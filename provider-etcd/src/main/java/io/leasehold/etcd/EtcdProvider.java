package io.leasehold.etcd;

import io.etcd.jetcd.Client;
import io.leasehold.ProviderContext;
import io.leasehold.spi.WriteLeaseProvider;

/**
 * The former name of the entry point.
 *
 * @deprecated use {@link EtcdLeases}
 */
@Deprecated
public final class EtcdProvider {

    private final EtcdLeases leases;

    private EtcdProvider(EtcdLeases leases) {
        this.leases = leases;
    }

    /** As {@link EtcdLeases#using(Client)}. */
    public static EtcdProvider over(Client client) {
        return new EtcdProvider(EtcdLeases.using(client));
    }

    /** As {@link EtcdLeases#namespace(String)}. */
    public EtcdProvider namespace(String namespace) {
        leases.namespace(namespace);
        return this;
    }

    /** As {@link EtcdLeases#open()}. */
    public WriteLeaseProvider open() {
        return leases.open();
    }

    /** As {@link EtcdLeases#open(ProviderContext)}. */
    public WriteLeaseProvider open(ProviderContext context) {
        return leases.open(context);
    }
}
