package io.leasehold.etcd;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ServerProcess;
import java.util.List;
import java.util.Optional;

/** One cluster for all tests of a class. */
final class EtcdClusterFixture implements LeaseProviderFixture {

    private final EtcdCluster cluster;
    private final KitTime time = KitTime.virtual();
    private String uri;
    private Optional<FaultProxy> proxy = Optional.empty();

    EtcdClusterFixture(EtcdCluster cluster) {
        this.cluster = cluster;
        this.uri = cluster.uri();
    }

    @Override
    public String name() {
        return EtcdNode.version() + ", three members";
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return new EtcdProviderFactory().create(ProviderSettings.parse(uri), context);
    }

    @Override
    public Optional<RecordStore> store(ProviderContext context) {
        return EtcdFixture.store(uri, context);
    }

    @Override
    public KitTime time() {
        return time;
    }

    @Override
    public Optional<String> uri() {
        return Optional.of(uri);
    }

    @Override
    public List<String> sharedThreads() {
        return EtcdData.SHARED_THREADS;
    }

    /** From now on, clients reach one member, and through the proxy. */
    @Override
    public FaultProxy proxy() {
        FaultProxy opened = proxy.orElseGet(() -> FaultProxy.to(cluster.leader().address()));
        proxy = Optional.of(opened);
        uri = EtcdNode.uri(opened.address());
        return opened;
    }

    @Override
    public void pauseBackend() {
        cluster.each(ServerProcess::pause);
    }

    @Override
    public void resumeBackend() {
        cluster.each(ServerProcess::resume);
        cluster.awaitLeader();
    }

    @Override
    public void restartBackend() {
        cluster.each(ServerProcess::stop);
        cluster.each(ServerProcess::start);
        cluster.awaitLeader();
    }

    @Override
    public void killBackend() {
        cluster.each(ServerProcess::kill);
        cluster.each(ServerProcess::start);
        cluster.awaitLeader();
    }

    /** The leader is killed, another member takes over, and the old one follows it. */
    @Override
    public void failOver() {
        EtcdNode leader = cluster.leader();
        leader.process().kill();
        cluster.awaitLeader();
        leader.process().start();
    }

    @Override
    public void isolateMember(int member) {
        cluster.isolate(cluster.members().get(member));
    }

    @Override
    public void rejoinMember(int member) {
        cluster.rejoin(cluster.members().get(member));
    }

    @Override
    public void copyData() {
        cluster.each(ServerProcess::pause);
        cluster.each(ServerProcess::copyData);
        cluster.each(ServerProcess::resume);
    }

    @Override
    public void putBackOlderData() {
        cluster.each(ServerProcess::kill);
        cluster.each(ServerProcess::putBackData);
        cluster.awaitLeader();
    }

    @Override
    public void damageRecord(String key, Damage how) {
        EtcdData.damage(cluster.members().get(0).address(), key, how);
    }

    @Override
    public void exhaustGeneration(String key) {
        EtcdData.exhaustGeneration(cluster.members().get(0).address(), key);
    }

    @Override
    public int leftBehind() {
        return cluster.members().stream()
                .mapToInt(member -> EtcdData.watchers(member.address()))
                .sum();
    }

    @Override
    public void close() {
        proxy.ifPresent(FaultProxy::close); // the cluster serves the next test
    }
}
