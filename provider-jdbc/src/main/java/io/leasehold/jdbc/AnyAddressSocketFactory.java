package io.leasehold.jdbc;

import io.leasehold.internal.Internal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Lets the drivers of PostgreSQL and MariaDB reach any address of a host name; they try only the first one. A socket connects to the address that worked
 * last. If that fails, the next socket tries the next address. Public because a driver creates it by name.
 *
 * @hidden
 */
@Internal
public final class AnyAddressSocketFactory extends SocketFactory {

    /** How long one of several addresses may stay silent. That covers one lost packet, and leaves a call the time for the next address. */
    private static final int MILLIS_PER_ADDRESS = 1_500;

    /** For a slow network, that time doubles when all addresses have failed, but only so often. */
    private static final int MAX_DOUBLINGS = 4;

    private static final Pattern HOSTS = Pattern.compile("jdbc:(?:postgresql|mariadb):(?:\\w+:)?//([^/?]*)");

    /** By name and port. It is static because a driver creates a factory for each connection. */
    private static final Map<String, Choice> CHOICES = new ConcurrentHashMap<>();

    private static final AtomicLong FAILED_CONNECTS = new AtomicLong();

    private record Choice(InetAddress address, int failuresInARow) {}

    /** For the driver. */
    public AnyAddressSocketFactory() {}

    /** Counts the addresses of the URL's hosts beyond the first one of each. Blocks while it asks the DNS. */
    static int furtherAddresses(String url) {
        Matcher hosts = HOSTS.matcher(url);
        if (!hosts.lookingAt()) {
            return 0;
        }
        return Stream.of(hosts.group(1).split(",", -1))
                .map(host -> host.replaceFirst(":\\d+$", ""))
                .filter(host -> host.matches("[\\w.-]+"))
                .mapToInt(host -> Math.max(0, addressesOf(host).size() - 1))
                .sum();
    }

    private static List<InetAddress> addressesOf(String host) {
        try {
            return host.equals("localhost") ? List.of() : List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of(); // the driver reports it
        }
    }

    /** Whether the URL's driver can load this factory. A driver of an application server may not see our classes. */
    static boolean suits(String url) {
        try {
            ClassLoader ofDriver = DriverManager.getDriver(url).getClass().getClassLoader();
            return Class.forName(AnyAddressSocketFactory.class.getName(), false, ofDriver)
                    .equals(AnyAddressSocketFactory.class);
        } catch (SQLException | ClassNotFoundException e) {
            return false;
        }
    }

    /** Grows whenever a socket has failed at one of several addresses. A driver's error may not show that. */
    static long failedConnects() {
        return FAILED_CONNECTS.get();
    }

    @Override
    public Socket createSocket() {
        return new AnyAddressSocket();
    }

    private static final class AnyAddressSocket extends Socket {
        @Override
        public void connect(SocketAddress address, int millis) throws IOException {
            if (address instanceof InetSocketAddress named && !named.isUnresolved()) {
                List<InetAddress> all = addressesOf(named.getHostString());
                if (all.size() > 1) {
                    connectToOneOf(all, named, millis == 0 ? Integer.MAX_VALUE : millis);
                    return;
                }
            }
            super.connect(address, millis);
        }

        private void connectToOneOf(List<InetAddress> all, InetSocketAddress named, int maxMillis) throws IOException {
            String server = named.getHostString() + ":" + named.getPort();
            Choice choice = CHOICES.compute(
                    server,
                    (any, last) -> last != null && all.contains(last.address()) ? last : new Choice(all.get(0), 0));
            int millis = MILLIS_PER_ADDRESS << Math.min(choice.failuresInARow() / all.size(), MAX_DOUBLINGS);
            try {
                super.connect(new InetSocketAddress(choice.address(), named.getPort()), Math.min(millis, maxMillis));
                CHOICES.put(server, new Choice(choice.address(), 0));
            } catch (IOException e) {
                CHOICES.replace(server, choice, new Choice(after(choice.address(), all), choice.failuresInARow() + 1));
                FAILED_CONNECTS.incrementAndGet();
                throw e;
            }
        }

        /** In an order of our own, because the DNS may rotate its answer. */
        private static InetAddress after(InetAddress failed, List<InetAddress> all) {
            List<InetAddress> sorted = all.stream()
                    .sorted(Comparator.comparing(InetAddress::getHostAddress))
                    .toList();
            return sorted.get((sorted.lastIndexOf(failed) + 1) % sorted.size());
        }
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return createSocket(host, port, null, 0);
    }

    @Override
    public Socket createSocket(String host, int port, @Nullable InetAddress localHost, int localPort)
            throws IOException {
        for (int left = addressesOf(host).size() - 1; ; left--) {
            Socket socket = createSocket();
            try {
                socket.bind(new InetSocketAddress(localHost, localPort));
                socket.connect(new InetSocketAddress(host, port));
                return socket;
            } catch (IOException e) {
                socket.close();
                if (left <= 0) {
                    throw e;
                }
            }
        }
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return new Socket(host, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) throws IOException {
        return new Socket(host, port, localHost, localPort);
    }
}
