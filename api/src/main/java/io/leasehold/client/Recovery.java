package io.leasehold.client;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.WriteLeaseProvider;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Restarts what an {@link OutOfMemoryError} has stopped in one client, see {@link MemoryWatchdog}. Thread-safe. */
final class Recovery implements MemoryWatchdog.Client {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final HeldLeases leases;
    private final Runnable restartTasks;

    /** The futures of asynchronous acquires that the application still waits for. */
    private final Map<PendingAcquire, CompletableFuture<Lease>> futures = new ConcurrentHashMap<>();

    private final AtomicBoolean isProbing = new AtomicBoolean();
    private volatile boolean isProviderInDoubt;

    /** Those of the futures whose calls had ended at the last repair. Only the watchdog's thread uses it. */
    private List<PendingAcquire> untold = List.of();

    Recovery(ProviderConnection provider, ClientThreads threads, HeldLeases leases, Runnable restartTasks) {
        this.provider = provider;
        this.threads = threads;
        this.leases = leases;
        this.restartTasks = restartTasks;
    }

    void remember(PendingAcquire caller, CompletableFuture<Lease> told) {
        futures.put(caller, told);
    }

    void forget(PendingAcquire caller) {
        futures.remove(caller);
    }

    @Override
    public boolean repair() {
        threads.repair();
        leases.repair();
        restartTasks.run();
        failUntoldCallers();
        DaemonThreads.start("leasehold-watchdog-probe", this::probe);
        return isProviderInDoubt;
    }

    /** A grant that nobody has taken gets no heartbeat, and so ends by itself. */
    private void failUntoldCallers() {
        for (PendingAcquire caller : untold) {
            CompletableFuture<Lease> told = futures.get(caller);
            if (told != null) {
                threads.complete(() -> {
                    told.completeExceptionally(new LeaseOutcomeUnknownException("the answer to the acquire of '"
                            + caller.spec.key() + "' was lost while the heap was full"));
                    forget(caller);
                });
            }
        }
        untold = futures.keySet().stream()
                .filter(caller -> caller.result.isDone())
                .toList();
    }

    /** A driver whose threads have died never answers again. But the store may only be away, so the provider stays while it has a lease. */
    private void probe() {
        if (isProbing.getAndSet(true)) {
            return;
        }
        try {
            isProviderInDoubt = !provider.works();
            if (isProviderInDoubt && leases.count() == 0) {
                LOG.warn("the store has not answered since the heap was full; the client connects again");
                Optional<WriteLeaseProvider> broken =
                        provider.detach("the connection was closed after the heap was full");
                leases.loseAll();
                provider.reconnect();
                isProviderInDoubt = false;
                broken.ifPresent(old -> DaemonThreads.start("leasehold-watchdog-close", old::close));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            isProbing.set(false);
        }
    }
}
