package io.leasehold.kubernetes;

import io.leasehold.kubernetes.TestCluster.Namespace;
import io.leasehold.recordstore.json.Json;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcessFixture;
import io.leasehold.tck.StoreFixture;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;

/** A namespace and a proxy for one test. Clients have the rights of {@code deploy/role.yaml}. */
final class KubernetesFixture extends StoreFixture implements ServerProcessFixture {

    private final TestCluster cluster;
    private final String name;
    private final Namespace namespace;
    private final FaultProxy proxy;

    KubernetesFixture(TestCluster cluster, String name) {
        this(cluster, name, cluster.newNamespace(), FaultProxy.to(cluster.address()));
    }

    private KubernetesFixture(TestCluster cluster, String name, Namespace namespace, FaultProxy proxy) {
        super(new KubernetesProviderFactory(TestCluster.NO_POD), namespace.uriThrough(proxy.address()));
        this.cluster = cluster;
        this.name = name;
        this.namespace = namespace;
        this.proxy = proxy;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    @Override
    public OptionalInt maxConnections() {
        return OptionalInt.of(Cluster.MAX_CONNECTIONS.defaultValue());
    }

    @Override
    public int leftBehind() {
        return proxy.openConnections();
    }

    @Override
    public ServerProcess process() {
        return cluster.process();
    }

    @Override
    public void copyData() {
        process().pause();
        process().copyData();
        process().resume();
    }

    @Override
    public void putBackOlderData() {
        process().putBackData();
    }

    @Override
    public void damageRecord(String key, Damage how) {
        rewrite(key, json -> switch (how) {
            case FLIPPED_BYTE -> (char) (json.charAt(0) ^ 1) + json.substring(1);
            case TRUNCATED -> json.substring(0, json.length() / 2);
            case FOREIGN -> "{\"somebody\": \"else's\"}";
            case NEWER_SCHEMA -> json.replace("\"schema\":1", "\"schema\":99");
        });
    }

    @Override
    public void exhaustGeneration(String key) {
        rewrite(key, json -> json.replaceFirst("(?<=\"generation\":\")\\d+", Long.toString(Long.MAX_VALUE)));
    }

    private void rewrite(String key, UnaryOperator<String> change) {
        String record = namespace
                .lease(key)
                .path("metadata", "annotations")
                .path(LeaseObject.RECORD)
                .asText();
        Json patch = Json.object();
        patch.putObject("metadata").putObject("annotations").put(LeaseObject.RECORD, change.apply(record));
        namespace.patch(key, patch);
    }

    @Override
    public void close() {
        proxy.close();
    }
}
