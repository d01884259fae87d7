package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.STOCHASTIC;
import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.history.HistorySummary;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.OtherProcess;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Fault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Groups 1, 2 and 15: the core contract, and mutual exclusion in chosen races and in random runs. */
interface CoreRules {

    /** A grant carries key, lease id, token and the effective ttl. The holder can act on it without asking again. */
    @LeaseRule(id = "1.1")
    @ShortRun
    @OnLockServices
    default void r1_1_aGrantIsComplete(Kit kit, String key, KitClient client) {
        AcquireRequest request = client.request(key, 0);
        LeaseGuard guard = client.grant(request);
        assertEquals(key, guard.key(), "key of the grant");
        assertEquals(request.leaseId(), guard.leaseId(), "the grant's lease id must be that of the attempt");
        assertEquals(client.holder(), guard.holder(), "holder of the grant");
        assertEquals(1, guard.token().term(), "term defaults to 1");
        assertThat(guard.token().generation()).as("generation of a first grant").isGreaterThanOrEqualTo(1);
        assertThat(guard.ttl()).as("the guard's ttl: a ttl is rounded up only").isGreaterThanOrEqualTo(kit.ttl());
    }

    /** From the grant, the engine derives a window in which the holder may believe in its lease. It ends within the ttl. */
    @LeaseRule(id = "1.1")
    @OnLockServices
    default void r1_1_theWindowEndsInTheFuture(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        assertTrue(lease.isHeld(), "a lease just granted is held");
        assertThat(lease.remaining())
                .as("the window of a lease just granted")
                .isGreaterThan(Duration.ZERO)
                .isLessThan(kit.ttl());
    }

    @LeaseRule(id = "1.2")
    @ShortRun
    default void r1_2_aRefusalChangesNothing(String key, KitClient holder, KitClient other) {
        LeaseGuard old = holder.grant(key);
        holder.release(old);
        LeaseGuard guard = holder.grant(key);
        LeaseRecord before = holder.inspect(key);
        other.requireRefused(key, "an acquire of a held key");
        assertEquals(before, holder.inspect(key), "HeldByOther must not change the record");
        holder.requireLost(old, "a heartbeat of a released lease");
        assertEquals(before, holder.inspect(key), "Lost must not change the record");
        assertThat(other.acquire(other.request(key, before.generation() - 1)))
                .as("an attempt that saw an older generation")
                .isNotInstanceOf(Granted.class);
        assertEquals(before, holder.inspect(key), "an attempt that saw an older generation must not change the record");
        holder.requireKept(guard, "the holder among refused contenders");
    }

    /** However short its timeout is, a call ends in a documented outcome, and "unavailable" means that nothing changed. */
    @LeaseRule(id = "1.2")
    @Lane.Busy
    default void r1_2_unavailableMeansThatNothingChanged(Kit kit, KitClient client) {
        for (int i = 0; i < kit.times(40, 20); i++) {
            String key = kit.key("hasty-" + i);
            Duration timeout = Duration.ofNanos(1L << i);
            AcquireRequest acquire = client.request(key, 0);
            requireDocumentedOutcome(client, key, () -> client.provider().acquire(acquire, timeout));
            if (!client.isFree(key)) {
                Heartbeat heartbeat = new Heartbeat(client.grant(acquire), 1);
                requireDocumentedOutcome(client, key, () -> client.provider().heartbeat(heartbeat, timeout));
                ReleaseRequest release = new ReleaseRequest(key, acquire.leaseId());
                requireDocumentedOutcome(client, key, () -> client.provider().release(release, timeout));
            }
        }
    }

    private static void requireDocumentedOutcome(KitClient client, String key, Callable<?> call) {
        LeaseRecord before = client.inspect(key);
        try {
            assertNotNull(Unchecked.<Object>call(call::call), "an answer of '" + key + "'");
        } catch (LeaseUnavailableException e) {
            String story = "'unavailable' (%s) must mean that nothing changed".formatted(e.getMessage());
            assertEquals(before, client.inspect(key), story);
        } catch (LeaseOutcomeUnknownException e) {
            // documented, too
        } catch (RuntimeException e) {
            throw new AssertionError("a timeout must end in a documented outcome, not in " + e, e);
        }
    }

    @LeaseRule(id = "1.2")
    @Lane.WholeServer
    @OnLockServices
    default void r1_2_aSilentBackEndIsNotWaitedFor(Kit kit, String key, KitClient client) {
        LeaseGuard guard = client.grant(key);
        Duration timeout = Duration.ofMillis(500);
        List<ThrowingCallable> calls = List.of(
                () -> client.provider().acquire(client.request(key, 1), timeout),
                () -> client.provider().heartbeat(new Heartbeat(guard, 1), timeout),
                () -> client.provider().release(new ReleaseRequest(key, LeaseId.random()), timeout));
        kit.whilePaused(() -> calls.forEach(call -> {
            long start = kit.nanoTime();
            assertThatThrownBy(call, "a call to a silent back end").isInstanceOf(LeaseException.class);
            assertThat(kit.since(start))
                    .as("a call with a timeout of %s", timeout)
                    .isLessThan(timeout.multipliedBy(3));
        }));
    }

    /** The lease id says who holds a lease. Another attempt of the same holder name gets no right from the name. */
    @LeaseRule(id = "1.3")
    @ShortRun
    default void r1_3_theHolderNameGivesNoRight(Kit kit, String key) {
        LeaseGuard first = kit.client("same").grant(key);
        KitClient namesake = kit.client("same");
        namesake.requireRefused(
                key, "another attempt of the same holder name while its lease is live: the name gives no right");
        LeaseGuard forged =
                new LeaseGuard(key, LeaseId.random(), first.holder(), first.token(), first.ttl(), first.expiresAt());
        assertThat(namesake.heartbeat(forged))
                .as("a heartbeat of the same holder name with another lease id")
                .isNotInstanceOf(StillHeld.class);
        namesake.requireNotHeld(key, forged.leaseId(), "a release by the same holder name with another lease id");
        assertThat(namesake.inspect(key).leaseId())
                .as("the lease after its namesake's tries")
                .contains(first.leaseId());
    }

    @LeaseRule(id = "1.3")
    @OnLockServices
    default void r1_3_leaseIdsAreUnique(String key, KitClient client) {
        assertThat(Stream.generate(() -> client.request(key, 0).leaseId()).limit(10_000))
                .as("lease ids of 10,000 attempts")
                .doesNotHaveDuplicates();
        Lease first = client.lease(key);
        first.close();
        assertThat(client.lease(key).fence().leaseId())
                .as("the engine's next attempt has a lease id of its own")
                .isNotEqualTo(first.fence().leaseId());
    }

    @LeaseRule(id = "1.4")
    default void r1_4_inspectChangesNothing(String key, KitClient client) {
        assertEquals(0, client.inspect(key).generation(), "the generation of a key never used");
        LeaseGuard guard = client.grant(key);
        LeaseRecord first = client.inspect(key);
        assertEquals(first, client.inspect(key), "a second look");
        client.requireKept(guard, "the holder's heartbeat after two looks");
    }

    @LeaseRule(id = "1.4")
    default void r1_4_keysDoNotAffectEachOther(Kit kit) {
        KitClient client = kit.client("a");
        LeaseGuard first = client.grant(kit.key("a"));
        Map<String, LeaseRecord> others = new LinkedHashMap<>();
        for (String name : List.of("a/", "a/b", "A", "{a}", "{a}b", "a}", "a.b", "a:b", "a*", "ab")) {
            String key = client.grant(kit.key(name)).key();
            others.put(key, client.inspect(key));
        }
        client.release(first);
        client.release(client.grant(first.key()));
        others.forEach((key, before) -> assertEquals(
                before,
                client.inspect(key),
                "record of '%s' after '%s' was released and granted again".formatted(key, first.key())));
    }

    /** A lease that was released stays released. A second release does not end the next lease. */
    @LeaseRule(id = "1.4")
    @ShortRun
    @OnLockServices
    default void r1_4_releasedIsFinal(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        KitClient.release(lease);
        Lease next = client.lease(key);
        KitClient.release(lease);
        lease.close();
        kit.pass(kit.ttl(0.5));
        assertEquals(LeaseState.RELEASED, lease.state(), "a released lease");
        assertTrue(next.isHeld(), "the next lease after the old one was released again");
    }

    @LeaseRule(id = "1.4")
    @OnLockServices
    default void r1_4_lostIsFinal(Kit kit, String key, KitClient client) {
        Lease lease = client.lease(key);
        client.provider().cut(Fault.DROP_REQUEST);
        kit.pass(kit.ttl());
        assertFalse(lease.isHeld(), "a lease without heartbeats after its ttl");
        client.provider().heal();
        kit.pass(kit.ttl());
        KitClient.release(lease);
        assertEquals(LeaseState.LOST, lease.state(), "a lost lease after the network healed");
    }

    /** While a lease is valid, every other client is refused, and learns when to try again. */
    @LeaseRule(id = "2.1")
    @ShortRun
    default void r2_1_everybodyElseIsRefused(Kit kit, String key, KitClient holder) {
        Lease lease = holder.lease(key);
        List<KitClient> contenders = kit.clients("contender", 3);
        for (int i = 0; i < 20; i++) {
            for (KitClient contender : contenders) {
                AcquireResult result = contender.tryAcquire(key);
                assertTrue(lease.isHeld(), "the holder's lease, kept alive");
                LeaseId id = lease.fence().leaseId();
                HeldByOther held =
                        assertInstanceOf(HeldByOther.class, result, "an acquire while lease " + id + " is valid");
                assertThat(held.record().leaseId())
                        .as("HeldByOther names the holder")
                        .contains(id);
                assertThat(held.retryAfter())
                        .as("HeldByOther says when to come again")
                        .isPositive();
            }
            kit.pass(kit.ttl(0.1));
        }
    }

    /** A client that closes leaves a key to expire if its work may still run. So closing the provider must not free it. */
    @LeaseRule(id = "2.1")
    @ShortRun
    default void r2_1_closingAProviderFreesNoKey(String key, KitClient holder, KitClient rival) {
        holder.grant(holder.request(key, 0).withTtl(LeaseSpec.DEFAULT_TTL));
        holder.bare().close();
        rival.requireRefused(key, "an acquire after the holder's provider was closed without a release");
    }

    /** Clients come and go, and are cut off and come back. Never do two of them believe at one time that they hold a key. */
    @LeaseRule(id = "2.2", side = ENGINE)
    @Lane.Early
    @OnLockServices
    default void r2_2_beliefsNeverOverlap(Kit kit) {
        long seed = kit.seed();
        int runs = kit.times(20, 1);
        int takeovers = sum(randomRuns(kit, runs), HistorySummary::takeovers);
        for (int run = runs; takeovers == 0 && run < 10 * runs; run++) {
            takeovers += RandomRun.requireNoViolation(kit, seed + run).takeovers();
        }
        assertThat(takeovers)
                .as("keys that another client took over, so that the runs were contests")
                .isPositive();
    }

    private static List<HistorySummary> randomRuns(Kit kit, int count) {
        long seed = kit.seed();
        return kit.runAll(count, (own, run) -> RandomRun.requireNoViolation(own, seed + run));
    }

    private static int sum(List<HistorySummary> runs, ToIntFunction<HistorySummary> count) {
        return runs.stream().mapToInt(count).sum();
    }

    /** If many clients ask at the same time for a free or released key, exactly one of them gets it. */
    @LeaseRule(id = "2.3")
    @Lane.Busy
    @OnLockServices
    default void r2_3_oneOfManyIsGrantedAReleasedKey(Kit kit) {
        List<KitClient> processes = kit.clients("process", 4);
        for (int contenders : new int[] {2, 8, 32}) {
            String key = kit.key("race-" + contenders);
            for (int round = 0; round < kit.times(200, 50); round++) {
                List<LeaseGuard> winners = race(processes, key, contenders);
                assertThat(winners)
                        .as("winners of %d simultaneous acquires of a free key", contenders)
                        .hasSize(1);
                processes.get(0).release(winners.get(0));
            }
        }
    }

    /** If many clients ask at the same time for an expired key, exactly one of them gets it. */
    @LeaseRule(id = "2.3")
    @OnLockServices
    default void r2_3_oneOfManyIsGrantedAnExpiredKey(Kit kit, String key) {
        List<KitClient> processes = kit.clients("process", 4);
        processes.get(0).grant(key);
        for (int round = 0; round < kit.times(50, 3); round++) {
            processes.forEach(process -> process.tryAcquire(key)); // a client may count the ttl from its first look
            kit.pass(kit.takeoverLimit());
            assertThat(race(processes, key, 8))
                    .as("winners of 8 simultaneous acquires of an expired key")
                    .hasSize(1);
        }
    }

    /** Returns the grants of acquires that start at the same moment. */
    private static List<LeaseGuard> race(List<KitClient> processes, String key, int contenders) {
        long generation = processes.get(0).generation(key);
        List<Callable<AcquireResult>> acquires = IntStream.range(0, contenders)
                .mapToObj(i -> processes.get(i % processes.size()))
                .<Callable<AcquireResult>>map(process -> () -> process.acquire(process.request(key, generation)))
                .toList();
        return ConcurrentStart.call(acquires).stream()
                .filter(Granted.class::isInstance)
                .map(result -> ((Granted) result).guard())
                .toList();
    }

    /** Three processes increment a number in a file. Only the lease keeps them apart, and no increment is lost. */
    @LeaseRule(id = "2.4")
    @Lane.Busy
    @Lane.Early
    @OnLockServices
    default void r2_4_processesLoseNoIncrement(Kit kit, String key) throws IOException {
        String uri = kit.uri();
        Path file = Files.writeString(Files.createTempFile("leasehold-tck-counter", ".txt"), "0");
        List<OtherProcess> processes = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                processes.add(OtherProcess.client(uri));
            }
            processes.forEach(process -> process.ask("start"));
            processes.forEach(
                    process -> process.send("increment", key, kit.ttl().toString(), file.toString(), "500"));
            processes.forEach(process -> assertEquals("500", process.answer(), "acknowledged increments of a process"));
            assertEquals("1500", Files.readString(file), "the counter after 3 x 500 acknowledged increments");
        } finally {
            processes.forEach(OtherProcess::close);
            Files.delete(file);
        }
    }

    /** Random runs with faults pass all checks of the history. They are no proof if nothing happened in them. */
    @LeaseRule(id = "15.1", level = STOCHASTIC)
    @Lane.Early
    @OnLockServices
    default void r15_1_randomRunsKeepThePromises(Kit kit) {
        int seeds = Integer.getInteger("leasehold.tck.seeds", kit.times(50, 3));
        List<HistorySummary> summaries = new ArrayList<>(randomRuns(kit, seeds));
        // a few runs may show no late write, or too few takeovers
        while ((sum(summaries, HistorySummary::staleRefused) == 0
                        || sum(summaries, HistorySummary::takeovers) < summaries.size() / 3)
                && summaries.size() < 10 * seeds) {
            summaries.add(RandomRun.requireNoViolation(kit, kit.seed() + summaries.size()));
        }
        int runs = summaries.size();
        int contended = sum(summaries, HistorySummary::contended);
        int takeovers = sum(summaries, HistorySummary::takeovers);
        int stale = sum(summaries, HistorySummary::staleRefused);
        assertThat(contended).as("contended acquires in %s runs", runs).isGreaterThanOrEqualTo(runs);
        assertThat(takeovers).as("takeovers in %s runs", runs).isGreaterThanOrEqualTo(runs / 3);
        assertThat(stale).as("stale writes that gates refused in %s runs", runs).isPositive();
    }
}
