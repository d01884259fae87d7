package io.leasehold.benchmarks;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;

/** One client behind a proxy of its own. In each round, many virtual threads share it to lock and unlock a number of free keys, each key once. */
final class DistantClient implements Closeable {

    private static final int THREADS_OF_REFILL = 200;
    private static final int LOCKS_OF_REFILL = 600;

    private final DelayingProxy proxy;
    private final Contender contender;
    private final LockClient client;
    private final UnseenKeys unseen;
    private int seen;

    /** How many connections had ended at the last round with such keys. */
    private final Map<Keys, Integer> endedBefore = new EnumMap<>(Keys.class);

    /** What the keys of a round are. */
    enum Keys {
        UNSEEN("unseen keys"),
        NEW("new keys");

        final String title;

        Keys(String title) {
            this.title = title;
        }
    }

    /**
     * What a round has shown.
     *
     * @param connections the most that it has used at one time
     */
    record Result(double locksPerSecond, int connections) {}

    DistantClient(Server server, Function<String, Contender> setUp, UnseenKeys unseen) throws Exception {
        this.unseen = unseen;
        this.proxy = new DelayingProxy(server.address());
        try {
            this.contender = setUp.apply(server.uriAt(proxy.address()));
            this.client = contender.open(Rounds.TTL);
        } catch (Exception e) {
            proxy.close();
            throw e;
        }
    }

    Contender contender() {
        return contender;
    }

    void roundTrip(Duration roundTrip) {
        proxy.roundTrip(roundTrip);
    }

    /** Lets the other instance take so many keys now, so that they were not released just before their round. */
    void prepareUnseenKeys(int count) throws Exception {
        unseen.prepare(seen + count);
    }

    /**
     * Times a round from its first call to its last release. A fixed window would miss work, because queued acquires and releases pass a pool in waves. The time
     * of new keys includes the deletions that a library has put off.
     */
    Result round(Keys keys, int threads, int locks) throws Exception {
        if (endedBefore.getOrDefault(keys, 0) < proxy.endedConnections()) {
            // the pool has shrunk during the rounds of the others, and its logins must not count
            long unused = nanosOf(keys, THREADS_OF_REFILL, LOCKS_OF_REFILL);
        }
        long nanos = nanosOf(keys, threads, locks);
        endedBefore.put(keys, proxy.endedConnections());
        return new Result(locks * 1e9 / nanos, proxy.usedConnections());
    }

    private long nanosOf(Keys keys, int threads, int locks) throws Exception {
        return switch (keys) {
            case UNSEEN -> nanosOfUnseenKeys(threads, locks);
            case NEW -> nanosOfNewKeys(threads, locks);
        };
    }

    private long nanosOfUnseenKeys(int threads, int locks) throws Exception {
        prepareUnseenKeys(locks);
        int first = seen;
        seen += locks;
        long start = beginRound();
        Callers.share(
                threads, locks, step -> client.acquire(unseen.key(first + step)).release());
        return System.nanoTime() - start;
    }

    private long nanosOfNewKeys(int threads, int locks) throws Exception {
        String prefix = LockBenchmarks.newKey() + "-";
        long start;
        try (LockClient once = client.forNewKeys()) {
            start = beginRound();
            Callers.share(threads, locks, step -> once.acquire(prefix + step).release());
        }
        return System.nanoTime() - start;
    }

    private long beginRound() {
        proxy.resetUsedConnections();
        return System.nanoTime();
    }

    @Override
    public void close() throws IOException {
        try (proxy) {
            proxy.roundTrip(Duration.ZERO);
            client.close();
        }
    }
}
