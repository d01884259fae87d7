package io.leasehold.internal.move;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Watches a caller that has a key in the new store and waits for it in the old one. It keeps all other moving clients waiting meanwhile, so it must give
 * way when it cannot be the next holder. Thread-safe.
 */
final class OldStoreWait {

    private static final int POLLS_PER_TTL = 3;

    private final Stores stores;
    private final Lease inNew;
    private final Duration period;
    private volatile Optional<LeaseUnavailableException> gaveWay = Optional.empty();
    private volatile Optional<HolderId> successor = Optional.empty();
    private volatile CompletableFuture<?> timer = new CompletableFuture<>();
    private Optional<LeaseRecord> last = Optional.empty();
    private int unchangedPolls;

    OldStoreWait(Stores stores, Lease inNew, Duration ttl) {
        this.stores = stores;
        this.inNew = inNew;
        this.period = ttl.dividedBy(POLLS_PER_TTL);
    }

    /** Cancels the acquire in the old store if the caller has to give way. */
    void watch(CompletableFuture<Lease> asked) {
        pollLater(asked);
        CompletableFuture<Lease> unused = asked.whenComplete((lease, error) -> timer.cancel(false));
    }

    /** Why the acquire was cancelled. */
    Optional<LeaseUnavailableException> gaveWay() {
        return gaveWay;
    }

    /** Whom the old store has reserved the key for, if that client waits in the new one. */
    Optional<HolderId> successor() {
        return successor;
    }

    private void pollLater(CompletableFuture<Lease> asked) {
        if (!asked.isDone()) {
            timer = stores.next.client().schedule(() -> poll(asked), period);
        }
    }

    private void poll(CompletableFuture<Lease> asked) {
        try {
            requireChance();
            pollLater(asked);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (LeaseUnavailableException e) {
            gaveWay = Optional.of(e);
            asked.cancel(false);
        }
    }

    private void requireChance() throws InterruptedException {
        String key = inNew.key();
        if (!inNew.isHeld()) {
            throw new LeaseUnavailableException(
                    "'" + key + "' was lost in the new store during the wait in the old one");
        }
        LeaseRecord record = stores.source.inspect(key).orElseGet(() -> LeaseRecord.neverUsed(key));
        unchangedPolls = last.equals(Optional.of(record)) ? unchangedPolls + 1 : 0;
        last = Optional.of(record);
        if (unchangedPolls >= POLLS_PER_TTL
                && period.multipliedBy(unchangedPolls).compareTo(record.ttl().multipliedBy(2)) > 0) {
            throw new LeaseUnavailableException(
                    stores.old().name() + " answers reads, but does not grant '" + key + "'");
        }
        if (!record.namesLease() && record.reservedFor().isPresent()) {
            successor = stores.next.ask(client -> client.inspect(key)).stream()
                    .flatMap(found -> found.queue().stream())
                    .map(LeaseRecord.Waiter::holder)
                    .filter(record.reservedFor().get()::equals)
                    .findFirst();
            if (successor.isPresent()) {
                throw new LeaseUnavailableException("'" + key + "' is being handed over to " + successor.get());
            }
        }
    }
}
