package io.leasehold.benchmarks;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfigBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.LeaseLock;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.recipe.LeaderElection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/** The client of one process that campaigns on a Lease of Kubernetes. Both libraries have the times that Kubernetes' own controllers use. */
interface Elector extends AutoCloseable {

    Duration TTL = Duration.ofSeconds(15);

    /** A library with an elector. */
    enum Library {
        LEASEHOLD("leasehold", Role.OURS),
        FABRIC8("fabric8 " + Contender.versionOf(KubernetesClient.class), Role.RIVAL);

        final String title;
        final Role role;

        Library(String title, Role role) {
            this.title = title;
            this.role = role;
        }

        /** The directory has the files of {@code provider-kubernetes/api-server}. */
        Elector open(int port, Path directory) throws IOException {
            return this == LEASEHOLD ? leasehold(port, directory) : fabric8(port, directory);
        }
    }

    /** Starts a candidate. Running the result ends it, and releases the Lease if it leads. */
    Runnable campaign(String key, Runnable onElected);

    @Override
    void close();

    private static Elector leasehold(int port, Path directory) {
        LeaseClient leases = LeaseClient.open(Server.kubernetesUri(port, directory));
        return new Elector() {
            @Override
            public Runnable campaign(String key, Runnable onElected) {
                return LeaderElection.start(leases, LeaseSpec.of(key).ttl(TTL), lease -> {
                    onElected.run();
                    new CountDownLatch(1).await();
                })::close;
            }

            @Override
            public void close() {
                leases.close();
            }
        };
    }

    private static Elector fabric8(int port, Path directory) throws IOException {
        KubernetesClient client = new KubernetesClientBuilder()
                .withConfig(new ConfigBuilder(Config.empty())
                        .withAutoConfigure(false)
                        .withMasterUrl("https://127.0.0.1:" + port)
                        .withCaCertFile(directory.resolve("ca.crt").toString())
                        .withOauthToken(
                                Files.readString(directory.resolve("token")).strip())
                        .build())
                .build();
        return new Elector() {
            @Override
            public Runnable campaign(String key, Runnable onElected) {
                CompletableFuture<?> running = client.leaderElector()
                        .withConfig(new LeaderElectionConfigBuilder()
                                .withName(key)
                                .withLock(new LeaseLock(
                                        "default", key, UUID.randomUUID().toString()))
                                .withLeaseDuration(TTL)
                                .withRenewDeadline(Duration.ofSeconds(10))
                                .withRetryPeriod(Duration.ofSeconds(2))
                                .withReleaseOnCancel(true)
                                .withLeaderCallbacks(new LeaderCallbacks(onElected, () -> {}, leader -> {}))
                                .build())
                        .build()
                        .start();
                return () -> running.cancel(true);
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
