package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Threads that acquire keys of their own again and again, and remember each grant that was acknowledged. */
final class Grants implements AutoCloseable {

    private static final int THREADS = 4;

    /** A key is left after so many attempts, so that later grants cannot hide a lost one. */
    private static final int ATTEMPTS_PER_KEY = 5;

    private static final Duration TTL = Duration.ofSeconds(2);

    private final LeaseClient client;
    private final Map<String, Long> generations = new ConcurrentHashMap<>();
    private final Queue<String> recent = new ConcurrentLinkedQueue<>();
    private final AtomicIntegerArray counts = new AtomicIntegerArray(THREADS);
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final CountDownLatch stop = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();

    Grants(String uri) {
        client = LeaseClient.open(uri);
        for (int i = 0; i < THREADS; i++) {
            int number = i;
            Thread thread = new Thread(() -> run(number), "grants-" + i);
            threads.add(thread);
            thread.start();
        }
    }

    private void run(int number) {
        try {
            for (int attempt = 0; !stop.await(20, TimeUnit.MILLISECONDS); attempt++) {
                String key = "thread-" + number + "/" + attempt / ATTEMPTS_PER_KEY;
                try (Lease lease = client.acquire(LeaseSpec.of(key).ttl(TTL), TTL.multipliedBy(2))) {
                    long generation = lease.token().generation();
                    Long before = generations.put(key, generation);
                    assertThat(generation).as("the token of %s", key).isGreaterThan(before == null ? 0 : before);
                    recent.add(key);
                    counts.incrementAndGet(number);
                } catch (LeaseException e) {
                    // why: a fault is under way
                }
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            failure.compareAndSet(null, e);
        }
    }

    /** Waits until each thread has had another grant. */
    void awaitMore() {
        for (int i = 0; i < THREADS; i++) {
            int number = i;
            int before = counts.get(number);
            await("a grant").atMost(Cluster.PATIENCE).until(() -> failure.get() != null || counts.get(number) > before);
        }
        assertThat(failure.get()).isNull();
    }

    /** The group must know all grants since the last call. */
    void requireRecentKept() {
        Stream.generate(recent::remove).limit(recent.size()).distinct().forEach(this::requireKept);
    }

    /** Ends the load, and returns how many grants there were. */
    int requireAllKept() {
        endThreads();
        assertThat(failure.get()).isNull();
        generations.keySet().forEach(this::requireKept);
        return IntStream.range(0, THREADS).map(counts::get).sum();
    }

    private void requireKept(String key) {
        long acknowledged = generations.get(key);
        long stored = await().pollDelay(Duration.ZERO)
                .pollInSameThread()
                .atMost(Cluster.PATIENCE)
                .ignoreException(LeaseUnavailableException.class)
                .until(() -> client.inspect(key).map(LeaseRecord::generation).orElse(0L), any -> true);
        assertThat(stored).as("the stored generation of %s", key).isGreaterThanOrEqualTo(acknowledged);
    }

    private void endThreads() {
        stop.countDown();
        threads.forEach(Uninterruptibles::joinUninterruptibly);
    }

    @Override
    public void close() {
        endThreads();
        client.close();
    }
}
