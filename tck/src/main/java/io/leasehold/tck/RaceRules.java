package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.OtherProcess;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/** Groups 8 and 9: races, waiting, watching, and the takeover from a dead holder. */
interface RaceRules {

    /** A released key is never held again by its old lease, in whichever order release and heartbeat arrive. */
    @LeaseRule(id = "8.1")
    @OnLockServices
    default void r8_1_releaseWinsInEitherOrder(Kit kit, KitClient holder, KitClient other) {
        LeaseGuard before = holder.grant(kit.key("heartbeat-first"));
        holder.heartbeat(before);
        holder.release(before);
        requireReleased(other, before, "a heartbeat and then a release");
        LeaseGuard after = holder.grant(kit.key("release-first"));
        holder.release(after);
        assertThat(holder.heartbeat(after))
                .as("a heartbeat that arrives after the release must not revive the lease")
                .isNotInstanceOf(StillHeld.class);
        requireReleased(other, after, "a release and then a heartbeat");
        LeaseGuard late = holder.grant(kit.key("heartbeat-late"));
        holder.requireNoAnswer(Verb.HEARTBEAT, Fault.HOLD_REQUEST, () -> holder.heartbeat(late));
        holder.release(late);
        holder.provider().deliverHeld();
        requireReleased(other, late, "a heartbeat held back until after the release");
    }

    private static void requireReleased(KitClient other, LeaseGuard guard, String story) {
        assertTrue(other.isFree(guard.key()), "the key is held again after " + story);
        other.grant(guard.key());
    }

    /** The same race by two threads. */
    @LeaseRule(id = "8.1")
    @Lane.Busy
    default void r8_1_concurrentReleaseAndHeartbeatEndReleased(Kit kit, String key, KitClient holder) {
        for (int round = 0; round < kit.times(100, 30); round++) {
            LeaseGuard guard = holder.grant(key);
            ConcurrentStart.run(() -> holder.heartbeat(guard), () -> holder.release(guard));
            assertTrue(holder.isFree(key), "held again after release and heartbeat at the same time, round " + round);
        }
    }

    /** If a takeover meets a late heartbeat, exactly one of them wins, and the loser is told. */
    @LeaseRule(id = "8.2")
    @OnLockServices
    default void r8_2_theLoserOfATakeoverKnows(String key, KitClient holder, KitClient other) {
        LeaseGuard guard = holder.grant(key);
        other.requireRefused(key, "a contender's first try");
        holder.requireNoAnswer(Verb.HEARTBEAT, Fault.HOLD_REQUEST, () -> holder.heartbeat(guard));
        LeaseGuard taken = other.takeOver(key);
        holder.provider().deliverHeld();
        other.requireKept(taken, "the new holder after a late heartbeat of the old one");
        holder.requireLost(guard, "the old holder's next heartbeat must tell that the lease is over");
    }

    /** A heartbeat that came in time wins, although the contender has waited for a whole ttl. */
    @LeaseRule(id = "8.2")
    @Lane.Early
    @OnLockServices
    default void r8_2_aHeartbeatInTimePreventsTheTakeover(Kit kit, String key, KitClient holder, KitClient other) {
        LeaseGuard guard = holder.grant(key);
        for (int i = 0; i < 4; i++) {
            other.requireRefused(key, "a contender's look");
            kit.pass(kit.ttl(0.7));
            holder.requireKept(guard, "a heartbeat in time");
            kit.pass(kit.ttl(0.35));
            other.requireRefused(
                    key, "a takeover 0.35 ttl after a heartbeat, 1.05 ttl after the contender's last look");
            holder.requireKept(guard, "the holder's heartbeat");
        }
    }

    /** If a takeover and a heartbeat arrive at the same moment, there are never two winners. */
    @LeaseRule(id = "8.2")
    @Lane.Early
    @OnLockServices
    default void r8_2_concurrentTakeoverAndHeartbeatHaveOneWinner(
            Kit kit, String key, KitClient holder, KitClient other) {
        for (int round = 0; round < kit.times(60, 3); round++) {
            LeaseGuard guard = holder.takeOver(key);
            other.requireRefused(key, "a contender's look");
            kit.pass(kit.ttl().minusMillis(2 - round % 4));
            List<Object> results = ConcurrentStart.call(
                    List.of(() -> holder.racing(() -> holder.heartbeat(guard)), () -> other.tryAcquire(key)));
            String story = "the old holder after a race, round %d: %s".formatted(round, results);
            if (results.get(1) instanceof Granted) {
                holder.requireLost(guard, story);
            } else if (results.get(0) instanceof StillHeld) {
                holder.requireKept(guard, story);
            }
        }
    }

    /** An acquire that is interrupted leaves nothing behind, whether the back end applied it or not. */
    @LeaseRule(id = "8.3", side = ENGINE)
    @OnLockServices
    default void r8_3_anInterruptedAcquireIsCleanedUp(Kit kit, KitClient leaver, KitClient other) {
        Runnable interrupt = () -> Kit.<RuntimeException>throwAsIs(new InterruptedException("interrupted by the test"));
        leaver.provider().before(Verb.ACQUIRE, interrupt);
        requireCleanedUp(kit, leaver, other, "before it was sent");
        leaver.provider().after(Verb.ACQUIRE, interrupt);
        requireCleanedUp(kit, leaver, other, "after it was applied");
    }

    private static void requireCleanedUp(Kit kit, KitClient leaver, KitClient other, String when) {
        String key = kit.key("interrupted " + when);
        assertThatThrownBy(() -> leaver.leases().tryAcquire(leaver.spec(key)), "an acquire whose thread is interrupted")
                .isInstanceOf(InterruptedException.class);
        awaitFree(kit, other, key, "an acquire that was interrupted " + when);
    }

    /** Long before the lease would expire. */
    private static void awaitFree(Kit kit, KitClient other, String key, String story) {
        kit.await(
                "the key must not stay taken: it should be free again after " + story + ", which",
                kit.ttl(0.5),
                () -> other.isFree(key));
        other.grant(key);
    }

    @LeaseRule(id = "8.3", side = ENGINE)
    @ShortRun
    default void r8_3_aCancelledWaiterIsNeverGranted(Kit kit, String key, KitClient holder, KitClient leaver) {
        Lease lease = holder.lease(key);
        CompletableFuture<Lease> wait = leaver.waitFor(key);
        kit.pass(kit.ttl(0.1));
        assertTrue(wait.cancel(false), "the wait is cancelled");
        KitClient.release(lease);
        kit.pass(kit.ttl(0.5));
        LeaseRecord record = leaver.inspect(key);
        assertFalse(record.namesLease(), "the key is held by %s, whose wait was cancelled".formatted(record.holder()));
        assertEquals(0, leaver.provider().openWatches(), "watches of a wait that was cancelled");
    }

    @LeaseRule(id = "8.3", side = ENGINE)
    @OnLockServices
    default void r8_3_closeDuringAcquireIsCleanedUp(Kit kit, String key, KitClient leaver, KitClient other) {
        CountDownLatch underWay = new CountDownLatch(1);
        CountDownLatch closed = new CountDownLatch(1);
        leaver.provider().before(Verb.ACQUIRE, () -> {
            underWay.countDown();
            boolean unused = Unchecked.call(() -> closed.await(1, TimeUnit.MINUTES));
        });
        ConcurrentStart.run(
                () -> assertThatThrownBy(
                                () -> leaver.leases().tryAcquire(leaver.spec(key)),
                                "an acquire whose client is closed meanwhile")
                        .isInstanceOf(IllegalStateException.class),
                () -> Unchecked.call(() -> {
                    underWay.await();
                    CompletableFuture<Void> closing = ConcurrentStart.runAsync(leaver.leases()::close);
                    assertTrue(KitTime.real().passUntil(Duration.ofSeconds(30), leaver.leases()::isClosed));
                    closed.countDown();
                    return closing.get();
                }));
        awaitFree(kit, other, key, "an acquire whose client was closed meanwhile");
    }

    /** Threads of one client hold a key one after the other: a lease belongs to an object, not to a thread. */
    @LeaseRule(id = "8.4", side = ENGINE)
    @Lane.Busy
    default void r8_4_manyThreadsOfOneClientHoldOneAfterAnother(Kit kit, String key, KitClient client) {
        AtomicInteger holders = new AtomicInteger();
        AtomicInteger grants = new AtomicInteger();
        Runnable user = () -> {
            for (int i = 0; i < kit.times(100, 25); i++) {
                client.tryLease(client.spec(key)).ifPresent(lease -> {
                    grants.incrementAndGet();
                    assertEquals(1, holders.incrementAndGet(), "threads that hold the key at the same time");
                    holders.decrementAndGet();
                    lease.close();
                });
            }
        };
        ConcurrentStart.run(user, user, user, user);
        assertThat(grants).as("grants").hasPositiveValue();
        assertThat(client.inspect(key).generation())
                .as("generations must count the %s grants that threads were given", grants)
                .isGreaterThanOrEqualTo(grants.get());
    }

    @LeaseRule(id = "8.4", side = ENGINE)
    @Lane.Busy
    @OnLockServices
    default void r8_4_aLeaseEndsOnceForAllThreads(Kit kit, KitClient client) {
        for (int round = 0; round < kit.times(100, 30); round++) {
            Lease lease = client.lease(kit.key("ended-" + round));
            AtomicInteger ends = new AtomicInteger();
            CompletableFuture<Void> told =
                    lease.ended().thenAccept(reason -> ends.incrementAndGet()).toCompletableFuture();
            Runnable release = () -> KitClient.release(lease);
            ConcurrentStart.run(release, lease::close, release, () -> requireOneChange(lease));
            kit.await("the end of a lease that was released", kit.ttl(0.5), told::isDone);
            assertEquals(1, ends.get(), "how often the end was told");
            assertEquals(LeaseState.RELEASED, lease.state(), "a lease that threads released");
            assertTrue(client.isFree(lease.key()), "whether the key is free that threads released");
        }
    }

    private static void requireOneChange(Lease lease) {
        boolean over = false;
        for (int look = 0; look < 1_000; look++) {
            boolean held = lease.isHeld();
            assertFalse(held && over, "isHeld() was true again after it had been false");
            over = !held;
        }
    }

    /** Requests that one waiter may send because of one release. */
    int REQUESTS_PER_RELEASE = 4;

    /** A timeout or an interrupt may take effect this late: 50 ms, and one request, which the engine limits to half the window. */
    private static Duration soon(Kit kit) {
        return Duration.ofMillis(51).plus(kit.ttl(0.4));
    }

    /** After each release, the waiter is granted within the declared bound. */
    @LeaseRule(id = "9.1")
    @Lane.Early
    @OnLockServices
    default void r9_1_aReleaseWakesTheWaiter(Kit kit, String key) {
        List<KitClient> clients = kit.clients("client", 2);
        Lease lease = clients.get(0).lease(key);
        for (int i = 1; i <= kit.times(100, 20); i++) {
            CompletableFuture<Lease> next = clients.get(i % 2).waitFor(key);
            kit.pass(kit.ttl(
                    i <= 4
                            ? 0.5 + 0.15 * i
                            : 0.1)); // a short wait may end by a poll, which hides a missing notification
            assertFalse(next.isDone(), "a wait for a key that is held");
            KitClient.release(lease);
            kit.awaitWakeUp("the grant to the waiter after the release, no. " + i, kit.wakeUpBound(), next::isDone);
            lease = next.join();
        }
    }

    @LeaseRule(id = "9.1", proves = Capability.PUSH_WATCH)
    @ShortRun
    @OnLockServices
    default void r9_1_aReleaseIsToldIfDeclared(Kit kit, String key, KitClient holder, KitClient watcher) {
        kit.require(Capability.PUSH_WATCH);
        AtomicInteger changed = new AtomicInteger();
        AtomicInteger free = new AtomicInteger();
        List<Watch> watches = List.of(
                watcher.provider().watch(key, changed::incrementAndGet),
                watcher.provider().watchFree(key, free::incrementAndGet));
        for (int i = 0; i < kit.times(20, 5); i++) {
            LeaseGuard guard = holder.grant(key);
            kit.pass(kit.ttl(0.1));
            int changedBefore = changed.get();
            int freeBefore = free.get();
            holder.release(guard);
            kit.awaitWakeUp(
                    "word of release " + i,
                    kit.wakeUpBound(),
                    () -> changed.get() > changedBefore && free.get() > freeBefore);
        }
        watches.forEach(Watch::close);
    }

    /** If the holder sends no more heartbeats, the waiter is granted within ttl + bound. */
    @LeaseRule(id = "9.2")
    @ShortRun
    @OnLockServices
    default void r9_2_aSilentHolderIsSucceeded(Kit kit, String key, KitClient dead, KitClient waiter) {
        LeaseGuard guard = dead.grant(key);
        CompletableFuture<Lease> wait = waiter.waitFor(key);
        kit.await(
                "the grant to the waiter after the last sign of the holder of " + guard.token(),
                kit.takeoverLimit(),
                wait::isDone);
        assertThat(wait.join().token()).as("the successor's token").isGreaterThan(guard.token());
    }

    /** If the holder's process is killed, the waiter is granted within ttl + bound. */
    @LeaseRule(id = "9.2")
    @Lane.Busy
    @OnLockServices
    default void r9_2_aKilledHolderIsSucceeded(Kit kit, String key, KitClient waiter) {
        requireSucceeded(kit, key, waiter, kit.ttl(), kit.takeoverLimit());
    }

    /** If the holder's process is killed, the waiter does not wait for the end of a long ttl. */
    @LeaseRule(id = "9.2", proves = Capability.INSTANT_TAKEOVER)
    @Lane.Busy
    @OnLockServices
    default void r9_2_aKilledHolderIsSucceededAtOnceIfDeclared(Kit kit, String gone, KitClient waiter) {
        kit.require(Capability.INSTANT_TAKEOVER);
        requireSucceeded(kit, gone, waiter, kit.ttl(100), kit.takeoverBound());
    }

    private static void requireSucceeded(Kit kit, String key, KitClient waiter, Duration ttl, Duration bound) {
        try (OtherProcess holder = OtherProcess.client(kit.uri())) {
            holder.acquire(key, ttl);
            CompletableFuture<Lease> wait = waiter.waitFor(key);
            kit.pass(kit.ttl(0.1));
            assertFalse(wait.isDone(), "a wait while the holder's process lives");
            holder.kill();
            String story = "the process of a holder with a ttl of " + Durations.text(ttl) + " was killed";
            kit.await("the grant to the waiter after " + story, bound, wait::isDone);
        }
    }

    /** While nothing changes, a waiter sends no more requests per ttl than the provider declares. */
    @LeaseRule(id = "9.3", side = ENGINE)
    @OnLockServices
    default void r9_3_aWaiterKeepsToItsBudget(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        CompletableFuture<Lease> wait = waiter.waitFor(key);
        kit.pass(kit.ttl());
        int before = waiter.requests(Verb.ACQUIRE, Verb.INSPECT);
        int ttls = kit.times(10, 3);
        kit.pass(kit.ttl().multipliedBy(ttls));
        int budget = kit.traits().requestsPerTtlWaiting();
        assertThat(waiter.requests(Verb.ACQUIRE, Verb.INSPECT) - before)
                .as(
                        "requests of a waiter in %s ttl while the holder keeps its lease; declared are %s per ttl",
                        ttls, budget)
                .isLessThanOrEqualTo(ttls * budget + 1);
        assertTrue(lease.isHeld(), "the holder's lease");
        assertFalse(wait.isDone(), "the wait");
    }

    /** A lost notification delays a waiter, but does not block it: the waiter also has a timer. */
    @LeaseRule(id = "9.4", side = ENGINE)
    @OnLockServices
    default void r9_4_aLostNotificationOnlyDelays(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        CompletableFuture<Lease> wait = waiter.waitFor(key);
        waiter.provider().dropHints();
        kit.pass(kit.ttl(0.3));
        KitClient.release(lease);
        kit.await("the grant to a waiter whose notification was lost", kit.ttl().plus(kit.wakeUpBound()), wait::isDone);
    }

    @LeaseRule(id = "9.4", side = ENGINE)
    default void r9_4_aFalseNotificationGrantsNothing(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        CompletableFuture<Lease> wait = waiter.waitFor(key);
        for (int i = 0; i < 5; i++) {
            waiter.provider().forgeHint(key);
            kit.pass(kit.ttl(0.05));
            assertFalse(
                    wait.isDone(),
                    "a notification was taken as a grant while '%s' is held by %s".formatted(key, lease.token()));
        }
        assertTrue(lease.isHeld(), "the holder among false notifications");
        KitClient.release(lease);
        waiter.provider().forgeHint(key);
        waiter.provider().forgeHint(key);
        kit.awaitWakeUp("the grant after a repeated notification", kit.wakeUpBound(), wait::isDone);
        assertThat(waiter.inspect(key).leaseId())
                .as("the lease in the record after a repeated notification")
                .contains(wait.join().fence().leaseId());
    }

    /** A waiter whose network was cut for a while is woken by the next release. */
    @LeaseRule(id = "9.4", side = ENGINE)
    @OnLockServices
    default void r9_4_aWaiterIsWokenAfterTheNetworkHealed(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        CompletableFuture<Lease> wait = waiter.waitFor(key);
        waiter.provider().cut(Fault.REFUSE);
        kit.pass(kit.ttl());
        waiter.provider().heal();
        kit.pass(kit.ttl(0.5));
        int looks = waiter.requests(Verb.ACQUIRE, Verb.INSPECT);
        kit.await(
                "a look of the waiter by its timer",
                kit.ttl(2),
                () -> waiter.requests(Verb.ACQUIRE, Verb.INSPECT) > looks);
        KitClient.release(lease);
        kit.awaitWakeUp(
                "the grant to a waiter after its network healed: its watch was not re-established",
                kit.wakeUpBound(),
                wait::isDone);
    }

    @LeaseRule(id = "9.5", side = ENGINE)
    @OnLockServices
    default void r9_5_aTimeoutIsHonoured(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        Duration timeout = kit.ttl(0.6);
        Duration least = timeout.minusMillis(kit.times(1, 100));
        long start = kit.nanoTime();
        CompletableFuture<Lease> wait = waiter.leases().acquireAsync(waiter.spec(key), timeout);
        // noted when the wait ends, because this thread may wake up late
        CompletableFuture<Duration> took = wait.handle((granted, error) -> kit.since(start));
        kit.pass(least);
        kit.await("the end of a wait whose timeout has passed", soon(kit), took::isDone);
        assertThat(took.join()).as("a wait before its timeout of %s", timeout).isGreaterThan(least);
        assertThatThrownBy(wait::join, "what the caller is told at the timeout")
                .hasCauseInstanceOf(LeaseHeldByOtherException.class);
        assertTrue(lease.isHeld(), "the holder's lease");
    }

    @LeaseRule(id = "9.5", side = ENGINE)
    @OnLockServices
    default void r9_5_anInterruptIsHonoured(Kit kit, String key, KitClient holder, KitClient waiter) {
        Lease lease = holder.lease(key);
        CompletableFuture<Throwable> end = new CompletableFuture<>();
        try (LeaseClient leases = waiter.newEngine()) {
            Thread thread = new Thread(
                    () -> end.complete(catchThrowable(() -> leases.acquire(waiter.spec(key)))), "tck-waiter");
            thread.start();
            KitTime.real().passUntil(kit.timeout(), () -> waiter.requests(Verb.ACQUIRE) > 0);
            thread.interrupt();
            assertTrue(
                    KitTime.real().passUntil(soon(kit), end::isDone),
                    Duty.INTERRUPT.explain("whether the wait ends soon after its thread is interrupted"));
            assertInstanceOf(InterruptedException.class, end.join(), "how it ends");
        }
        assertTrue(lease.isHeld(), "the holder's lease");
    }

    /** One release does not bring every waiter to the back end again and again. */
    @LeaseRule(id = "9.5", side = ENGINE)
    @OnLockServices
    default void r9_5_aReleaseCausesNoStampede(Kit kit, String key, KitClient holder) {
        Lease lease = holder.lease(key);
        List<KitClient> clients = kit.clients("waiter", 10);
        List<CompletableFuture<Lease>> waits = IntStream.range(0, 50)
                .mapToObj(i -> clients.get(i % clients.size()).waitFor(key))
                .toList();
        IntSupplier sent = () -> clients.stream()
                .mapToInt(client -> client.requests(Verb.ACQUIRE, Verb.INSPECT))
                .sum();
        kit.pass(kit.ttl(0.1));
        int before = sent.getAsInt();
        KitClient.release(lease);
        kit.awaitWakeUp("a grant after the release", kit.wakeUpBound(), () -> granted(waits) > 0);
        kit.pass(kit.ttl(0.1));
        assertThat(sent.getAsInt() - before)
                .as("requests that one release caused with 50 waiters in 10 processes")
                .isLessThanOrEqualTo(
                        clients.size() * (REQUESTS_PER_RELEASE + kit.traits().requestsPerTtlWaiting()));
        assertEquals(1, granted(waits), "waiters that one release granted");
    }

    private static long granted(List<CompletableFuture<Lease>> waits) {
        return waits.stream().filter(CompletableFuture::isDone).count();
    }

    /** First come, first served, also among processes. */
    @LeaseRule(id = "9.5", side = ENGINE, proves = Capability.FAIR_QUEUE)
    @ShortRun
    @OnLockServices
    default void r9_5_theQueueIsFairIfDeclared(Kit kit, String key, KitClient holder) {
        kit.require(Capability.FAIR_QUEUE);
        Lease lease = holder.lease(key);
        List<CompletableFuture<Lease>> waits = new ArrayList<>();
        for (KitClient waiter : kit.clients("waiter", 5)) {
            waits.add(waiter.queueFor(key));
            kit.pass(kit.ttl(0.05));
        }
        for (int i = 0; i < waits.size(); i++) {
            int expected = i + 1;
            lease.close();
            kit.awaitWakeUp("the next grant", kit.wakeUpBound(), () -> granted(waits) == expected);
            assertTrue(waits.get(i).isDone(), "whether the wait that is the oldest was granted, number " + i);
            lease = waits.get(i).join();
        }
    }

    /** Callers that wait for a lease of their own client get the key one at a time, also if the answer to a release is lost. */
    @LeaseRule(id = "9.5", side = ENGINE)
    @ShortRun
    @OnLockServices
    default void r9_5_theCallersOfOneClientTakeTurns(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        List<CompletableFuture<Lease>> waits = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            waits.add(client.waitFor(key));
        }
        for (int i = 0; i < waits.size(); i++) {
            int expected = i + 1;
            if (i == 2) {
                client.provider().next(Verb.RELEASE, Fault.DROP_ANSWER);
            }
            lease.close();
            kit.awaitWakeUp("the next grant", kit.ttl(0.3).plus(kit.wakeUpBound()), () -> granted(waits) >= expected);
            assertEquals(expected, granted(waits), "callers that were granted after so many releases");
            Lease next = waits.get(i).join();
            assertThat(next.token()).as("the token of the next caller").isGreaterThan(lease.token());
            lease = next;
        }
    }

    /** Of four processes that wait again as soon as they have had the lease, none starves. */
    @LeaseRule(id = "9.5", side = ENGINE)
    @Lane.Busy
    default void r9_5_nobodyStarves(Kit kit, String key) {
        if (!kit.declares(Capability.PUSH_WATCH)) {
            kit.require(Capability.FAIR_QUEUE); // with neither, only the process that releases knows when to ask
        }
        Map<KitClient, Integer> grants = new LinkedHashMap<>();
        Map<KitClient, CompletableFuture<Lease>> waits = new LinkedHashMap<>();
        for (KitClient client : kit.clients("waiter", 4)) {
            grants.put(client, 0);
            waits.put(client, client.waitFor(key));
        }
        int rounds = kit.times(1_000, 100);
        Duration atMost = kit.ttl().plus(kit.wakeUpBound());
        for (int round = 0; round < rounds; round++) {
            BooleanSupplier granted = () -> waits.values().stream().anyMatch(CompletableFuture::isDone);
            kit.awaitWakeUp("a grant to one of four waiters in round " + round, atMost, granted);
            KitClient winner = waits.entrySet().stream()
                    .filter(wait -> wait.getValue().isDone())
                    .map(Map.Entry::getKey)
                    .findFirst()
                    .orElseThrow();
            grants.merge(winner, 1, Integer::sum);
            Lease lease = waits.put(winner, winner.waitFor(key)).join();
            lease.close();
        }
        assertThat(grants.values())
                .as("grants of each process in %s rounds", rounds)
                .allSatisfy(count -> assertThat(count).isGreaterThanOrEqualTo(rounds / 100));
    }
}
