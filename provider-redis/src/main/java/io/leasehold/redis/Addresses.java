package io.leasehold.redis;

import io.leasehold.LeaseClock;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Chooses among the addresses of a host name, for a driver that would only ever try the first one. It opens connections only to test an address, which Redis
 * does not count against the client's host.
 */
final class Addresses {

    /** The next address is tried when the ones before it have not answered for so long, as in RFC 8305. */
    private static final Duration STAGGER = Duration.ofMillis(250);

    private Addresses() {}

    private static List<InetAddress> all(String host) {
        try {
            return host.equals("localhost") ? List.of() : List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of(); // the driver reports it
        }
    }

    /**
     * Finds the first address of a name that takes a connection, and closes that connection again. Blocks. Connects to nothing if the name has only one.
     *
     * @return the given address if there is no choice, if none answers in time, or if the thread is interrupted
     */
    static InetSocketAddress reachable(InetSocketAddress named, Duration timeout) {
        List<InetAddress> all = new ArrayList<>(all(named.getHostString()));
        if (all.size() > 1 && !named.isUnresolved()) { // the driver's own resolver may know a newer address
            all.remove(named.getAddress());
            all.add(0, named.getAddress());
        }
        return all.size() < 2
                ? named
                : firstReachable(all, named.getPort(), new Deadline(timeout, LeaseClock.system()))
                        .orElse(named);
    }

    private static Optional<InetSocketAddress> firstReachable(List<InetAddress> all, int port, Deadline deadline) {
        BlockingQueue<Optional<InetSocketAddress>> results = new LinkedBlockingQueue<>();
        List<Thread> attempts = new ArrayList<>();
        try {
            for (int begun = 0, failed = 0; failed < all.size() && !deadline.isOver(); ) {
                if (begun < all.size()) {
                    InetSocketAddress next = new InetSocketAddress(all.get(begun++), port);
                    attempts.add(DaemonThreads.start(
                            "leasehold-connect",
                            () -> results.add(Optional.of(next).filter(Addresses::connects))));
                }
                Optional<InetSocketAddress> result =
                        results.poll(deadline.atMost(STAGGER).left().toNanos(), TimeUnit.NANOSECONDS);
                if (result != null && result.isPresent()) {
                    return result;
                }
                failed += result == null ? 0 : 1;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            attempts.forEach(Thread::interrupt);
        }
        return Optional.empty();
    }

    /** Uses a channel, because an interrupt ends its attempt. */
    private static boolean connects(InetSocketAddress address) {
        try (SocketChannel channel = SocketChannel.open()) {
            return channel.connect(address);
        } catch (IOException | UnsupportedAddressTypeException e) {
            return false;
        }
    }
}
