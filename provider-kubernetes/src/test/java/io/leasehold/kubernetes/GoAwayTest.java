package io.leasehold.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderSettings;
import io.leasehold.kubernetes.TestCluster.Namespace;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Version;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A healthy API server that ends the connection of every fiftieth request over HTTP/2. Each test sends a thousand requests or more. */
@Tag("servers")
@Tag("slow")
class GoAwayTest {

    private static final Duration LONG = Duration.ofSeconds(40);
    private static final int THREADS = 4;
    private static final int ROUNDS = 40;

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private final Namespace namespace = cluster.newNamespace();

    private interface Round {
        void run(String key) throws Exception;
    }

    @BeforeAll
    static void start() {
        cluster = new TestCluster(directory, "--goaway-chance=0.02");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void eachKindOfRequestGetsItsAnswer() throws Exception {
        namespace.allow(List.of("get", "create", "patch", "list", "delete"));
        try (RecordStore store =
                new KubernetesProviderFactory(TestCluster.NO_POD).connect(ProviderSettings.parse(namespace.uri()))) {
            inParallel(key -> {
                LeaseRecord record = LeaseRecord.neverUsed(key);
                Version created = store.compareAndSet(key, Version.ABSENT, record, LONG)
                        .version()
                        .orElseThrow();
                Version changed = store.compareAndSet(key, created, record, LONG)
                        .version()
                        .orElseThrow();
                assertThat(store.read(key, LONG).orElseThrow().version()).isEqualTo(changed);
                assertThat(store.keys(key, LONG)).contains(key);
                assertThat(store.delete(key, changed, LONG)).isTrue();
                assertThat(store.advice(LONG)).singleElement().asString().contains("may not watch");
            });
        }
    }

    @Test
    void holdersKeepTheirLeasesAndWaitersGetTheirTurns() throws Exception {
        try (LeaseClient one = LeaseClient.open(namespace.uri());
                LeaseClient other = LeaseClient.open(namespace.uri());
                Lease leader = one.acquire(LeaseSpec.of("leader").heartbeatPeriod(Duration.ofMillis(50)), LONG)) {
            inParallel(key -> {
                Lease first = one.tryAcquire(key).orElseThrow();
                Future<Lease> waiter = other.acquireAsync(key, LONG);
                first.release();
                Lease second = waiter.get();
                assertThat(second.token()).isGreaterThan(first.token());
                second.release();
            });
            assertThat(leader.isHeld()).isTrue();
        }
    }

    private static void inParallel(Round round) throws Exception {
        List<Callable<Boolean>> workers = IntStream.range(0, THREADS)
                .<Callable<Boolean>>mapToObj(thread -> () -> {
                    for (int i = 0; i < ROUNDS; i++) {
                        round.run("job-" + thread + "-" + i);
                    }
                    return true;
                })
                .toList();
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            for (Future<Boolean> worker : threads.invokeAll(workers)) {
                worker.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
