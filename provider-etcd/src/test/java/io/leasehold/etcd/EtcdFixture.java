package io.leasehold.etcd;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.etcd.EtcdProviderFactory.Settings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcessFixture;
import java.util.List;
import java.util.Optional;

/** One etcd for all tests of a class, behind a proxy of each test's own. */
final class EtcdFixture implements ServerProcessFixture {

    private final EtcdNode node;
    private final FaultProxy proxy;
    private final KitTime time = KitTime.virtual();

    EtcdFixture(EtcdNode node) {
        this.node = node;
        this.proxy = FaultProxy.to(node.address());
    }

    @Override
    public String name() {
        return EtcdNode.version() + ", one member";
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return new EtcdProviderFactory().create(ProviderSettings.parse(EtcdNode.uri(proxy.address())), context);
    }

    @Override
    public Optional<RecordStore> store(ProviderContext context) {
        return store(EtcdNode.uri(proxy.address()), context);
    }

    static Optional<RecordStore> store(String uri, ProviderContext context) {
        Settings settings = new Settings(ProviderSettings.parse(uri));
        EtcdConnection connection = EtcdConnection.to(settings, context.clock());
        EtcdServer server = new EtcdServer(connection, settings.namespace(), settings.connectTimeout());
        return Optional.of(new EtcdRecordStore(
                connection, settings.namespace(), server.inspect(settings.targets(), settings.tls()), context));
    }

    /** Expiry is observed on each client's clock; nothing in etcd that leases rest on has one. */
    @Override
    public KitTime time() {
        return time;
    }

    @Override
    public Optional<String> uri() {
        return Optional.of(EtcdNode.uri(proxy.address()));
    }

    @Override
    public List<String> sharedThreads() {
        return EtcdData.SHARED_THREADS;
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    @Override
    public ServerProcess process() {
        return node.process();
    }

    @Override
    public void copyData() {
        node.process().pause();
        node.process().copyData();
        node.process().resume();
    }

    @Override
    public void putBackOlderData() {
        node.process().putBackData();
    }

    @Override
    public void damageRecord(String key, Damage how) {
        EtcdData.damage(node.address(), key, how);
    }

    @Override
    public void exhaustGeneration(String key) {
        EtcdData.exhaustGeneration(node.address(), key);
    }

    @Override
    public int leftBehind() {
        return EtcdData.watchers(node.address());
    }

    @Override
    public void close() {
        proxy.close();
    }
}
