package io.leasehold.redis;

import io.leasehold.LeaseScheduler;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.models.partitions.Partitions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells which node of a cluster has a slot. The driver keeps that map, but its refresh waits for a login to every node, also to a frozen one. Meanwhile a
 * temporary client with less patience reads the map from the nodes that answer. The application's client stays as it is. Thread-safe.
 */
@NullMarked
final class SlotMap {

    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private final RedisClusterClient cluster;
    private final RedisURI login;
    private final LeaseScheduler scheduler;
    private final Runnable onChange;

    /** The driver's last refresh. */
    private CompletableFuture<?> refresh = CompletableFuture.completedFuture(null);

    /** Counts only while that refresh is under way. */
    private volatile @Nullable Partitions meanwhile;

    private volatile boolean isClosed;

    SlotMap(RedisClusterClient cluster, RedisURI login, LeaseScheduler scheduler, Runnable onChange) {
        this.cluster = cluster;
        this.login = login;
        this.scheduler = scheduler;
        this.onChange = onChange;
    }

    /** Blocks only the first time. */
    Partitions get() {
        Partitions newer = meanwhile;
        return newer == null ? cluster.getPartitions() : newer;
    }

    /** Reads the map again, once for all who ask at the same time. Does not block. */
    void refresh() {
        CompletableFuture<Void> own = new CompletableFuture<>();
        synchronized (this) {
            if (!refresh.isDone()) {
                return;
            }
            refresh = own;
        }
        LeaseScheduler.Timer overdue = scheduler.schedule(() -> readMeanwhile(own), PATIENCE);
        var unused = cluster.refreshPartitionsAsync().whenComplete((done, error) -> {
            overdue.cancel();
            synchronized (this) {
                meanwhile = null;
                own.complete(null);
            }
            onChange.run();
        });
    }

    private void readMeanwhile(CompletableFuture<Void> overdue) {
        if (overdue.isDone() || isClosed) {
            return;
        }
        List<RedisURI> nodes = get().stream()
                .map(node -> Servers.at(node.getUri().getHost(), node.getUri().getPort(), login))
                .map(node -> RedisURI.builder(node).withTimeout(PATIENCE).build())
                .toList();
        RedisClusterClient hasty = RedisClusterClient.create(cluster.getResources(), nodes);
        hasty.setOptions(ClusterClientOptions.builder(cluster.getOptions())
                .socketOptions(cluster.getOptions()
                        .getSocketOptions()
                        .mutate()
                        .connectTimeout(PATIENCE)
                        .build())
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.create())
                .build());
        var unused = hasty.refreshPartitionsAsync().whenComplete((done, error) -> {
            synchronized (this) {
                meanwhile = error == null && !overdue.isDone() ? hasty.getPartitions() : meanwhile;
            }
            var unusedToo = hasty.shutdownAsync();
            onChange.run();
            scheduler.schedule(() -> readMeanwhile(overdue), SharedSearches.PAUSE);
        });
    }

    void close() {
        isClosed = true;
    }
}
