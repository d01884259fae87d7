package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** The part of group 9 that is about progress: a key that somebody wants gets used, whoever else comes and goes. */
interface ProgressRules {

    /** A process that asks once, and has never seen the key, gets it from a dead holder. */
    @LeaseRule(id = "9.2")
    @ShortRun
    default void r9_2_aCallerThatComesOnceSucceedsADeadHolder(Kit kit, String key, KitClient dead, KitClient once) {
        LeaseGuard guard = dead.grant(key);
        // such a caller stays for about two ttl, and a server may end its leases later than that
        kit.pass(Durations.max(kit.ttl(1.1), kit.takeoverLimit().minus(kit.ttl(2))));
        CompletableFuture<Lease> call =
                once.leases().acquireAsync(once.spec(key).waitOutDeadHolder(), Duration.ZERO);
        kit.await("the end of a call that found a dead holder", kit.takeoverLimit(), call::isDone);
        assertThat(call).as("the call of a process that comes once").isCompleted();
        assertThat(call.join().token()).as("the successor's token").isGreaterThan(guard.token());
    }

    /** Waiters that join and leave do not put off the end of a lease, also not for a client that relies on the age that the store tells. */
    @LeaseRule(id = "9.2")
    @ShortRun
    default void r9_2_noBystanderRestartsAnExpiry(Kit kit, String key, KitClient dead, KitClient bystander) {
        LeaseGuard guard = dead.grant(key);
        kit.pass(kit.ttl(0.4));
        Duration before =
                kit.client("early").requireRefused(key, "a contender's try").retryAfter();
        AcquireRequest join = bystander.request(key, guard.token().generation()).withTurn(AcquireRequest.Turn.JOIN);
        bystander.acquire(join);
        bystander.release(key, join.leaseId());
        if (kit.client("late").tryAcquire(key) instanceof AcquireResult.HeldByOther after) {
            assertThat(after.retryAfter())
                    .as("what a new client has to wait after a waiter has joined and left; before, it was %s", before)
                    .isLessThanOrEqualTo(before.plus(kit.ttl(0.2)));
        }
    }

    /** A lease that was waited for covers as much work as one that was free. */
    @LeaseRule(id = "9.1")
    @OnLockServices
    default void r9_1_aLeaseThatWasWaitedForHasItsWholeWindow(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        CompletableFuture<Duration> remaining = waiter.waitFor(key).thenApply(turn -> {
            try (turn) {
                return turn.remaining();
            }
        });
        kit.pass(kit.ttl(0.05));
        KitClient.release(lease);
        kit.awaitWakeUp("the grant to the waiter", kit.wakeUpBound().plus(kit.ttl(0.5)), remaining::isDone);
        assertThat(remaining.join()).as("what remains of a new lease").isGreaterThan(kit.ttl(0.5));
    }

    /** Clients whose timeouts are shorter than a poll, and who ask again at once, neither oust the holder nor keep each other from the key. */
    @LeaseRule(id = "9.5", side = ENGINE)
    @OnLockServices
    default void r9_5_impatientWaitersUseTheKey(Kit kit, String key, KitClient holder) {
        Lease lease = holder.lease(key);
        Map<KitClient, CompletableFuture<Lease>> calls = new LinkedHashMap<>();
        kit.clients("waiter", 6).forEach(client -> calls.put(client, impatiently(kit, client, key)));
        AtomicInteger grants = new AtomicInteger();
        Runnable askAgain = () -> calls.replaceAll((client, call) -> {
            if (call.isDone() && !call.isCompletedExceptionally()) {
                grants.incrementAndGet();
                call.join().close();
            }
            return call.isDone() ? impatiently(kit, client, key) : call;
        });
        for (int step = 0; step < 100; step++) {
            kit.pass(kit.ttl(0.02));
            askAgain.run();
        }
        assertTrue(lease.isHeld(), "the holder's lease among waiters that come and go");
        assertFalse(grants.get() > 0, "whether a waiter was granted a key that is held");
        KitClient.release(lease);
        Duration bound = kit.wakeUpBound().plus(kit.ttl(0.3));
        for (int turn = 1; turn <= 20; turn++) {
            int before = grants.get();
            for (long start = kit.nanoTime(); grants.get() == before; askAgain.run()) {
                assertThat(kit.since(start))
                        .as("how long the key is idle before turn %s, while six clients ask for it", turn)
                        .isLessThan(bound);
                kit.pass(kit.ttl(0.01));
            }
        }
    }

    private static CompletableFuture<Lease> impatiently(Kit kit, KitClient client, String key) {
        return client.leases().acquireAsync(client.spec(key), kit.ttl(0.15));
    }
}
