package io.leasehold.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfigBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.LeaseLock;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.kubernetes.TestCluster.Namespace;
import io.leasehold.tck.FaultProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Leasehold and a real elector of another library share one Lease, as during a rolling update and its rollback. */
@Tag("servers")
@Tag("slow")
class RollingSwitchTest {

    private static final Duration TTL = Duration.ofSeconds(8);
    private static final Duration WATCHED = TTL.multipliedBy(2);
    private static final Duration LONG = Duration.ofMinutes(2);
    private static final LeaseSpec JOB = LeaseSpec.of("job").ttl(TTL);

    enum Library {
        /** kube-scheduler stands for it. It is killed, and so releases nothing. */
        CLIENT_GO,
        /** It releases the Lease when it ends. */
        FABRIC8
    }

    private record Elector(Callable<Boolean> leads, Runnable end) implements AutoCloseable {
        @Override
        public void close() {
            end.run();
        }
    }

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private final Namespace namespace = cluster.newNamespace();

    @BeforeAll
    static void start() {
        cluster = new TestCluster(directory);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void theyTakeTurnsAndNeverLeadTogether(Library library) throws Exception {
        try (FaultProxy proxy = FaultProxy.to(cluster.address());
                LeaseClient leases = LeaseClient.open(namespace.uriThrough(proxy.address()))) {
            for (int i = 0; i < 9; i++) { // so many leases share their heartbeats
                leases.acquire(LeaseSpec.of("other/" + i).ttl(TTL), LONG);
            }
            Lease first = follow(leases, start(library));
            try (Elector rolledBack = start(library)) {
                requireStaysOut(rolledBack, first);
                first.release();
                await("the other elector after our release").atMost(LONG).until(rolledBack.leads());
                Lease second = follow(leases, rolledBack);
                assertThat(second.token()).isGreaterThan(first.token());

                try (Elector successor = start(library)) {
                    proxy.cut();
                    await("the other elector after our cut")
                            .pollInterval(Duration.ofMillis(10))
                            .atMost(LONG)
                            .until(successor.leads());
                    assertThat(second.isHeld())
                            .as("whether we still lead when it does")
                            .isFalse();
                    proxy.heal();
                    proxy.reset();
                    assertThat(follow(leases, successor).token()).isGreaterThan(second.token());
                }
            }
        }
    }

    /** Waits in vain while the elector leads, and then ends it. */
    private static Lease follow(LeaseClient leases, Elector elector) throws Exception {
        CompletableFuture<Lease> wait;
        try (elector) {
            await().atMost(LONG).until(elector.leads());
            wait = leases.acquireAsync(JOB, LONG);
            await().during(WATCHED)
                    .atMost(LONG)
                    .failFast("we lead beside it", wait::isDone)
                    .until(elector.leads());
        }
        return wait.get();
    }

    private static void requireStaysOut(Elector elector, Lease ours) {
        await().during(WATCHED)
                .atMost(LONG)
                .failFast("it leads beside us", elector.leads())
                .until(ours::isHeld);
    }

    private Elector start(Library library) throws IOException {
        return library == Library.FABRIC8 ? fabric8() : clientGo();
    }

    private Elector fabric8() throws IOException {
        KubernetesClient client = new KubernetesClientBuilder()
                .withConfig(new ConfigBuilder(Config.empty())
                        .withAutoConfigure(false)
                        .withMasterUrl("https://127.0.0.1:" + cluster.address().getPort())
                        .withCaCertFile(cluster.file("ca.crt").toString())
                        .withOauthToken(Files.readString(cluster.file("token")).strip())
                        .build())
                .build();
        AtomicBoolean leads = new AtomicBoolean();
        CompletableFuture<?> running = client.leaderElector()
                .withConfig(new LeaderElectionConfigBuilder()
                        .withName(JOB.key())
                        .withLock(new LeaseLock(namespace.name, JOB.key(), "old-" + System.nanoTime()))
                        .withLeaseDuration(TTL)
                        .withRenewDeadline(TTL.minusSeconds(2))
                        .withRetryPeriod(Duration.ofSeconds(1))
                        .withReleaseOnCancel(true)
                        .withLeaderCallbacks(
                                new LeaderCallbacks(() -> leads.set(true), () -> leads.set(false), leader -> {}))
                        .build())
                .build()
                .start();
        return new Elector(leads::get, () -> {
            running.cancel(true);
            await().atMost(LONG).untilFalse(leads);
            client.close();
        });
    }

    private Elector clientGo() throws IOException {
        Path log = Files.createTempFile(directory, "scheduler", ".log");
        Process scheduler = cluster.program(
                        "kube-scheduler",
                        "--secure-port=0",
                        "--bind-address=127.0.0.1",
                        "--leader-elect-resource-namespace=" + namespace.name,
                        "--leader-elect-resource-name=" + JOB.key(),
                        "--leader-elect-lease-duration=" + TTL.toSeconds() + "s",
                        "--leader-elect-renew-deadline=" + (TTL.toSeconds() - 2) + "s",
                        "--leader-elect-retry-period=1s")
                .redirectOutput(log.toFile())
                .start();
        await().atMost(LONG).until(() -> Files.readString(log), text -> text.matches("(?is).*attempting to acquire.*"));
        return new Elector(
                () -> scheduler.isAlive() && Files.readString(log).matches("(?is).*successfully acquired.*"),
                () -> scheduler.destroyForcibly().onExit().join());
    }
}
