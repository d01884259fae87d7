package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;
import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.internal.harness.OtherProcess;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** Groups 10 and 11: faults of the network, of the back end, of single messages, and of clocks. */
interface FaultRules {

    /** Lets time pass in small steps. At none of them may the holder and the waiter believe that they hold the key. */
    private static void passExclusively(Kit kit, double ttls, Lease lease, CompletableFuture<Lease> wait) {
        Duration duration = kit.ttl(ttls);
        long start = kit.nanoTime();
        for (Duration left = duration; left.compareTo(Duration.ZERO) > 0; left = duration.minus(kit.since(start))) {
            Duration step = duration.dividedBy(50);
            kit.pass(Durations.min(left, step));
            assertFalse(
                    lease.isHeld() && wait.isDone() && wait.join().isHeld(),
                    "two clients believe at the same time that they hold '%s'".formatted(lease.key()));
        }
    }

    /** A holder keeps its lease if the back end is silent for less than the window. If the silence is longer, the lease is lost by then. */
    @LeaseRule(id = "10.1", side = ENGINE)
    @Lane.Early
    @OnLockServices
    default void r10_1_aHolderOutlivesASilenceShorterThanItsWindow(Kit kit, KitClient holder, KitClient waiter) {
        List<FlakyProvider> networks = List.of(holder.provider(), waiter.provider());
        requireOutlived(kit, holder, waiter, 0.45, 3, (lease, story) -> {
            networks.forEach(network -> network.cut(Fault.HOLD_REQUEST));
            story.run();
            networks.forEach(FlakyProvider::heal);
            networks.forEach(network -> network.deliverHeldPaced(() -> awaitOverdueHeartbeat(kit, lease)));
        });
    }

    /** Each held request becomes a new write. In real time, a heartbeat would lose against one after the other, and so the silence would go on. */
    private static void awaitOverdueHeartbeat(Kit kit, Lease lease) {
        if (!kit.time().isVirtual()) {
            kit.await(
                    "a heartbeat, or the end of the lease,",
                    kit.ttl(),
                    () -> !lease.isHeld() || lease.remaining().compareTo(kit.ttl(0.5)) > 0);
        }
    }

    /** The same holds if the back end itself stands still. */
    @LeaseRule(id = "10.1", side = ENGINE)
    @Lane.WholeServer
    @Lane.Early
    @OnLockServices
    default void r10_1_aHolderOutlivesAPauseOfTheBackEnd(Kit kit, KitClient holder, KitClient waiter) {
        requireOutlived(kit, holder, waiter, 0.3, 1, (lease, story) -> kit.whilePaused(story));
    }

    private static void requireOutlived(
            Kit kit,
            KitClient holder,
            KitClient waiter,
            double shorter,
            double longer,
            BiConsumer<Lease, Runnable> inSilence) {
        Lease lease = holder.lease(kit.key("silence"));
        CompletableFuture<Lease> wait = waiter.waitFor(lease.key());
        kit.pass(kit.ttl(0.5));
        inSilence.accept(lease, () -> passExclusively(kit, shorter, lease, wait));
        passExclusively(kit, 1, lease, wait);
        assertTrue(lease.isHeld(), "the lease after a silence of " + shorter + " ttl");
        inSilence.accept(lease, () -> {
            passExclusively(kit, 1, lease, wait);
            assertFalse(lease.isHeld(), "the lease after a silence of one ttl: its window is over");
            passExclusively(kit, longer - 1, lease, wait);
            assertFalse(wait.isDone(), "a wait while the back end is silent");
        });
        kit.await(
                "the grant to the waiter after the silence",
                Durations.max(kit.ttl(3), kit.takeoverLimit().plus(kit.ttl())),
                wait::isDone);
        assertFalse(lease.isHeld(), "the old lease after the silence");
    }

    /** After a restart of the back end, record, term, generation and lease ids are as before, and the clients reconnect. */
    @LeaseRule(id = "10.2", level = OPTIONAL, proves = Capability.SURVIVES_RESTART)
    @Lane.WholeServer
    default void r10_2_aRestartForgetsNothing(Kit kit) {
        kit.require(Capability.SURVIVES_RESTART);
        requireKept(kit, "a restart", () -> kit.fixture().restartBackend());
    }

    /** The same holds after each of 20 kills of the back end. */
    @LeaseRule(id = "10.2", level = OPTIONAL, proves = Capability.SURVIVES_RESTART)
    @Lane.WholeServer
    @Lane.Early
    default void r10_2_aKillForgetsNothing(Kit kit) {
        kit.require(Capability.SURVIVES_RESTART);
        for (int kill = 1; kill <= 20; kill++) {
            requireKept(kit, "kill " + kill, () -> kit.fixture().killBackend());
        }
    }

    private static void requireKept(Kit kit, String what, Runnable fault) {
        KitClient client = kit.client("client");
        LeaseGuard live = client.takeOver(kit.key("live"));
        LeaseGuard ended = client.takeOver(kit.key("free"));
        client.release(ended);
        LeaseRecord before = client.inspect(live.key());
        LeaseRecord freeBefore = client.inspect(ended.key());
        fault.run();
        kit.await("the client's reconnection after " + what, kit.timeout(), () -> {
            try {
                return client.inspect(live.key()).generation() > 0;
            } catch (LeaseUnavailableException e) {
                return false;
            }
        });
        assertEquals(freeBefore, client.inspect(ended.key()), "the record of a free key after " + what);
        LeaseRecord after = client.inspect(live.key());
        assertEquals(before.generation(), after.generation(), "the generation after " + what);
        assertEquals(before.term(), after.term(), "the term after " + what);
        assertEquals(before.leaseId(), after.leaseId(), "the lease id after " + what);
        client.release(client.grant(ended.key()));
        client.release(live);
    }

    /** A holder that is cut off loses its lease at the end of its window. Then a waiter is granted, and the old lease stays lost. */
    @LeaseRule(id = "10.3", side = ENGINE)
    @Lane.Early
    @OnLockServices
    default void r10_3_aHolderThatIsCutOffIsLostAndStaysLost(Kit kit) {
        for (Fault fault : List.of(Fault.DROP_REQUEST, Fault.DROP_ANSWER)) {
            String key = kit.key("cut-" + fault);
            KitClient holder = kit.client("holder-" + fault);
            Lease lease = holder.lease(key);
            CompletableFuture<Lease> wait = kit.client("waiter-" + fault).waitFor(key);
            kit.pass(kit.ttl(0.3));
            holder.provider().cut(fault);
            passExclusively(kit, 0.85, lease, wait);
            assertFalse(lease.isHeld(), "a holder that is cut off (" + fault + ") for longer than its window");
            kit.await(
                    "the grant to the other side of the cut (" + fault + ")",
                    kit.ttl(1.4).plus(kit.takeoverBound()),
                    wait::isDone);
            holder.provider().heal();
            KitClient.release(lease);
            kit.pass(kit.ttl(0.5));
            assertEquals(LeaseState.LOST, lease.state(), "the old lease once healed (" + fault + ")");
            assertTrue(wait.join().isHeld(), "the new holder after the old one healed and released (" + fault + ")");
        }
    }

    /** A slow grant has a shorter window. An answer that takes 0.9 ttl is later than the window, and no grant. */
    @LeaseRule(id = "10.4", side = ENGINE)
    @OnLockServices
    default void r10_4_aSlowGrantIsNoGrant(Kit kit, KitClient slow) {
        LifeRules.requireShorterWindows(kit, slow);
        LifeRules.requireNoGrantAfterTheWindow(kit, kit.key("too-slow"), slow);
    }

    /** If each heartbeat takes a random time in both directions, holder and waiter never believe at the same time. */
    @LeaseRule(id = "10.4", side = ENGINE)
    @Lane.Early
    @OnLockServices
    default void r10_4_jitterCausesNoOverlap(Kit kit, String key, KitClient holder, KitClient waiter) {
        for (int round = 0; round < kit.times(30, 2); round++) {
            Lease lease = holder.lease(key);
            CompletableFuture<Lease> wait = waiter.waitFor(key);
            for (int i = 0; i < 6; i++) {
                Duration there = kit.ttl(0.45 * kit.random().nextDouble());
                Duration back = kit.ttl(0.45 * kit.random().nextDouble());
                holder.provider().before(Verb.HEARTBEAT, () -> kit.pass(there));
                holder.provider().after(Verb.HEARTBEAT, () -> kit.pass(back));
            }
            passExclusively(kit, 3, lease, wait);
            holder.provider().heal();
            lease.close();
            kit.await("the grant to the waiter", kit.ttl().plus(kit.takeoverLimit()), wait::isDone);
            wait.join().close();
        }
    }

    /** A network that passes one byte at a time is slow, and a holder keeps its lease over it. */
    @LeaseRule(id = "10.4", side = ENGINE)
    default void r10_4_oneByteAtATimeIsOnlySlow(Kit kit, String key, KitClient holder, KitClient waiter) {
        FaultProxy proxy = kit.fixture().proxy();
        proxy.throttle(Duration.ofNanos(50_000));
        try {
            Lease lease = holder.lease(key);
            CompletableFuture<Lease> wait = waiter.waitFor(key);
            passExclusively(kit, 2, lease, wait);
            assertTrue(lease.isHeld(), "a lease over a network that passes one byte at a time");
        } finally {
            proxy.heal();
        }
    }

    /** If the answer to an acquire is lost and the same attempt is repeated, it gets the same token, and counts once. */
    @LeaseRule(id = "10.5")
    @ShortRun
    default void r10_5_aRepeatedAttemptCountsOnce(Kit kit, KitClient client) {
        for (int lost = 1; lost <= 3; lost++) {
            String key = kit.key("repeated-" + lost);
            LeaseGuard before = client.grant(key);
            client.release(before);
            long next = before.token().generation() + 1;
            AcquireRequest request = client.request(key, before.token().generation());
            for (int i = 1; i <= lost; i++) {
                client.requireNoAnswer(Verb.ACQUIRE, Fault.DROP_ANSWER, () -> client.acquire(request));
                long counted = client.inspect(key).generation();
                assertEquals(next, counted, "an attempt sent " + i + " times must count one generation");
            }
            FencingToken token = client.grant(request).token();
            assertEquals(
                    next, token.generation(), "a repeated attempt must be answered with the token of its first grant");
            assertEquals(token, client.grant(request).token(), "the token of an attempt repeated once more");
        }
    }

    /** If the answer to an acquire is lost and the attempt is given up, the key is free within ttl + bound. */
    @LeaseRule(id = "10.6")
    @OnLockServices
    default void r10_6_anAttemptGivenUpFreesTheKey(String key, KitClient quitter, KitClient other) {
        quitter.requireNoAnswer(Verb.ACQUIRE, Fault.DROP_ANSWER, () -> quitter.acquire(quitter.request(key, 0)));
        other.takeOver(key);
    }

    @LeaseRule(id = "10.6")
    @OnLockServices
    default void r10_6_theClientCleansUpWhatItGivesUp(Kit kit, String key, KitClient quitter, KitClient other) {
        for (int i = 0; i < 10; i++) {
            quitter.provider().next(Verb.ACQUIRE, Fault.DROP_ANSWER);
        }
        assertThatThrownBy(
                        () -> quitter.leases().tryAcquire(quitter.spec(key)), "an acquire whose answers are all lost")
                .isInstanceOfAny(LeaseUnavailableException.class, LeaseOutcomeUnknownException.class);
        kit.await(
                "lost answers were treated as a failure without clean-up: that the key is free again",
                kit.ttl(0.5),
                () -> other.isFree(key));
        other.grant(key);
    }

    /** A request that is delivered late gets no key that was used since, and no key that its client gave up. */
    @LeaseRule(id = "10.6")
    default void r10_6_aRequestDeliveredLateHarmsNobody(Kit kit, String key, KitClient late, KitClient other) {
        late.requireNoAnswer(Verb.ACQUIRE, Fault.HOLD_REQUEST, () -> late.acquire(late.request(key, 0)));
        other.release(other.grant(key));
        LeaseRecord free = other.inspect(key);
        late.provider().deliverHeld();
        assertEquals(
                free.leaseId(),
                other.inspect(key).leaseId(),
                "a request of an older generation was granted when it came late");
        AcquireRequest given = late.request(key, free.generation());
        late.requireNoAnswer(Verb.ACQUIRE, Fault.HOLD_REQUEST, () -> late.acquire(given));
        late.release(key, given.leaseId());
        late.provider().deliverHeld();
        assertTrue(other.isFree(key), "an attempt that was given up was granted when its request came late");
        AcquireRequest overtaken = late.request(key, free.generation());
        late.requireNoAnswer(Verb.ACQUIRE, Fault.HOLD_REQUEST, () -> late.acquire(overtaken));
        LeaseGuard guard = other.grant(key);
        kit.pass(kit.ttl(0.3));
        late.provider().deliverHeld();
        other.requireKept(guard, "the holder after another's request came late");
    }

    @LeaseRule(id = "10.7")
    @ShortRun
    default void r10_7_aDoubledRequestCountsOnce(String key, KitClient client) {
        LeaseGuard before = client.grant(key);
        client.provider().next(Verb.RELEASE, Fault.DUPLICATE);
        client.release(before);
        assertTrue(client.isFree(key), "free after a doubled release");
        client.provider().next(Verb.ACQUIRE, Fault.DUPLICATE);
        LeaseGuard guard = client.grant(client.request(key, before.token().generation()));
        long next = before.token().generation() + 1;
        assertEquals(next, guard.token().generation(), "a doubled acquire must count one generation");
        client.provider().next(Verb.HEARTBEAT, Fault.DUPLICATE);
        client.requireKept(guard, "a doubled heartbeat");
        LeaseRecord record = client.inspect(key);
        assertThat(record.leaseId()).as("the lease after a doubled heartbeat").contains(guard.leaseId());
        assertEquals(next, record.generation(), "the generation");
    }

    @LeaseRule(id = "10.7")
    default void r10_7_anOldRequestDeliveredLastChangesNothing(Kit kit, KitClient old, KitClient other) {
        for (Verb verb : List.of(Verb.ACQUIRE, Verb.HEARTBEAT, Verb.RELEASE)) {
            String key = kit.key("old-" + verb);
            AcquireRequest request = old.request(key, 0);
            LeaseGuard guard = old.grant(request);
            for (int i = 0; i < 2; i++) {
                old.requireNoAnswer(verb, Fault.HOLD_REQUEST, () -> {
                    switch (verb) {
                        case ACQUIRE -> old.acquire(request);
                        case HEARTBEAT -> old.heartbeat(guard);
                        default -> old.release(guard);
                    }
                });
            }
            old.release(guard);
            LeaseGuard newer = other.grant(key);
            LeaseRecord before = other.inspect(key);
            old.provider().deliverHeld();
            LeaseRecord after = other.inspect(key);
            assertEquals(before.leaseId(), after.leaseId(), "the holder after an old " + verb + " came last");
            assertEquals(before.generation(), after.generation(), "the generation after an old " + verb);
            assertEquals(before.beat(), after.beat(), "the new holder's heartbeats after an old " + verb);
            other.release(newer);
        }
    }

    /** How much faster or slower than the common clock each client's clock may run with a margin of 0.20. */
    double TOLERATED = 0.11;

    double TOO_MUCH = 0.30;

    /** Steps of a wall clock that people and daemons make. */
    List<Duration> STEPS =
            List.of(Duration.ofHours(-1), Duration.ofHours(1), Duration.ofDays(-3_650), Duration.ofDays(3_650));

    /** If the holder's wall clock steps back, nothing happens. If it steps forward, the lease may at most end early. */
    @LeaseRule(id = "11.1", side = ENGINE)
    @OnLockServices
    default void r11_1_theHoldersWallClockDecidesNothing(Kit kit, KitClient other) {
        Map<Duration, Lease> leases = new LinkedHashMap<>();
        Map<Duration, KitClient> holders = new LinkedHashMap<>();
        for (Duration step : STEPS) {
            KitClient holder = kit.client("holder" + Durations.text(step));
            holders.put(step, holder);
            leases.put(step, holder.lease(kit.key("holder" + Durations.text(step))));
        }
        kit.pass(kit.ttl(0.3));
        holders.forEach((step, holder) -> holder.clock().stepWall(step));
        Map<Duration, Lease> kept = new LinkedHashMap<>(leases);
        kept.values().removeIf(lease -> !lease.isHeld());
        assertThat(kept.keySet())
                .as("leases kept after their holders' wall clocks were set back")
                .containsAll(STEPS.stream().filter(Duration::isNegative).toList());
        for (int i = 0; i < 10; i++) {
            kit.pass(kit.ttl(0.15));
            kept.forEach((step, lease) -> other.requireRefused(
                    lease.key(), "a try while the holder, whose wall clock stepped by " + step + ", keeps its lease"));
        }
        leases.forEach((step, lease) ->
                assertEquals(kept.containsKey(step), lease.isHeld(), "the lease 1.5 ttl after the step of " + step));
    }

    @LeaseRule(id = "11.1", side = ENGINE)
    @OnLockServices
    default void r11_1_theContendersWallClockDecidesNothing(Kit kit, KitClient holder) {
        Map<KitClient, LeaseGuard> guards = new LinkedHashMap<>();
        Map<Duration, KitClient> contenders = new LinkedHashMap<>();
        // before the grants: opening a client can take a good part of their ttl
        STEPS.forEach(step -> contenders.put(step, kit.client("wall clock off by " + Durations.text(step))));
        for (Duration step : STEPS) {
            LeaseGuard guard = holder.grant(kit.key("contender" + Durations.text(step)));
            KitClient other = Objects.requireNonNull(contenders.get(step));
            guards.put(other, guard);
            requireRefused(other, guard, "at its first look");
            other.clock().stepWall(step);
            // for each lease, because the rest of a ttl is too short for the requests of all
            kit.pass(kit.ttl(0.7));
            requireRefused(other, guard, "0.7 ttl after the grant");
            holder.requireKept(guard, "the holder's heartbeat, a contender being '" + other.holder() + "'");
            requireRefused(other, guard, "after the heartbeat");
        }
        guards.forEach((other, guard) -> other.takeOver(guard.key()));
    }

    private static void requireRefused(KitClient other, LeaseGuard guard, String when) {
        other.requireRefused(guard.key(), "a try of a contender, '%s', %s".formatted(other.holder(), when));
    }

    /** A slow holder and a fast contender never believe at the same time, up to the tolerated rate. Beyond it, the test sees an overlap. */
    @LeaseRule(id = "11.2", side = ENGINE)
    default void r11_2_ratesWithinTheMarginCauseNoOverlap(Kit kit) {
        for (int round = 0; round < kit.times(20, 2); round++) {
            assertFalse(
                    overlap(kit, "within-" + round, TOLERATED),
                    "two clients believe at the same time, clocks %s apart in rate each: the margin is too small"
                            .formatted(TOLERATED));
        }
        kit.breakOnPurpose();
        if (!overlap(kit, "beyond", TOO_MUCH)) {
            throw new Untested("leases expire so late that even clocks beyond the margin show no overlap");
        }
    }

    /** Whether a holder without heartbeats still believes in its lease when a contender that tries all the time is granted. */
    private static boolean overlap(Kit kit, String name, double rate) {
        String key = kit.key(name);
        KitClient holder = kit.client("slow-" + name);
        KitClient other = kit.client("fast-" + name);
        holder.clock().rate(1 - rate);
        other.clock().rate(1 + rate);
        Lease lease = holder.lease(key);
        holder.provider().cut(Fault.DROP_REQUEST);
        AcquireResult result = other.tryAcquire(key);
        long tries = kit.takeoverLimit().plus(kit.ttl(2)).dividedBy(kit.ttl(0.01));
        for (long i = 0; i < tries && !(result instanceof Granted); i++) {
            kit.pass(kit.ttl(0.01));
            result = other.tryAcquire(key);
        }
        assertInstanceOf(Granted.class, result, "the takeover from a holder without heartbeats");
        return lease.isHeld();
    }

    /**
     * After a process was stopped, or its machine suspended, for longer than the window, the first isHeld() is false. During a suspend,
     * monotonic time stands still.
     */
    @LeaseRule(id = "11.3", side = ENGINE)
    @OnLockServices
    default void r11_3_aStoppedProcessFindsItsLeaseLost(Kit kit, KitClient stopped, KitClient suspended) {
        Lease first = stopped.lease(kit.key("stopped"));
        Lease second = suspended.lease(kit.key("suspended"));
        stopped.clock().stop();
        suspended.clock().suspend();
        kit.pass(kit.ttl());
        stopped.clock().wake();
        suspended.clock().wake();
        assertFalse(first.isHeld(), "the first isHeld() after a stop of one ttl, before any timer ran");
        assertFalse(second.isHeld(), "the first isHeld() after a suspend of one ttl, before any timer ran");
        stopped.clock().resume();
        suspended.clock().resume();
        assertFalse(first.isHeld() || second.isHeld(), "isHeld() after the timers ran");
    }

    /** After a real JVM was stopped by a signal for longer than the window, its first isHeld() is false. */
    @LeaseRule(id = "11.3", side = ENGINE)
    @Lane.Busy
    @OnLockServices
    default void r11_3_aJvmStoppedByASignalFindsItsLeaseLost(Kit kit, String key) {
        try (OtherProcess holder = OtherProcess.client(kit.uri())) {
            holder.acquire(key, kit.ttl());
            assertEquals("true", holder.ask("held", key), "isHeld() in the other JVM");
            holder.pause();
            KitTime.real().pass(kit.ttl());
            holder.send("held", key);
            holder.resume();
            assertEquals("false", holder.answer(), "the first isHeld() of a JVM that was stopped for one ttl");
        }
    }

    /** If the back end's clock steps by an hour, no lease is taken early. Without CLOCK_FREE_EXPIRY, an early takeover is reported. */
    @LeaseRule(id = "11.4", level = OPTIONAL, proves = Capability.CLOCK_FREE_EXPIRY)
    @Lane.WholeServer
    @OnLockServices
    default void r11_4_aStepOfTheBackEndsClockIsHarmlessOrReported(Kit kit) {
        for (Duration step : List.of(Duration.ofHours(1), Duration.ofHours(-1))) {
            String key = kit.key("server" + Durations.text(step));
            KitClient other = kit.client("other" + Durations.text(step));
            kit.client("holder" + Durations.text(step)).grant(key);
            other.requireRefused(key, "a contender's first look");
            kit.fixture().stepBackendClock(step);
            AcquireResult result = other.tryAcquire(key);
            if (kit.declares(Capability.CLOCK_FREE_EXPIRY)) {
                assertInstanceOf(HeldByOther.class, result, "a takeover after the back end's clock stepped by " + step);
            } else if (result instanceof Granted && !kit.isLockService()) {
                kit.await(
                        "the report of a step of the back end's clock",
                        kit.timeout(),
                        () -> !other.events(LeaseEvent.CapabilityWithdrawn.class)
                                .isEmpty());
            }
            if (result instanceof HeldByOther) {
                kit.pass(kit.takeoverLimit());
                other.grant(key);
            }
        }
    }
}
