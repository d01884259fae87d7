package io.leasehold.redis;

import io.lettuce.core.resource.Transports;
import io.netty.channel.socket.SocketChannel;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.dns.DnsAddressResolverGroup;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Makes the resolver for the host names of a provider's own client. The driver's shared one never closes the sockets through which it asks. */
final class HostNames {

    private HostNames() {}

    /** To be closed by the caller. Empty without netty-resolver-dns, which Lettuce 6.6 does not bring: then the driver asks the JDK. */
    static Optional<AddressResolverGroup<InetSocketAddress>> newResolver() {
        try {
            Class<?> unused = Class.forName(
                    "io.netty.resolver.dns.DnsAddressResolverGroup", false, HostNames.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            return Optional.empty();
        }
        return Optional.of(OfNetty.newResolver());
    }

    /** A class of its own, because the JVM may load the classes that it names before it runs any of its methods. */
    private static final class OfNetty {
        static AddressResolverGroup<InetSocketAddress> newResolver() {
            return new DnsAddressResolverGroup(new DnsNameResolverBuilder()
                    .datagramChannelType(Transports.datagramChannelClass())
                    .socketChannelType(Transports.socketChannelClass().asSubclass(SocketChannel.class)));
        }
    }
}
