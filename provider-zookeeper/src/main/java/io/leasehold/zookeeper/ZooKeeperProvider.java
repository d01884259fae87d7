package io.leasehold.zookeeper;

import io.leasehold.ProviderContext;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;

/**
 * The former name of the entry point.
 *
 * @deprecated use {@link ZooKeeperLeases}
 */
@Deprecated
public final class ZooKeeperProvider {

    private final ZooKeeperLeases leases;

    private ZooKeeperProvider(ZooKeeperLeases leases) {
        this.leases = leases;
    }

    /** As {@link ZooKeeperLeases#using(CuratorFramework)}. */
    public static ZooKeeperProvider over(CuratorFramework curator) {
        return new ZooKeeperProvider(ZooKeeperLeases.using(curator));
    }

    /** As {@link ZooKeeperLeases#using(ZooKeeper)}. */
    public static ZooKeeperProvider over(ZooKeeper zooKeeper) {
        return new ZooKeeperProvider(ZooKeeperLeases.using(zooKeeper));
    }

    /** As {@link ZooKeeperLeases#namespace(String)}. */
    public ZooKeeperProvider namespace(String namespace) {
        leases.namespace(namespace);
        return this;
    }

    /** As {@link ZooKeeperLeases#acl(List)}. */
    public ZooKeeperProvider acl(List<ACL> acl) {
        leases.acl(acl);
        return this;
    }

    /** As {@link ZooKeeperLeases#connectTimeout(Duration)}. */
    public ZooKeeperProvider connectTimeout(Duration connectTimeout) {
        leases.connectTimeout(connectTimeout);
        return this;
    }

    /** As {@link ZooKeeperLeases#open(ProviderContext)}. */
    public WriteLeaseProvider open(ProviderContext context) {
        return leases.open(context);
    }
}
