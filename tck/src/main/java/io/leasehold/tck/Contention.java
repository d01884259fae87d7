package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Clients that take turns at the same time. The test fails if more are at work than there is room for, or if one does not get all its turns. */
final class Contention {

    private static final int TURNS_EACH = 4;

    private final Kit kit;
    private final int capacity;
    private final List<Turn> atWork = new ArrayList<>();
    private final AtomicInteger ended = new AtomicInteger();

    /**
     * What a client was granted.
     *
     * @param places how much of the capacity it needs
     */
    record Turn(List<Lease> leases, int places) {

        boolean isHeld() {
            return leases.stream().allMatch(Lease::isHeld);
        }
    }

    /** Waits for a turn. The number grows with each turn of a client, and each client begins with another one. */
    interface Take {
        Turn take(LeaseClient leases, int number) throws InterruptedException;
    }

    Contention(Kit kit, int capacity) {
        this.kit = kit;
        this.capacity = capacity;
    }

    /** Returns when all turns have ended. The timeout is that from the end of one turn to the end of the next. */
    void run(int clients, Duration timeout, Take take) {
        BlockingCalls calls = new BlockingCalls(kit);
        List<KitClient> contenders = kit.clients("contender", clients);
        for (KitClient client : contenders) {
            int first = contenders.indexOf(client);
            CompletableFuture<Integer> unused = calls.start(client, leases -> {
                for (int number = first; number < first + TURNS_EACH; number++) {
                    Turn turn = take.take(leases, number);
                    enter(turn);
                    leases.schedule(() -> {}, kit.ttl(0.02)).get();
                    leave(turn);
                }
                return first;
            });
        }
        for (int turn = 1; turn <= clients * TURNS_EACH; turn++) {
            int expected = turn;
            calls.await("turn " + turn + " of " + clients + " clients", timeout, () -> ended.get() >= expected);
        }
    }

    private synchronized void enter(Turn turn) {
        atWork.add(turn);
        assertThat(atWork.stream().filter(Turn::isHeld).mapToInt(Turn::places).sum())
                .as("how many places are taken at one time, by %s", atWork)
                .isLessThanOrEqualTo(capacity);
    }

    private void leave(Turn turn) {
        synchronized (this) {
            atWork.remove(turn);
        }
        turn.leases().forEach(Lease::close);
        ended.incrementAndGet();
    }
}
