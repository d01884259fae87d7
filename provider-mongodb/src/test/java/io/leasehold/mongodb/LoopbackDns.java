package io.leasehold.mongodb;

import com.mongodb.spi.dns.DnsClient;
import com.mongodb.spi.dns.DnsClientProvider;
import com.mongodb.spi.dns.InetAddressResolver;
import com.mongodb.spi.dns.InetAddressResolverProvider;
import java.net.InetAddress;
import java.util.List;

/** The DNS of all clients in these tests. {@code PORT.cluster.test} has an SRV record for that port of this host, and no query leaves the JVM. */
public final class LoopbackDns implements DnsClientProvider {

    @Override
    public DnsClient create() {
        return (name, type) -> type.equals("TXT")
                ? List.of("authSource=admin")
                : List.of("0 0 " + name.replaceAll("\\D", "") + " member.cluster.test.");
    }

    public static final class Addresses implements InetAddressResolverProvider {
        @Override
        public InetAddressResolver create() {
            return host -> List.of(InetAddress.getByAddress(host, new byte[] {127, 0, 0, 1}));
        }
    }
}
