package io.leasehold.etcd;

import io.leasehold.Capability;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ContainerThreads;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.spi.WriteLeaseProvider;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.InternalThreadLocalMap;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Leases in etcd: {@code etcd://[user:password@]host:2379,host2:2379?namespace=prod}. Give the address of every member: the
 * client uses one of them, and moves to another one if that fails or has no leader.
 *
 * <p>A lease outlives everything but its ttl: the client, the connection, any member.
 *
 * <p>At the opening etcd has to commit one Txn; the versions and the number of the members are asked for, and capabilities that
 * they do not give are withdrawn.
 *
 * @hidden
 */
@Internal
public final class EtcdProviderFactory extends RecordStoreFactory {

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.PUSH_WATCH,
                    Capability.FORGETS_KEYS)
            .maxConcurrentRequests(512)
            .repeatAfter(
                    LeaseOutcomeUnknownException.class::isInstance) // the connection repeats all else, at other members
            .build();

    /** For {@link java.util.ServiceLoader}. */
    public EtcdProviderFactory() {
        super("etcd", FEATURES);
    }

    @Override
    public String description() {
        return "Any number of hosts, over an etcd cluster (3.4 or later).";
    }

    @Override
    public List<Setting<?>> settings() {
        return Settings.ALL;
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        return EtcdLeases.connect(new Settings(settings), context);
    }

    @Override
    protected WriteLeaseProvider around(Supplier<WriteLeaseProvider> opening) {
        return ContainerThreads.clean(
                opening, () -> InternalThreadLocalMap.getIfSet() != null, FastThreadLocal::removeAll);
    }

    /** What a URI says about the servers, the credentials and TLS, checked before any traffic. */
    record Settings(ProviderSettings given) {

        private static final String DEFAULT_PORT = "2379";

        private static final Setting<String> NAMESPACE = Setting.text(
                "namespace",
                "leasehold",
                "The beginning of the keys in etcd, NAMESPACE/rec/KEY; clients of different namespaces share no lease.");
        private static final Setting<Duration> CONNECT_TIMEOUT =
                RecordStoreFactory.connectTimeout(Duration.ofSeconds(15));

        static final List<Setting<?>> ALL =
                List.of(NAMESPACE, CONNECT_TIMEOUT, Tls.MODE, Tls.CA, Tls.CERT, Tls.KEY, Tls.VERIFY);

        Settings {
            given.requireOnly(ALL);
            if (given.hosts().isEmpty() || !given.path().isEmpty()) {
                throw new IllegalArgumentException(
                        "'" + given + "' names no server of etcd; it needs the form etcd://host:2379,host2:2379");
            }
        }

        Namespace namespace() {
            return new Namespace(given.get(NAMESPACE));
        }

        Duration connectTimeout() {
            return given.get(CONNECT_TIMEOUT);
        }

        /** Each member, in jetcd's form. */
        List<String> targets() {
            return given.hosts().stream().map(host -> target(withPort(host))).toList();
        }

        /** The address is the path of a URI, where the brackets of IPv6 are not allowed. */
        static String target(String address) {
            return "ip:///" + address.replace("[", "%5B").replace("]", "%5D");
        }

        private static String withPort(String host) {
            return host.matches(".*:[0-9]+") ? host : host + ":" + DEFAULT_PORT;
        }

        GrpcClient.Options client() {
            return new GrpcClient.Options(
                    tls().map(Settings::http2), given.userInfo().map(Settings::login), List.of());
        }

        Optional<SSLContext> tls() {
            return Tls.of(given).map(Tls::context);
        }

        private static GrpcClient.Login login(String userInfo) {
            int colon = userInfo.indexOf(':');
            if (colon < 1 || colon == userInfo.length() - 1) {
                throw new IllegalArgumentException("the credentials of an etcd URI need the form user:password");
            }
            return new GrpcClient.Login(userInfo.substring(0, colon), userInfo.substring(colon + 1));
        }

        /** For gRPC, which speaks nothing else. */
        private static SslContext http2(SSLContext context) {
            ApplicationProtocolConfig protocol = new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    ApplicationProtocolNames.HTTP_2);
            return new JdkSslContext(
                    context,
                    true,
                    Http2SecurityUtil.CIPHERS,
                    SupportedCipherSuiteFilter.INSTANCE,
                    protocol,
                    ClientAuth.NONE,
                    null,
                    false);
        }
    }
}
