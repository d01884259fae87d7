package io.leasehold.raft.member;

import io.leasehold.ProviderContext;
import io.leasehold.raft.Access;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.RaftProviderFactory;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.FaultProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Three members whose disks can lose power. Clients reach the member that leads at the beginning through a proxy. */
final class RaftClusterFaultsFixture extends RaftClusterFixture {

    private final Cluster cluster;
    private final FaultyDisk disk;
    private final RaftMember leader;
    private final FaultProxy proxy;
    private final Random random = new Random(1);

    RaftClusterFaultsFixture(Cluster cluster, FaultyDisk disk) {
        super(cluster, disk::place);
        this.cluster = cluster;
        this.disk = disk;
        this.leader = cluster.awaitLeader().member();
        this.proxy = FaultProxy.to(new InetSocketAddress(leader.host(), leader.port()));
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        RaftGroup.Channels direct = Access.channels(Optional.empty(), () -> "");
        String proxied = "127.0.0.1:" + proxy.address().getPort();
        List<String> addresses =
                cluster.nodes().stream().map(node -> node.member().address()).toList();
        RaftGroup group = new RaftGroup(
                address -> direct.open(address.equals(leader.address()) ? proxied : address),
                addresses,
                context.clock(),
                Duration.ofSeconds(1));
        group.awaitLeader(Cluster.PATIENCE);
        return RaftProviderFactory.over(group, Duration.ofSeconds(2), context, () -> {});
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    /** All at once. */
    @Override
    public void losePower() {
        cluster.nodes().forEach(node -> node.process().kill());
        try {
            for (Cluster.Node node : cluster.nodes()) {
                disk.losePower(node.member(), random);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Cluster.start(cluster.nodes());
        cluster.awaitAll();
    }

    @Override
    public void close() {
        proxy.close();
        super.close();
    }
}
