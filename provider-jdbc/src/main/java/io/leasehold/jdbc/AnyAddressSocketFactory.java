package io.leasehold.jdbc;

import io.leasehold.Durations;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.spi.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.SocketFactory;

/** Lets the drivers of PostgreSQL and MariaDB reach any address of a host name; they try only the first one. Public because a driver creates it by name. */
@Internal
public final class AnyAddressSocketFactory extends SocketFactory {

    private static final Duration LONGEST_SEARCH = Duration.ofSeconds(5);
    private static final Pattern HOSTS = Pattern.compile("jdbc:(?:postgresql|mariadb):(?:\\w+:)?//([^/?]*)");

    /** For the driver. */
    public AnyAddressSocketFactory() {}

    /** Whether the URL needs this factory, and its driver can load it. A driver of an application server may not see our classes. */
    static boolean suits(String url) {
        Matcher hosts = HOSTS.matcher(url);
        try {
            return hosts.lookingAt()
                    && Stream.of(hosts.group(1).split(",", -1))
                            .map(host -> host.replaceFirst(":\\d+$", ""))
                            .filter(host -> host.matches("[\\w.-]+"))
                            .anyMatch(Addresses::hasSeveral)
                    && Class.forName(
                                            AnyAddressSocketFactory.class.getName(),
                                            false,
                                            DriverManager.getDriver(url)
                                                    .getClass()
                                                    .getClassLoader())
                                    .getConstructor()
                            != null;
        } catch (SQLException | ReflectiveOperationException e) {
            return false;
        }
    }

    @Override
    public Socket createSocket() {
        return new Socket() {
            @Override
            public void connect(SocketAddress address, int millis) throws IOException {
                Duration search =
                        millis == 0 ? LONGEST_SEARCH : Durations.min(LONGEST_SEARCH, Duration.ofMillis(millis));
                super.connect(
                        address instanceof InetSocketAddress named && !named.isUnresolved()
                                ? Addresses.reachable(named, search)
                                : address,
                        millis);
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return createSocket(
                Addresses.reachable(new InetSocketAddress(InetAddress.getByName(host), port), LONGEST_SEARCH)
                        .getAddress(),
                port);
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) throws IOException {
        return createSocket(
                Addresses.reachable(new InetSocketAddress(InetAddress.getByName(host), port), LONGEST_SEARCH)
                        .getAddress(),
                port,
                localHost,
                localPort);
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
