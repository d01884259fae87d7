package io.leasehold.benchmarks;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Shows what stays in the store and in the client after many distinct short-lived keys.
 *
 * @param prefix the beginning of the keys
 * @param interval between two counts of the records
 * @param rest how long the client stays open after its last release
 */
record ShortLivedKeyBenchmarks(String uri, String prefix, long keys, int threads, Duration interval, Duration rest) {

    void print(PrintWriter out) throws Exception {
        long heapBefore = usedHeap();
        AtomicLong next = new AtomicLong();
        LongAdder released = new LongAdder();
        ExecutorService callers = Executors.newFixedThreadPool(threads);
        try (LeaseClient client = LeaseClient.open(uri)) {
            Callable<Boolean> caller = () -> {
                for (long i = next.getAndIncrement(); i < keys; i = next.getAndIncrement()) {
                    client.acquire(LeaseSpec.of(prefix + "/" + i).shortLived()).release();
                    released.increment();
                }
                return true;
            };
            out.printf("%8s %12s %12s%n", "seconds", "keys", "records");
            long start = System.nanoTime();
            long most = printRow(out, client, start, 0);
            var running = Collections.nCopies(threads, caller).stream()
                    .map(callers::submit)
                    .toList();
            callers.shutdown();
            while (!callers.awaitTermination(interval.toNanos(), TimeUnit.NANOSECONDS)) {
                most = Math.max(most, printRow(out, client, start, released.sum()));
            }
            for (Future<Boolean> ended : running) {
                ended.get();
            }
            double seconds = (System.nanoTime() - start) / 1e9;
            most = Math.max(most, printRow(out, client, start, keys));
            TimeUnit.NANOSECONDS.sleep(rest.toNanos());
            long left = printRow(out, client, start, keys);
            out.printf(
                    Locale.ROOT,
                    "%,d keys at %,.0f a second; records: at most %,d, in the end %,d; the open client keeps %.1f MiB of heap%n",
                    keys,
                    keys / seconds,
                    most,
                    left,
                    (usedHeap() - heapBefore) / 1048576.0);
        } finally {
            callers.shutdownNow();
        }
    }

    /** Returns the number of records. */
    private long printRow(PrintWriter out, LeaseClient client, long startNanos, long released) throws Exception {
        long records = records(client);
        out.printf(Locale.ROOT, "%8.0f %,12d %,12d%n", (System.nanoTime() - startNanos) / 1e9, released, records);
        return records;
    }

    /** Redis and databases count by themselves. A scan takes longer, and the keys change meanwhile. */
    private long records(LeaseClient client) throws Exception {
        if (uri.startsWith("redis://")) {
            return RequestCounter.redisKeys(uri);
        }
        if (uri.startsWith("jdbc:") && !uri.contains("table=")) {
            return Long.parseLong(RequestCounter.query(uri, "select count(*) from leasehold"));
        }
        LongAdder records = new LongAdder();
        client.admin().scan("", Duration.ofMinutes(10), (page, unreadable) -> records.add(page.size()));
        return records.sum();
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
