package io.leasehold.mongodb;

import com.mongodb.MongoClientSettings;
import com.mongodb.spi.dns.InetAddressResolver;
import com.mongodb.spi.dns.InetAddressResolverProvider;
import io.leasehold.LeaseClock;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps slow reverse DNS from delaying each TLS connection to an IP address, whose name the driver looks up for SNI. The lookup cannot be left out,
 * because the server's certificate may have only that name. So it runs in the background, and a connection that cannot wait for it uses the former
 * answer, or else the address itself. Thread-safe.
 */
final class TlsServerNames implements InetAddressResolver {

    private static final Duration MAX_WAIT = Duration.ofMillis(250);

    private final Map<InetAddress, Lookup> lookups = new ConcurrentHashMap<>();

    private record Lookup(CompletableFuture<InetAddress> answer, Deadline deadline, InetAddress meanwhile) {}

    private TlsServerNames() {}

    /** Leaves a resolver in place that the application has registered with the driver. */
    static void applyTo(MongoClientSettings.Builder client) {
        if (client.build().getSslSettings().isEnabled()
                && ServiceLoader.load(InetAddressResolverProvider.class)
                        .findFirst()
                        .isEmpty()) {
            client.inetAddressResolver(new TlsServerNames());
        }
    }

    @Override
    public List<InetAddress> lookupByName(String host) throws UnknownHostException {
        InetAddress[] all = InetAddress.getAllByName(host);
        // toString is the one way to see a missing name without a lookup; a copy would lose the scope after a '%'
        boolean needsName = all[0].toString().startsWith("/") && !host.contains("%");
        return needsName ? List.of(named(all[0])) : List.of(all);
    }

    private InetAddress named(InetAddress address) throws UnknownHostException {
        InetAddress literal = InetAddress.getByAddress(address.getHostAddress(), address.getAddress());
        Lookup lookup = lookups.compute(address, (same, last) -> {
            if (last == null) {
                return start(address, literal);
            }
            return last.answer().isDone() ? start(address, last.answer().join()) : last;
        });
        try {
            return lookup.deadline().await(lookup.answer());
        } catch (CompletionException late) {
            return lookup.meanwhile();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return lookup.meanwhile();
        }
    }

    private static Lookup start(InetAddress address, InetAddress meanwhile) {
        CompletableFuture<InetAddress> answer = CompletableFuture.supplyAsync(
                () -> {
                    String unused = address.getHostName(); // the address keeps its name
                    return address;
                },
                lookup -> DaemonThreads.start("leasehold-mongodb-dns", lookup));
        return new Lookup(
                answer.exceptionally(failure -> meanwhile), new Deadline(MAX_WAIT, LeaseClock.system()), meanwhile);
    }
}
