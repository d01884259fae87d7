package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcessFixture;
import io.leasehold.tck.StoreFixture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;

/** A server that the tests of a class share, behind a proxy of each test's own. */
final class S3Fixture extends StoreFixture implements ServerProcessFixture {

    private final S3Server server;
    private final FaultProxy proxy;

    static S3Fixture of(S3Server server) {
        return new S3Fixture(
                server, FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port())));
    }

    private S3Fixture(S3Server server, FaultProxy proxy) {
        // the TCK chooses its rules by the capabilities at opening, so the client has to test deletions then
        super(new S3ProviderFactory(), S3Server.uri(proxy.address().getPort()) + "&forget-keys=on");
        this.server = server;
        this.proxy = proxy;
    }

    @Override
    public String name() {
        return server.process().logTail().replaceAll("(?s).*Version: (\\S+).*", "MinIO $1");
    }

    @Override
    public OptionalInt maxConnections() {
        return OptionalInt.of(64);
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    @Override
    public AutoCloseable blockKey(String key) {
        proxy.silenceAt(request -> new String(request, UTF_8).contains("blocked"));
        return proxy::heal;
    }

    @Override
    public int leftBehind() {
        return proxy.openConnections();
    }

    @Override
    public ServerProcess process() {
        return server.process();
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
        server.rewrite(new ObjectNames("leases/", false).of(key), change);
    }

    @Override
    public void close() {
        proxy.close();
    }
}
