package io.leasehold.zookeeper;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcessFixture;
import java.time.Duration;
import java.util.Optional;
import org.apache.zookeeper.Version;

/** Keys of its own on one server that all tests share, behind a proxy. Expiry is observed on each client's clock. */
final class ZooKeeperFixture implements ServerProcessFixture {

    private final TestServer server;
    private final KitTime time;
    private final FaultProxy proxy;

    ZooKeeperFixture(TestServer server, KitTime time) {
        this.server = server;
        this.time = time;
        this.proxy = FaultProxy.to(server.address(), Wire.FRAMING);
    }

    @Override
    public String name() {
        return "ZooKeeper " + Version.getVersion() + ", one server";
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return new ZooKeeperProviderFactory().create(ProviderSettings.parse(uriOf(proxy)), context);
    }

    @Override
    public Optional<RecordStore> store(ProviderContext context) {
        return Optional.of(Opened.store(uriOf(proxy)));
    }

    static String uriOf(FaultProxy proxy) {
        return "zookeeper://127.0.0.1:" + proxy.address().getPort() + "/kit?namespace=tck";
    }

    @Override
    public KitTime time() {
        return time;
    }

    /** Requests wait in real time for a share of it, so tests that stop the server last as long as it is. */
    @Override
    public Duration ttl() {
        return Duration.ofSeconds(1);
    }

    @Override
    public Optional<String> uri() {
        return Optional.of(uriOf(proxy));
    }

    @Override
    public ServerProcess process() {
        return server.process();
    }

    @Override
    public void copyData() {
        server.process().pause();
        server.process().copyData();
        server.process().resume();
    }

    @Override
    public void putBackOlderData() {
        server.process().putBackData();
    }

    @Override
    public void damageRecord(String key, Damage how) {
        StoredRecord.of(server, key).damage(how);
    }

    @Override
    public void exhaustGeneration(String key) {
        StoredRecord.of(server, key).exhaustGeneration();
    }

    /** Sessions and watches. */
    @Override
    public int leftBehind() {
        return server.counter("zk_global_sessions") + server.counter("zk_watch_count");
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    @Override
    public void close() {
        proxy.close();
    }
}
