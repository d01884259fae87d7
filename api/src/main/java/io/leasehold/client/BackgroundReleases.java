package io.leasehold.client;

import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LossReason;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The releases for which the application does not block. Each future ends, also if the client closes and drops its tasks. */
final class BackgroundReleases {

    private final Releaser releaser;
    private final ClientThreads threads;
    private final Set<Release> open = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    /** The application may cancel {@code told}, or block in its actions. Neither affects {@code sent}. */
    private record Release(HeldLease lease, CompletableFuture<Void> sent, CompletableFuture<Void> told) {}

    BackgroundReleases(Releaser releaser, ClientThreads threads) {
        this.releaser = releaser;
        this.threads = threads;
    }

    CompletableFuture<Void> release(HeldLease lease) {
        Release release = new Release(lease, new CompletableFuture<>(), new CompletableFuture<>());
        open.add(release); // must precede the end: a client that closes then finds either the lease or its release
        lease.end(LossReason.RESIGNED);
        if (isClosed) {
            abandon(release);
        } else {
            threads.release(() -> send(release));
        }
        return release.told;
    }

    private void send(Release release) {
        try {
            releaser.release(release.lease);
            tell(release, () -> release.told.complete(null));
        } catch (InterruptedException e) { // the client closes
            Thread.currentThread().interrupt();
            tell(release, () -> abandon(release));
        } catch (RuntimeException | Error e) {
            tell(release, () -> release.told.completeExceptionally(e));
        } finally {
            release.sent.complete(null);
        }
    }

    private void tell(Release release, Runnable completion) {
        threads.completeUnlessClosed(() -> {
            open.remove(release);
            completion.run();
        });
    }

    /** Completes when the releases that have begun were answered or have failed. */
    CompletableFuture<Void> sent() {
        return CompletableFuture.allOf(open.stream().map(Release::sent).toArray(CompletableFuture<?>[]::new));
    }

    /** The threads of the client have ended. */
    void close() {
        isClosed = true;
        open.forEach(this::abandon);
    }

    private void abandon(Release release) {
        open.remove(release);
        HeldLease lease = release.lease;
        if (lease.isFreed || lease.isLeft || lease.endReason() != LossReason.RESIGNED) {
            release.told.complete(null);
        } else {
            release.told.completeExceptionally(
                    new LeaseOutcomeUnknownException("the client was closed before the release of '" + lease.fence.key()
                            + "' was confirmed; the key frees when its ttl has passed"));
        }
    }
}
