package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/** Groups 5 to 7: how long a lease is valid, how its holder keeps it, and how it gives the lease back. */
interface LifeRules {

    /** The share of the ttl that a holder with the default margin uses: its window. */
    double WINDOW = 0.80;

    /** The window is counted from before the acquire was sent. A slow answer never makes it longer. */
    @LeaseRule(id = "5.1", side = ENGINE)
    @OnLockServices
    default void r5_1_aSlowAnswerDoesNotLengthenTheWindow(Kit kit, KitClient client) {
        requireShorterWindows(kit, client);
    }

    /** The later the answer to an acquire comes, the less of the window is left. */
    static void requireShorterWindows(Kit kit, KitClient client) {
        double late = kit.time().isVirtual() ? 0.79 : 0.7; // real requests and threads take their part of the window
        for (double share : new double[] {0, 0.1, 0.5, late}) {
            AtomicLong applied = answerLate(kit, client, Verb.ACQUIRE, share);
            Lease lease = client.lease(kit.key("slow-" + share));
            requireWithinWindow(lease, client, applied, kit.ttl(WINDOW), "whose answer took " + share + " ttl");
            kit.pass(kit.ttl(WINDOW - share));
            assertFalse(
                    lease.isHeld(),
                    "isHeld() %s ttl after the request was sent, answered after %s ttl".formatted(WINDOW, share));
            client.provider().heal();
        }
    }

    @LeaseRule(id = "5.1", side = ENGINE)
    @OnLockServices
    default void r5_1_theWindowLeavesTheMargin(Kit kit, KitClient client) {
        for (double margin : new double[] {0.20, 0.33, 0.50}) {
            AtomicLong applied = answerLate(kit, client, Verb.ACQUIRE, 0);
            LeaseSpec spec = client.spec(kit.key("margin-" + margin)).margin(margin);
            Duration window = kit.ttl().minus(kit.ttl(margin));
            requireWithinWindow(client.lease(spec), client, applied, window, "with a margin of " + margin);
            client.provider().heal();
        }
    }

    /** The window is counted from before the last heartbeat was sent. A slow answer never makes it longer. */
    @LeaseRule(id = "5.1", side = ENGINE)
    @OnLockServices
    default void r5_1_aSlowHeartbeatDoesNotLengthenTheWindow(Kit kit, KitClient client) {
        for (double share : new double[] {0.1, 0.3, 0.5}) {
            Lease lease = client.lease(kit.key("slow-heartbeat-" + share));
            AtomicLong applied = answerLate(kit, client, Verb.HEARTBEAT, share);
            kit.await("a heartbeat", kit.ttl(0.5 + share), () -> applied.get() != 0 && lease.isHeld());
            requireWithinWindow(lease, client, applied, kit.ttl(WINDOW), "whose heartbeat took " + share + " ttl");
            client.provider().heal();
            lease.close();
        }
    }

    /** Delays the answer to the next request, and cuts the network meanwhile. Returns when the request was applied. */
    private static AtomicLong answerLate(Kit kit, KitClient client, Verb verb, double share) {
        AtomicLong applied = new AtomicLong();
        client.provider().after(verb, () -> {
            applied.set(client.clock().nanoTime());
            client.provider().cut(Fault.DROP_REQUEST);
            kit.pass(kit.ttl(share));
        });
        return applied;
    }

    /** The request was sent at the latest when the back end applied it. */
    private static void requireWithinWindow(
            Lease lease, KitClient client, AtomicLong applied, Duration window, String which) {
        Duration since = Duration.ofNanos(client.clock().nanoTime() - applied.get());
        Duration left = window.minus(since);
        assertThat(lease.remaining())
                .as(
                        "remaining() of a lease %s: at most %s counted from before the request was sent, which is more than %s ago",
                        which, window, since)
                .isLessThanOrEqualTo(left.isNegative() ? Duration.ZERO : left);
    }

    /** If the answer to an acquire comes after the window, the engine gives the grant back and reports it as too late. */
    @LeaseRule(id = "5.2", side = ENGINE)
    @OnLockServices
    default void r5_2_anAnswerAfterTheWindowIsNoGrant(Kit kit, String key, KitClient client) {
        requireNoGrantAfterTheWindow(kit, key, client);
        assertThat(client.events(LeaseEvent.Granted.class))
                .as("grants reported")
                .isEmpty();
        kit.await(
                "the report of a grant that came too late",
                kit.ttl(),
                () -> client.events(LeaseEvent.Refused.class).stream()
                        .anyMatch(event -> event.outcome() == LeaseEvent.Refused.Outcome.TOO_LATE));
        kit.await("the release of a grant that came too late", kit.ttl(), () -> client.isFree(key));
    }

    static void requireNoGrantAfterTheWindow(Kit kit, String key, KitClient client) {
        client.provider().after(Verb.ACQUIRE, () -> kit.pass(kit.ttl(0.9)));
        assertThatThrownBy(
                        () -> client.leases().tryAcquire(client.spec(key)),
                        "the outcome of an acquire answered 0.9 ttl after it was sent")
                .isInstanceOf(LeaseUnavailableException.class);
    }

    /** isHeld() turns false at the end of the window without network, timers or threads. */
    @LeaseRule(id = "5.3", side = ENGINE)
    @OnLockServices
    default void r5_3_isHeldNeedsNoThread(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        client.clock().stop();
        kit.pass(lease.remaining().minusMillis(1));
        if (kit.time().isVirtual()) {
            assertTrue(lease.isHeld(), "isHeld() 1 ms before the end of the window");
        }
        kit.pass(Duration.ofMillis(1));
        assertFalse(lease.isHeld(), "isHeld() at the end of the window, while no timer runs");
        assertThat(lease.remaining()).as("remaining() at the end of the window").isZero();
        client.clock().resume();
        assertFalse(lease.isHeld(), "isHeld() after timers run again");
    }

    @LeaseRule(id = "5.3", side = ENGINE)
    @OnLockServices
    default void r5_3_theLossIsReportedOnce(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        CompletableFuture<LossReason> ended = lease.ended().toCompletableFuture();
        client.provider().cut(Fault.DROP_REQUEST);
        kit.await("the loss, with the reason", kit.ttl(), ended::isDone);
        assertThat(ended).isCompletedWithValue(LossReason.EXPIRED);
        kit.pass(kit.ttl());
        assertThat(client.events(LeaseEvent.Lost.class))
                .as("lost events of one lease")
                .extracting(LeaseEvent.Lost::fence)
                .containsExactly(lease.fence());
        assertEquals(LeaseState.LOST, lease.state());
    }

    /** A lease without heartbeats is not granted to the next client before its window ends, and is by ttl + bound. */
    @LeaseRule(id = "5.4")
    @OnLockServices
    default void r5_4_takeoverComesNeitherEarlyNorLate(Kit kit, String key, KitClient holder, KitClient contender) {
        long before = kit.nanoTime();
        holder.grant(key);
        contender.takeOver(key);
        assertThat(kit.since(before))
                .as("time from a grant without heartbeats to the next: its holder believes in it for a window")
                .isGreaterThanOrEqualTo(kit.ttl(WINDOW));
    }

    /** The same holds for a contender that tries every millisecond. */
    @LeaseRule(id = "5.4")
    @OnLockServices
    default void r5_4_anEagerContenderIsNotGrantedEarly(Kit kit, String key, KitClient holder, KitClient contender) {
        long before = kit.nanoTime();
        holder.grant(key);
        contender.requireRefused(key, "a contender's first look");
        kit.pass(kit.ttl(WINDOW).minusMillis(20));
        Duration limit = kit.takeoverLimit().plus(kit.ttl(1 - WINDOW));
        while (!(contender.tryAcquire(key) instanceof Granted)) {
            assertThat(kit.since(before))
                    .as("waiting for the expiry of a lease without heartbeats: at the latest at ttl + bound")
                    .isLessThan(limit);
            kit.pass(Duration.ofMillis(1));
        }
        assertThat(kit.since(before))
                .as("time from a grant without heartbeats to the next")
                .isGreaterThanOrEqualTo(kit.ttl(WINDOW));
    }

    /** A heartbeat postpones the takeover by its full ttl, also for a contender that saw the lease before. */
    @LeaseRule(id = "5.4")
    @OnLockServices
    default void r5_4_aHeartbeatPostponesTheTakeover(Kit kit, String key, KitClient holder, KitClient contender) {
        LeaseGuard guard = holder.grant(key);
        contender.requireRefused(key, "a contender's first look");
        kit.pass(kit.ttl(0.7));
        long sent = kit.nanoTime();
        holder.requireKept(guard, "a heartbeat in time");
        kit.pass(kit.ttl(0.4));
        contender.takeOver(key);
        assertThat(kit.since(sent))
                .as(
                        "time from the last heartbeat to the next grant: the contender must count again from each heartbeat")
                .isGreaterThanOrEqualTo(kit.ttl(WINDOW));
    }

    /** An expired lease is never revived, also if no other client took it: its holder has acted on the loss. */
    @LeaseRule(id = "5.5")
    default void r5_5_anExpiredLeaseIsNotRevived(Kit kit, String key, KitClient holder) {
        LeaseGuard guard = holder.grant(key);
        kit.pass(kit.takeoverLimit());
        holder.requireLost(guard, "a heartbeat after the lease's ttl: it must not revive the lease");
    }

    @LeaseRule(id = "5.5")
    default void r5_5_aDelayedHeartbeatRevivesNothing(String key, KitClient holder, KitClient taker) {
        LeaseGuard guard = holder.grant(key);
        holder.requireNoAnswer(Verb.HEARTBEAT, Fault.HOLD_REQUEST, () -> holder.heartbeat(guard));
        LeaseGuard next = taker.takeOver(key);
        LeaseRecord before = taker.inspect(key);
        holder.provider().deliverHeld();
        assertEquals(
                before, taker.inspect(key), "the taker's record after the old holder's heartbeat was delivered late");
        holder.requireLost(guard, "a heartbeat of a lease that was taken: it must not revive the lease");
        taker.requireKept(next, "the taker's heartbeat");
    }

    /** A heartbeat leaves token, lease id and ttl as they are. 50 heartbeats keep a lease for 10 ttl. */
    @LeaseRule(id = "6.1")
    @OnLockServices
    default void r6_1_fiftyHeartbeatsKeepALeaseForTenTtl(Kit kit, String key, KitClient holder, KitClient contender) {
        LeaseGuard guard = holder.grant(key);
        for (int i = 1; i <= kit.times(50, 15); i++) {
            kit.pass(kit.ttl(0.2));
            LeaseGuard kept = holder.requireKept(guard, "heartbeat " + i + ", one every 0.2 ttl");
            assertEquals(guard.fence(), kept.fence(), "key, token and lease id after a heartbeat");
            assertEquals(guard.ttl(), kept.ttl(), "a grant's ttl never changes");
            contender.requireRefused(key, "a contender after heartbeat " + i);
        }
    }

    /** If a heartbeat fails, or its answer is lost, the holder loses nothing: the next heartbeat succeeds. */
    @LeaseRule(id = "6.2", side = ENGINE)
    @Lane.Early
    @OnLockServices
    default void r6_2_oneHeartbeatWithoutAnswerLosesNothing(Kit kit) {
        for (Fault fault : List.of(Fault.REFUSE, Fault.DROP_REQUEST, Fault.DROP_ANSWER)) {
            KitClient client = kit.client("holder-" + fault);
            Lease lease = client.lease(kit.key("blip-" + fault));
            client.provider().next(Verb.HEARTBEAT, fault);
            kit.await(
                    "a missed heartbeat",
                    kit.ttl(0.5),
                    () -> !client.events(LeaseEvent.BeatMissed.class).isEmpty());
            kit.await(
                    "a heartbeat that succeeds after " + fault,
                    kit.ttl(0.5),
                    () -> !client.events(LeaseEvent.Extended.class).isEmpty());
            assertTrue(lease.isHeld(), "isHeld() after one heartbeat met " + fault);
            kit.pass(kit.ttl(1.5));
            kit.await( // in real time, another heartbeat may be slow just now
                    "a lease that is safe again long after one heartbeat met " + fault,
                    kit.ttl(0.5),
                    () -> lease.state() == LeaseState.SAFE);
        }
    }

    @LeaseRule(id = "6.2", side = ENGINE)
    @ShortRun
    @OnLockServices
    default void r6_2_aHeartbeatWithALostAnswerIsRepeated(String key, KitClient client) {
        LeaseGuard guard = client.grant(key);
        client.requireNoAnswer(Verb.HEARTBEAT, Fault.DROP_ANSWER, () -> client.heartbeat(guard));
        client.requireNoAnswer(Verb.HEARTBEAT, Fault.DROP_REQUEST, () -> client.heartbeat(guard));
        client.provider().next(Verb.HEARTBEAT, Fault.DUPLICATE);
        client.requireKept(guard, "a doubled heartbeat of the grant's first guard");
        client.requireKept(guard, "a heartbeat of the grant's first guard");
    }

    /** After release, loss or close, no heartbeat leaves the client. Otherwise a key would stay locked without a holder. */
    @LeaseRule(id = "6.3", side = ENGINE)
    @OnLockServices
    default void r6_3_noHeartbeatLeavesAfterTheEnd(Kit kit) {
        KitClient released = kit.client("holder until RELEASE");
        KitClient lost = kit.client("holder until LOSS");
        KitClient closed = kit.client("holder until CLOSE");
        Lease releasedLease = released.lease(kit.key("ended-RELEASE"));
        Lease lostLease = lost.lease(kit.key("ended-LOSS"));
        assertTrue(closed.lease(kit.key("ended-CLOSE")).isHeld());
        kit.pass(kit.ttl());
        lost.provider().cut(Fault.DROP_REQUEST);
        kit.pass(kit.ttl());
        assertFalse(lostLease.isHeld(), "a lease cut off for one ttl");
        lost.provider().heal();
        releasedLease.close();
        closed.leases().close();
        Map<KitClient, Integer> sent = new LinkedHashMap<>();
        List.of(released, lost, closed).forEach(client -> sent.put(client, client.requests(Verb.HEARTBEAT)));
        kit.pass(kit.ttl());
        sent.forEach((client, before) -> assertEquals(
                before,
                client.requests(Verb.HEARTBEAT),
                "heartbeats sent within 5 periods after the end, by the " + client.holder()));
    }

    @LeaseRule(id = "6.3", side = ENGINE)
    default void r6_3_aHeartbeatUnderWayAtTheReleaseHasNoEffect(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        client.provider().next(Verb.HEARTBEAT, Fault.HOLD_REQUEST);
        kit.await("a heartbeat that is held back", kit.ttl(0.5), () -> client.requests(Verb.HEARTBEAT) > 0);
        lease.close();
        LeaseRecord released = client.inspect(key);
        assertFalse(released.namesLease(), "whether the released record names a lease");
        client.provider().deliverHeld();
        assertEquals(released, client.inspect(key), "the record after a heartbeat that the release overtook");
        assertFalse(lease.isHeld(), "isHeld() of the released lease");
    }

    /** One stuck heartbeat does not delay those of other leases, and a second try keeps its own lease. */
    @LeaseRule(id = "6.4", side = ENGINE)
    @OnLockServices
    default void r6_4_oneStuckHeartbeatDelaysNoOthers(Kit kit, KitClient client, KitClient contender) {
        Lease stuck = client.lease(client.spec(kit.key("stuck")).heartbeatPeriod(kit.ttl(0.05)));
        AtomicBoolean over = new AtomicBoolean();
        client.provider().after(Verb.HEARTBEAT, () -> {
            long began = kit.nanoTime();
            kit.time()
                    .passUntil(kit.ttl(3), () -> over.get() || kit.since(began).compareTo(kit.ttl(3)) >= 0);
        });
        List<Lease> others = IntStream.range(0, 50)
                .mapToObj(i -> client.lease(kit.key("other-" + i)))
                .toList();
        kit.pass(kit.ttl(2));
        assertThat(others)
                .as("leases beside one whose heartbeat got stuck for 3 ttl")
                .allMatch(Lease::isHeld, "still held");
        contender.requireRefused(others.get(0).key(), "an attempt to take one of them");
        assertTrue(stuck.isHeld(), "the lease whose heartbeat got stuck, and whose next ones were answered");
        IntSupplier ended = () -> client.events(LeaseEvent.Extended.class).size()
                + client.events(LeaseEvent.BeatMissed.class).size();
        if (kit.time().isVirtual()) { // no heartbeat comes due any more, but answers of a server take real time
            boolean unused = KitTime.real()
                    .passUntil(Duration.ofSeconds(2), () -> client.requests(Verb.HEARTBEAT) <= ended.getAsInt());
        }
        int answered = ended.getAsInt();
        assertThat(client.requests(Verb.HEARTBEAT))
                .as("heartbeats sent, of which %d ended or were overdue", answered)
                .isLessThanOrEqualTo(answered + kit.times(0, 1 + others.size()));
        over.set(true);
    }

    /** If every answer is late, 64 heartbeats take much less time than one after the other. */
    @LeaseRule(id = "6.4", side = ENGINE, proves = Capability.BATCHED_HEARTBEATS)
    default void r6_4_manyHeartbeatsTakeAboutAsLongAsOneIfDeclared(Kit kit, KitClient holder)
            throws InterruptedException {
        kit.require(Capability.BATCHED_HEARTBEATS);
        int count = 64;
        Duration late = Duration.ofMillis(100);
        Duration oneByOne = late.multipliedBy(count);
        FaultProxy proxy = kit.fixture().proxy();
        Set<SharedHeartbeat> shared = new HashSet<>(); // one for each server
        for (int i = 0; i < count; i++) {
            AcquireRequest request = holder.request(kit.key("shared-" + i), 0);
            LeaseGuard guard = holder.grant(request.withTtl(oneByOne.multipliedBy(20))); // longer than the test takes
            StillHeld held = assertInstanceOf(
                    StillHeld.class,
                    holder.provider().heartbeat(new Heartbeat(guard, 1, true), oneByOne),
                    "a heartbeat that may be shared");
            assertThat(held.sharedBy()).as("what extends the lease from now on").isPresent();
            shared.add(held.sharedBy().orElseThrow());
        }
        proxy.delay(FaultProxy.Direction.TO_CLIENT, late, late);
        long sent = System.nanoTime();
        for (SharedHeartbeat each : shared) {
            assertThat(each.send(oneByOne))
                    .as("leases that need heartbeats of their own")
                    .isEmpty();
        }
        Duration took = Duration.ofNanos(System.nanoTime() - sent);
        proxy.heal();
        assertThat(took)
                .as("shared heartbeats of %d leases while each answer is %s late", count, late)
                .isLessThan(oneByOne.dividedBy(2));
    }

    /** isHeld() is false before the release is sent: the next holder may start at the moment when the request arrives. */
    @LeaseRule(id = "7.1")
    @OnLockServices
    default void r7_1_theLeaseIsOverBeforeTheRequestIsSent(String key, KitClient client) {
        Lease lease = client.lease(key);
        AtomicReference<LeaseState> atSend = new AtomicReference<>(LeaseState.SAFE);
        client.provider().before(Verb.RELEASE, () -> atSend.set(lease.isHeld() ? LeaseState.SAFE : lease.state()));
        KitClient.release(lease);
        assertEquals(LeaseState.RELEASED, atSend.get(), "the lease's state when the release was sent");
    }

    /** A release frees the key at once. Term and generation stay. */
    @LeaseRule(id = "7.1")
    @ShortRun
    default void r7_1_theKeyIsFreeAtOnce(String key, KitClient holder, KitClient next) {
        LeaseGuard guard = holder.inTerm(5).grant(key);
        assertEquals(new ReleaseResult.Released(), holder.release(guard), "the holder's release");
        LeaseRecord record = holder.inspect(key);
        assertFalse(record.namesLease(), "whether the released record names a lease");
        assertEquals(5, record.term(), "term after release");
        assertEquals(guard.token().generation(), record.generation(), "generation after release: it must stay");
        next.inTerm(5).grant(key);
    }

    /** A second release, and a release after a lost answer, are answered with Released. */
    @LeaseRule(id = "7.2")
    @OnLockServices
    default void r7_2_releaseIsRepeatable(String key, KitClient holder) {
        LeaseGuard guard = holder.grant(key);
        holder.requireNoAnswer(Verb.RELEASE, Fault.DROP_ANSWER, () -> holder.release(guard));
        ReleaseResult released = new ReleaseResult.Released();
        assertEquals(released, holder.release(guard), "a release repeated after its answer was lost");
        assertEquals(released, holder.release(guard), "a third release");
        Lease lease = holder.lease(key);
        holder.provider().next(Verb.RELEASE, Fault.DROP_ANSWER);
        KitClient.release(lease);
        KitClient.release(lease);
        assertTrue(holder.isFree(key), "whether the key is free after the engine released it");
    }

    /** A release by an old lease, or by a lease id that was never granted, frees no key. */
    @LeaseRule(id = "7.2")
    @ShortRun
    @OnLockServices
    default void r7_2_onlyTheHolderFreesTheKey(String key, KitClient first, KitClient second) {
        LeaseId stale = first.grant(key).leaseId();
        LeaseGuard current = second.takeOver(key);
        first.requireNotHeld(key, stale, "a release by the lease that held the key before");
        first.requireNotHeld(key, LeaseId.random(), "a release by a lease id that never held the key");
        second.requireKept(current, "the holder's heartbeat after releases by others: they must free nobody");
    }

    /** A release that cannot reach the back end ends in bounded time and fails. The key is free when the lease expires. */
    @LeaseRule(id = "7.3", side = ENGINE)
    @OnLockServices
    default void r7_3_aReleaseThatFailsSaysSo(Kit kit, String key, KitClient holder, KitClient contender) {
        Lease lease = holder.lease(key);
        holder.provider().cut(Fault.DROP_REQUEST);
        long start = holder.clock().nanoTime();
        assertThatThrownBy(lease::release, "a release that reached nobody says so")
                .isInstanceOfAny(LeaseUnavailableException.class, LeaseOutcomeUnknownException.class);
        assertThat(Duration.ofNanos(holder.clock().nanoTime() - start))
                .as("time until a release gave up")
                .isLessThanOrEqualTo(kit.ttl());
        assertFalse(lease.isHeld(), "isHeld() after a release that reached nobody");
        LeaseGuard next = contender.takeOver(key);
        holder.provider().heal();
        kit.pass(kit.ttl(0.5));
        contender.requireKept(next, "the next holder, after the old one can be reached again");
    }
}
