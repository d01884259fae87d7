package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;
import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static io.leasehold.tck.LeaseRule.Side.GATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Capability;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.ProviderContext;
import io.leasehold.internal.GracePeriods;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.tck.FencingGateTck.Pass;
import io.leasehold.tck.FencingGateTck.Probe;
import io.leasehold.tck.internal.harness.OtherProcess;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * Groups 3 and 4: the order of tokens, and the terms that they begin with. {@link Kit#granted} requires of each grant that its token is
 * above all before, so most tests only bring about grants. {@link FencingGateTck} proves a gate alone; here, a gate meets the grants of this
 * provider.
 */
interface FencingRules {

    @LeaseRule(id = "3.1")
    @Lane.Busy
    @OnLockServices
    default void r3_1_tokensOnlyGrow(Kit kit, String key) {
        List<KitClient> clients = kit.clients("client", 4);
        for (int i = 0; i < kit.times(1_000, 300); i++) {
            KitClient client = clients.get(kit.random().nextInt(clients.size()));
            client.release(client.grant(key));
        }
    }

    /** On the system's clock, a key may begin at the time in microseconds. The provider must keep all bits of that generation. */
    @LeaseRule(id = "3.1")
    @ShortRun
    default void r3_1_tokensGoOnFromTheFirstOneOfTheSystemsClock(Kit kit, String key, KitClient next) {
        LeaseGuard first;
        try (WriteLeaseProvider provider = kit.fixture().open(ProviderContext.system())) {
            AcquireResult result = Unchecked.call(() -> provider.acquire(next.request(key, 0), kit.timeout()));
            first = assertInstanceOf(AcquireResult.Granted.class, result, "the first acquire of a key")
                    .guard();
            Unchecked.call(() -> provider.release(new ReleaseRequest(key, first.leaseId()), kit.timeout()));
        }
        requireKept(next, first, "the release of " + first.token());
        assertThat(next.grant(key).token()).as("the next token").isGreaterThan(first.token());
    }

    /** A resource may compare tokens as bytes or as text. Both forms have the order of the tokens: first the term, then the generation. */
    @LeaseRule(id = "3.1")
    @OnLockServices
    default void r3_1_bytesAndTextSortAlike() {
        long[] edges = {1, 2, (1L << 31) - 1, 1L << 31, 1L << 53, (1L << 53) + 1, Long.MAX_VALUE};
        List<FencingToken> ordered = LongStream.of(edges)
                .boxed()
                .flatMap(term -> LongStream.of(edges).mapToObj(generation -> new FencingToken(term, generation)))
                .toList();
        assertThat(ordered).as("term first, then generation").isSorted();
        assertThat(ordered.stream().map(FencingToken::toBytes).toList())
                .as("byte forms of tokens in order")
                .isSortedAccordingTo(Arrays::compareUnsigned);
        assertThat(ordered.stream().map(FencingToken::text).toList())
                .as("text forms of tokens in order")
                .isSorted();
        assertThat(ordered).allSatisfy(token -> {
            assertEquals(token, FencingToken.fromBytes(token.toBytes()));
            assertEquals(token, FencingToken.parse(token.text()));
        });
    }

    /** Tokens grow across release. Many lock libraries delete the record then, and begin again. */
    @LeaseRule(id = "3.2")
    @ShortRun
    @Lane.Busy
    default void r3_2_tokensGrowAcrossRelease(Kit kit, String key) {
        List<KitClient> clients = kit.clients("client", 2);
        for (int i = 0; i < 100; i++) {
            KitClient client = clients.get(i % 2);
            LeaseGuard guard = client.grant(key);
            client.release(guard);
            requireKept(client, guard, "the release of " + guard.token());
        }
    }

    private static void requireKept(KitClient client, LeaseGuard guard, String event) {
        long kept = client.inspect(guard.key()).generation();
        assertEquals(guard.token().generation(), kept, "the generation kept after " + event);
    }

    /** Tokens grow across expiry, also if the key was not used for 10 ttl. */
    @LeaseRule(id = "3.3")
    @Lane.Early
    @OnLockServices
    default void r3_3_tokensGrowAcrossExpiry(Kit kit, String key, String abandoned, KitClient first) {
        first.grant(key);
        for (int i = 0; i < kit.times(10, 2); i++) {
            kit.client("taker-" + i).takeOver(key);
            kit.pass(kit.ttl());
        }
        first.release(kit.client("last").takeOver(key));
        first.grant(abandoned);
        kit.pass(kit.ttl(10));
        kit.client("after-idleness").grant(key);
        kit.client("after-expiry").takeOver(abandoned);
    }

    @LeaseRule(id = "3.4")
    default void r3_4_nothingChangesTheTokenOfALease(String key, KitClient holder, KitClient other) {
        LeaseGuard guard = holder.grant(key);
        for (int i = 1; i <= 20; i++) {
            other.requireRefused(key, "a contender's try");
            LeaseGuard kept = holder.requireKept(guard, "the holder's heartbeat");
            String when = " after %d heartbeats and refused acquires".formatted(i);
            assertEquals(guard.token(), kept.token(), "the token" + when);
            assertThat(holder.inspect(key).token())
                    .as("the token in the record" + when)
                    .contains(guard.token());
        }
    }

    /** Tokens grow across restart of the client: the order depends on nothing that a client keeps. */
    @LeaseRule(id = "3.4")
    default void r3_4_tokensGrowAcrossRestartOfTheClient(Kit kit, String key, KitClient keeper) {
        for (int i = 0; i < 5; i++) {
            KitClient client = kit.client("same-name");
            LeaseGuard guard = i % 2 == 0 ? client.takeOver(key) : client.grant(key);
            if (i % 2 == 0) {
                client.release(guard);
            }
            client.close();
            requireKept(keeper, guard, "the client's end");
        }
    }

    @LeaseRule(id = "3.4", proves = Capability.SURVIVES_RESTART)
    @Lane.Busy
    @OnLockServices
    default void r3_4_tokensGrowAcrossTheEndOfAnotherProcess(Kit kit, String key, KitClient taker) {
        kit.require(Capability.SURVIVES_RESTART);
        for (int i = 0; i < 2; i++) {
            try (OtherProcess holder = OtherProcess.client(kit.uri())) {
                kit.granted(new Fence(key, holder.acquire(key, kit.ttl()), LeaseId.random()));
            }
            taker.release(taker.takeOver(key));
        }
    }

    @LeaseRule(id = "3.4", proves = Capability.SURVIVES_RESTART)
    @Lane.WholeServer
    @Lane.Early
    @OnLockServices
    default void r3_4_tokensGrowAcrossRestartOfTheBackEnd(Kit kit) {
        requireGrowthAcross(
                kit, Capability.SURVIVES_RESTART, () -> kit.fixture().restartBackend());
    }

    @LeaseRule(id = "3.4", proves = Capability.SURVIVES_RESTART)
    @ShortRun
    @Lane.WholeServer
    @Lane.Early
    @OnLockServices
    default void r3_4_tokensGrowAcrossAKillOfTheBackEnd(Kit kit) {
        requireGrowthAcross(
                kit, Capability.SURVIVES_RESTART, () -> kit.fixture().killBackend());
    }

    /** Tokens grow across power loss of the back end: a grant is answered only when it is on the disk. */
    @LeaseRule(id = "3.4", proves = Capability.SURVIVES_POWER_LOSS)
    @Lane.WholeServer
    @OnLockServices
    default void r3_4_tokensGrowAcrossPowerLoss(Kit kit) {
        requireGrowthAcross(
                kit, Capability.SURVIVES_POWER_LOSS, () -> kit.fixture().losePower());
    }

    /** Tokens grow across failover, although the new leader may have missed the last grant. */
    @LeaseRule(id = "3.5", level = OPTIONAL, proves = Capability.SURVIVES_FAILOVER)
    @Lane.WholeServer
    @Lane.Early
    @OnLockServices
    default void r3_5_tokensGrowAcrossFailover(Kit kit) {
        requireGrowthAcross(
                kit, Capability.SURVIVES_FAILOVER, () -> kit.fixture().failOver());
    }

    private static void requireGrowthAcross(Kit kit, Capability declared, Runnable fault) {
        kit.require(declared);
        String key = kit.key("fault");
        KitClient client = kit.client("survivor");
        for (int i = 0; i < 3; i++) {
            LeaseGuard guard = client.takeOver(key);
            if (i == 1) {
                client.release(guard);
            }
            fault.run();
            if (kit.isLockService()) { // its driver may need a failed request to notice the new server
                kit.await(
                        "the client's reconnection",
                        kit.timeout(),
                        () -> catchThrowable(client.leases()::ping) == null);
            }
        }
        kit.client("newcomer").takeOver(key);
    }

    /** After a careless restore of older data, the next grant needs a higher term, or its token is higher. */
    @LeaseRule(id = "3.5", level = OPTIONAL, proves = Capability.SURVIVES_FAILOVER)
    @Lane.WholeServer
    @Lane.Early
    default void r3_5_olderDataRepeatsNoToken(Kit kit, String key, KitClient before, KitClient lost) {
        kit.require(Capability.SURVIVES_FAILOVER);
        before.takeOver(key);
        kit.fixture().copyData();
        lost.release(lost.takeOver(key));
        kit.fixture().putBackOlderData();
        KitClient after = kit.client("after");
        requireNoGrantInGracePeriod(kit, after);
        after.tryAcquire(key);
    }

    /** A provider that reports a grace period grants no key whose holder it may have lost. */
    private static void requireNoGrantInGracePeriod(Kit kit, KitClient client) {
        Duration left = Unchecked.call(() -> GracePeriods.of(client.leases(), kit.timeout()))
                .left();
        if (left.compareTo(LeaseSpec.DEFAULT_TTL.dividedBy(2)) > 0) {
            assertThat(catchThrowable(() -> client.tryAcquireNow(kit.key("forgotten"), LeaseSpec.DEFAULT_TTL)))
                    .as("an acquire with %s of the grace period left", left)
                    .isInstanceOf(LeaseUnavailableException.class);
        }
    }

    /** Of three grants, the gate refuses the older ones once it has seen a newer one, in every order of their passes. */
    @LeaseRule(id = "3.6", side = GATE)
    @OnLockServices
    default void r3_6_theGateRefusesOlderGrants(Kit kit, String key) throws Exception {
        List<Fence> fences = new ArrayList<>();
        for (KitClient client : kit.clients("holder", 3)) {
            LeaseGuard guard = client.grant(key);
            client.release(guard);
            fences.add(guard.fence());
        }
        Probe.everyOrder(sequence -> new Probe(kit.parts().gate()), sequence -> fences);
        Probe probe = new Probe(kit.parts().gate());
        Fence newest = fences.get(2);
        probe.accepts(Pass.WRITE, newest, "nothing has passed");
        probe.refuses(Pass.WRITE, FencingGateTck.twinOf(newest), newest, "an equal token of another lease id");
    }

    /** Tokens grow across the deletion of a key that no client uses. A key that is held is not deleted. */
    @LeaseRule(id = "3.7", level = OPTIONAL, proves = Capability.FORGETS_KEYS)
    @Lane.WholeServer
    @Lane.Early
    default void r3_7_tokensGrowAcrossForgetting(Kit kit, KitClient user, KitClient operator) {
        kit.require(Capability.FORGETS_KEYS);
        String key = kit.key("job/1");
        LeaseGuard held = user.grant(kit.key("job/2"));
        for (int life = 0; life < 3; life++) {
            for (KitClient client : List.of(user, operator, user)) {
                client.release(client.grant(key));
            }
            for (int i = 0; i < 4; i++) { // until the last lease is over by the wall clock, too
                kit.pass(kit.ttl().dividedBy(3));
                user.requireKept(held, "a heartbeat while another key is forgotten");
            }
            operator.forget(kit.key("job/"));
            assertEquals(0, operator.inspect(key).generation(), "the generation of a forgotten key");
        }
        kit.client("newcomer").grant(key);
        user.release(held);
    }

    /** A client deletes the records of its short-lived keys by itself, at the latest when it closes. A key that another client has taken since stays. */
    @LeaseRule(id = "3.7", level = OPTIONAL, proves = Capability.FORGETS_KEYS)
    @ShortRun
    @Lane.WholeServer
    default void r3_7_shortLivedKeysGoAndTheirTokensGrow(Kit kit, KitClient user, KitClient other) {
        kit.require(Capability.FORGETS_KEYS);
        String key = kit.key("order/1");
        String taken = kit.key("order/2");
        long last = 0;
        for (int life = 0; life < 3; life++) {
            LeaseGuard kept;
            try (LeaseClient leases = user.newEngine()) {
                for (int use = 0; use <= life; use++) {
                    try (Lease lease = Unchecked.call(
                                    () -> leases.tryAcquire(user.spec(key).shortLived()))
                            .orElseThrow()) {
                        assertThat(lease.token().generation())
                                .as("the generation of a short-lived key")
                                .isGreaterThan(last);
                        last = lease.token().generation();
                    }
                }
                Unchecked.call(() -> leases.tryAcquire(user.spec(taken).shortLived()))
                        .orElseThrow()
                        .close();
                kept = other.grant(taken);
            }
            assertEquals(
                    kept.token().generation(),
                    other.inspect(taken).generation(),
                    "the generation of a key that is held again");
            other.release(kept);
            if (user.provider().sweeper().isPresent()) {
                assertEquals(
                        0,
                        other.inspect(key).generation(),
                        "the generation of a short-lived key whose client has closed");
            }
        }
    }

    /** A lower term is fenced, whatever the state of the record. Otherwise a deposed writer would come back to a free key. */
    @LeaseRule(id = "4.1")
    default void r4_1_aLowerTermIsFencedInEveryState(Kit kit, KitClient deposed) {
        requestsInALowerTerm(kit, deposed)
                .forEach((state, request) -> assertInstanceOf(
                        AcquireResult.Fenced.class,
                        deposed.acquire(request),
                        "an acquire in term 3 of a key that is " + state + " in term 7"));
    }

    @LeaseRule(id = "4.2")
    @ShortRun
    default void r4_2_fencedNamesBothTermsAndChangesNothing(Kit kit, KitClient deposed) {
        requestsInALowerTerm(kit, deposed).forEach((state, request) -> {
            LeaseRecord before = deposed.inspect(request.key());
            if (deposed.acquire(request) instanceof AcquireResult.Fenced fenced) {
                assertEquals(
                        new AcquireResult.Fenced(3, 7),
                        fenced,
                        "the attempted and the current term of a key that is " + state);
                LeaseRecord after = deposed.inspect(request.key());
                assertEquals(before, after, "Fenced must not change the record of a key that is " + state);
            }
        });
    }

    /** Requests in term 3 for keys that were used in term 7, by the state of the key. */
    private static Map<String, AcquireRequest> requestsInALowerTerm(Kit kit, KitClient deposed) {
        KitClient current = kit.client("current").inTerm(7);
        List<String> states = new ArrayList<>(List.of("released", "expired", "live"));
        deposed.provider().admin().ifPresent(admin -> {
            Unchecked.call(() -> admin.publishTerm(kit.key("free"), 7, kit.timeout()));
            states.add("free");
        });
        current.release(current.grant(kit.key("released")));
        current.grant(kit.key("expired"));
        deposed.inTerm(7).requireRefused(kit.key("expired"), "a contender's first look");
        kit.pass(kit.takeoverLimit());
        current.grant(kit.key("live"));
        LeaseGuard own = deposed.grant(kit.key("own"));
        Map<String, AcquireRequest> requests = new LinkedHashMap<>();
        requests.put("own", deposed.inTerm(3).request(own.key(), own.leaseId(), 0));
        for (String state : states) {
            String key = kit.key(state);
            requests.put(state, deposed.request(key, deposed.inspect(key).generation()));
        }
        return requests;
    }

    /** The stored term never goes down. A higher term takes a free lease, and the generation goes on. */
    @LeaseRule(id = "4.3")
    default void r4_3_theStoredTermNeverGoesDown(String key, KitClient client) {
        List<FencingToken> granted = new ArrayList<>();
        long highest = 1;
        for (long term : new long[] {3, 7, 7, 5, 9}) {
            if (client.inTerm(term).tryAcquire(key) instanceof Granted grant) {
                granted.add(grant.guard().token());
                client.release(grant.guard());
            }
            highest = Math.max(highest, term);
            long stored = client.inspect(key).term();
            assertEquals(highest, stored, "the stored term after an acquire in term " + term + ": it never goes down");
        }
        assertThat(granted)
                .as("grants in terms 3, 7, 7, 9")
                .extracting(FencingToken::term)
                .containsExactly(3L, 7L, 7L, 9L);
        assertThat(granted)
                .as("the generation goes on whatever the term")
                .extracting(FencingToken::generation)
                .doesNotHaveDuplicates()
                .isSorted();
    }

    @LeaseRule(id = "4.3")
    default void r4_3_aHigherTermTakesAnExpiredLease(Kit kit, String key, KitClient old, KitClient elected) {
        long before = old.inTerm(3).grant(key).token().generation();
        elected.inTerm(3).requireRefused(key, "a contender's first look");
        kit.pass(kit.takeoverLimit());
        FencingToken next = elected.inTerm(8).grant(key).token();
        assertEquals(8, next.term(), "term of the grant in term 8");
        assertThat(next.generation()).as("the generation goes on across terms").isGreaterThan(before);
    }

    /** A request in a higher term does not take a live lease, but publishes its term, so that the holder learns of it. */
    @LeaseRule(id = "4.3")
    default void r4_3_aHigherTermIsPublishedOnALiveLease(String key, KitClient old, KitClient elected) {
        LeaseGuard guard = old.inTerm(3).grant(key);
        elected.inTerm(8).requireRefused(key, "a higher term on a live lease does not take it");
        assertEquals(8, old.inspect(key).term(), "the term published by the refused acquire in term 8");
        HeartbeatResult fenced = new HeartbeatResult.Fenced(3, 8);
        assertEquals(fenced, old.heartbeat(guard), "the next heartbeat of the holder of term 3");
    }

    @LeaseRule(id = "4.4", side = ENGINE)
    @ShortRun
    default void r4_4_aHeartbeatOfAHigherTermDoesNotExtend(String key, KitClient holder) {
        LeaseGuard guard = holder.inTerm(3).grant(key);
        long before = holder.inspect(key).beat();
        HeartbeatResult fenced = new HeartbeatResult.Fenced(3, 4);
        assertEquals(fenced, holder.inTerm(4).heartbeat(guard), "a heartbeat of a lease of term 3 in term 4");
        assertEquals(before, holder.inspect(key).beat(), "heartbeats counted: a fenced heartbeat does not extend");
    }

    /** The engine asks for the term before each heartbeat. If it has risen, the lease is lost with that heartbeat. */
    @LeaseRule(id = "4.4", side = ENGINE)
    default void r4_4_theLeaseIsLostOnceTheTermRises(Kit kit, String key, KitClient holder) {
        AtomicLong term = new AtomicLong(3);
        Lease lease = holder.lease(holder.spec(key).term(term::get));
        CompletableFuture<LossReason> ended = lease.ended().toCompletableFuture();
        kit.pass(kit.ttl(1.5));
        assertTrue(lease.isHeld(), "a lease in its own term");
        term.set(4);
        int heartbeats = holder.requests(Verb.HEARTBEAT);
        kit.await("the loss of a lease whose term is behind", kit.ttl(0.4), () -> !lease.isHeld());
        assertEquals(LeaseState.LOST, lease.state());
        kit.await("the reason", kit.ttl(0.5), ended::isDone);
        assertThat(ended).as("why the lease ended").isCompletedWithValue(LossReason.FENCED);
        assertThat(holder.requests(Verb.HEARTBEAT))
                .as("heartbeats sent in a term above the lease's")
                .isLessThanOrEqualTo(heartbeats + 1);
        assertThat(kit.client("elected").inTerm(4).takeOver(key).token())
                .as("the successor's token")
                .isGreaterThan(lease.token());
    }
}
