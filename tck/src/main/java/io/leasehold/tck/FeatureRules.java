package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LossReason;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Group 17: what the client's features need of a provider, beyond a plain lock. */
interface FeatureRules {

    @LeaseRule(id = "17.1")
    @ShortRun
    default void r17_1_aHolderReclaimsItsOwnLeaseAndNoOther(Kit kit, String key, KitClient holder, KitClient stranger) {
        KitClient restarted = kit.client(holder.holder().text());
        LeaseGuard old = holder.grant(
                holder.request(key, 0).withTtl(kit.longTtl().dividedBy(2).plus(kit.ttl(0.5))));
        AcquireResult foreign = stranger.acquire(reclaim(kit, stranger, old));
        Duty.RECLAIM.require(foreign instanceof HeldByOther, "a reclaim of another holder's lease got " + foreign);

        AcquireRequest request = reclaim(kit, restarted, old);
        LeaseGuard next = granted(Duty.RECLAIM, restarted.acquire(request), "a reclaim of the holder's own lease");
        Duty.RECLAIM.require(
                next.token().compareTo(old.token()) > 0
                        && next.leaseId().equals(request.leaseId())
                        && next.ttl().compareTo(request.ttl()) >= 0,
                "a reclaim lacks a greater token, or the lease id or ttl of its request: " + next + " follows " + old);
        Duty.RECLAIM.require(
                stranger.inspect(key).attributes().equals(request.attributes()),
                "the record lacks the attributes of the reclaim");
        Duty.RECLAIM.require(
                granted(Duty.RECLAIM, restarted.acquire(request), "a repeated reclaim")
                        .token()
                        .equals(next.token()),
                "a repeated reclaim got another token");
        Duty.RECLAIM.require(
                !(holder.acquire(reclaim(kit, holder, old)) instanceof Granted),
                "a late reclaim, which has seen an older generation, was granted");
        holder.requireLost(old, Duty.RECLAIM.explain("the heartbeat of a lease that was reclaimed"));
        holder.release(old);
        restarted.requireKept(next, Duty.RECLAIM.explain("the new lease after the old one was released"));
        restarted.release(next);
    }

    private static AcquireRequest reclaim(Kit kit, KitClient client, LeaseGuard old) {
        return new AcquireRequest(
                old.key(),
                LeaseId.random(),
                old.token().generation(),
                client.holder(),
                kit.longTtl(),
                1,
                Reclaim.OWN_HOLDER,
                Map.of("run", "second"));
    }

    private static LeaseGuard granted(Duty duty, AcquireResult result, String call) {
        duty.require(result instanceof Granted, call + " got " + result);
        return ((Granted) result).guard();
    }

    @LeaseRule(id = "17.2")
    default void r17_2_aMinimumHoldOutlastsTheTtlAndTheProcess(Kit kit, String key, KitClient job, KitClient other) {
        Duration hold = kit.longTtl();
        KitClient.release(job.lease(job.spec(key).minimumHold(hold)));
        job.close();
        String story = Duty.RECLAIM.explain("a try during a minimum hold of " + Durations.text(hold));
        other.requireRefused(key, story);
        kit.pass(Durations.min(kit.takeoverLimit().plus(kit.ttl(0.1)), hold.dividedBy(2)));
        LeaseRecord record = other.requireRefused(key, story).record();
        Duty.RECLAIM.require(
                LeaseRules.isMinimumHold(record), "a minimum hold lacks its attribute, or has heartbeats: " + record);
        other.release(key, record.leaseId().orElseThrow());
    }

    @LeaseRule(id = "17.2")
    default void r17_2_aMinimumHoldEndsBeforeALongerTtl(Kit kit, String key, KitClient job, KitClient other) {
        KitClient.release(job.lease(job.spec(key).ttl(kit.longTtl()).minimumHold(kit.ttl(0.9))));
        job.provider().cut(Fault.DROP_REQUEST);
        requireTakeover(kit, other, key, Duty.RECLAIM, "a try after the minimum hold of a process that is gone");
        job.provider().heal();
    }

    /** A contender may count from its first try. */
    private static void requireTakeover(Kit kit, KitClient client, String key, Duty duty, String call) {
        AcquireResult result = client.tryAcquire(key);
        if (!(result instanceof Granted)) {
            kit.pass(kit.takeoverLimit());
            result = client.tryAcquire(key);
        }
        client.release(granted(duty, result, call));
    }

    @LeaseRule(id = "17.3")
    @ShortRun
    default void r17_3_onlyTheSuccessorGetsAKeyThatWasHandedOver(
            Kit kit, String key, KitClient holder, KitClient successor, KitClient stranger)
            throws InterruptedException {
        Lease lease = holder.lease(holder.spec(key).ttl(kit.longTtl()));
        lease.handOver(successor.holder());
        holder.release(key, lease.fence().leaseId()); // as after a lost answer
        stranger.bare()
                .release(new ReleaseRequest(key, LeaseId.random(), Optional.of(stranger.holder())), kit.timeout());
        for (KitClient other : List.of(stranger, holder)) {
            other.requireRefused(
                    key, Duty.SUCCESSOR.explain("a try of '" + other.holder() + "' after a hand-over to 'successor'"));
        }
        successor.release(granted(Duty.SUCCESSOR, successor.tryAcquire(key, kit.longTtl()), "the successor's try"));
        stranger.release(granted(Duty.SUCCESSOR, stranger.tryAcquire(key), "a try after the successor's release"));
    }

    @LeaseRule(id = "17.3")
    default void r17_3_noWaiterOvertakesTheSuccessor(
            Kit kit, String key, KitClient holder, KitClient successor, KitClient waiter) throws InterruptedException {
        Lease lease = holder.lease(holder.spec(key).ttl(kit.longTtl()));
        CompletableFuture<Lease> wait = waiter.queueFor(key);
        lease.handOver(successor.holder());
        kit.pass(Durations.min(kit.takeoverLimit(), kit.longTtl().dividedBy(2)));
        Duty.SUCCESSOR.require(!wait.isDone(), "a waiter got a key that was handed over to another holder");
        successor.release(granted(Duty.SUCCESSOR, successor.tryAcquire(key), "the successor's try beside a waiter"));
    }

    @LeaseRule(id = "17.3")
    default void r17_3_aReservationEnds(Kit kit, String key, KitClient holder, KitClient stranger)
            throws InterruptedException {
        holder.lease(key).handOver(HolderId.of("absent"));
        requireTakeover(kit, stranger, key, Duty.SUCCESSOR, "a try after the ttl of a reservation");
    }

    @LeaseRule(id = "17.4")
    @ShortRun
    default void r17_4_aRefusalTellsWhoHoldsAndWhetherItLives(Kit kit, String key, KitClient holder, KitClient other) {
        Map<String, String> attributes = Map.of("address", "a-host:5432");
        LeaseGuard guard = holder.grant(new AcquireRequest(
                key, LeaseId.random(), 0, holder.holder(), kit.longTtl(), 1, Reclaim.NEVER, attributes));
        HeldByOther refusal = other.requireRefused(key, "a try of a held key");
        LeaseRecord told = refusal.record();
        assertEquals(
                List.of(
                        Optional.of(guard.leaseId()),
                        Optional.of(holder.holder()),
                        guard.token().generation(),
                        guard.ttl(),
                        attributes),
                List.of(told.leaseId(), told.holder(), told.generation(), told.ttl(), told.attributes()),
                Duty.TELLING_REFUSAL.explain("lease id, holder, generation, ttl and attributes in HeldByOther"));
        assertThat(refusal.retryAfter())
                .as(Duty.TELLING_REFUSAL.explain("retryAfter"))
                .isPositive()
                .isLessThanOrEqualTo(
                        guard.ttl().plus(kit.traits().takeoverBound().at(guard.ttl())));
        holder.requireKept(guard, "the heartbeat of a live lease");
        Duty.TELLING_REFUSAL.require(
                other.requireRefused(key, "a try of a held key").record().beat() > told.beat(),
                "the record's beat has not grown with a heartbeat");
        holder.release(guard);
        AcquireResult stale = other.acquire(other.request(key, 0));
        Duty.TELLING_REFUSAL.require(
                stale instanceof AcquireResult.Spent spent && spent.record().generation() == told.generation(),
                "an attempt that has not seen generation " + told.generation() + " got " + stale);
    }

    @LeaseRule(id = "17.5")
    @ShortRun
    default void r17_5_aFirstAttemptIsDecidedAsAnyOther(Kit kit, String key) throws InterruptedException {
        List<ProviderCalls> clients = List.of(new ProviderCalls(kit, "one"), new ProviderCalls(kit, "other"));
        long last = 0;
        for (int round = 0; round < 4; round++) {
            ProviderCalls holder = clients.get(round % 2);
            ProviderCalls other = clients.get(1 - round % 2);
            AcquireRequest request = holder.request(key, last);
            LeaseGuard guard = granted(
                    Duty.SHORTCUT,
                    holder.provider().acquireFirst(request, kit.timeout()),
                    "acquireFirst of a free key");
            Duty.SHORTCUT.require(
                    guard.token().generation() > last,
                    "acquireFirst granted " + guard.token() + " after generation " + last);
            last = guard.token().generation();
            AcquireResult refusal = other.provider().acquireFirst(other.request(key, last), kit.timeout());
            Duty.SHORTCUT.require(refusal instanceof HeldByOther, "acquireFirst of a held key got " + refusal);
            LeaseGuard again = granted(
                    Duty.SHORTCUT,
                    holder.provider().acquire(request, kit.timeout()),
                    "an acquire that repeats acquireFirst");
            Duty.SHORTCUT.require(
                    again.token().equals(guard.token()), "an acquire that repeats acquireFirst got another token");
            holder.release(guard);
        }
    }

    @LeaseRule(id = "17.5")
    default void r17_5_aCallerThatJoinsWithAReleaseIsNext(Kit kit, String key) throws InterruptedException {
        ProviderCalls client = new ProviderCalls(kit, "client");
        if (!client.provider().canReleaseAndJoin()) {
            throw new NotDeclared("releaseAndJoin");
        }
        LeaseGuard old = client.grant(key);
        WriteLeaseProvider.Join join = client.joinAfter(old);
        AcquireResult next = client.provider()
                .releaseAndJoin(ProviderCalls.releaseOf(old), join, kit.timeout())
                .next();
        Duty.SHORTCUT.require(!client.holds(old), "releaseAndJoin has not released the lease");
        // the caller may have got no place, and then the key is free
        LeaseGuard guard = granted(
                Duty.SHORTCUT,
                next instanceof AcquireResult.Spent ? client.tryAcquire(key) : next,
                "the only caller after releaseAndJoin");
        Duty.SHORTCUT.require(
                guard.token().compareTo(old.token()) > 0 && client.holds(guard),
                "releaseAndJoin has not stored a grant with a greater token");
        client.release(guard);
    }

    @LeaseRule(id = "17.6", level = OPTIONAL)
    default void r17_6_aRevokedLeaseIsLost(Kit kit, String key, KitClient operator, KitClient holder)
            throws InterruptedException {
        LeaseAdmin admin = operator.bare().admin().orElseThrow(() -> new NotDeclared("admin"));
        LeaseGuard guard = holder.grant(holder.request(key, 0).withTtl(kit.longTtl()));
        Duty.REVOCATION.require(
                admin.revoke(key, new RevokeOrder("tck", "a test", Urgency.AFTER_TTL), kit.timeout())
                        .isPresent(),
                "revoke found no lease on a held key");
        HeartbeatResult beat = holder.heartbeat(guard);
        Duty.REVOCATION.require(
                beat instanceof HeartbeatResult.Lost lost && lost.reason() == LossReason.REVOKED,
                "the heartbeat of a revoked lease got " + beat);
        operator.requireRefused(key, Duty.REVOCATION.explain("a try within the ttl of a revoked lease"));
        Duty.REVOCATION.require(
                !(holder.acquire(reclaim(kit, holder, guard)) instanceof Granted), "a revoked lease was reclaimed");
        Optional<LeaseRecord> unused = admin.revoke(
                key,
                new RevokeOrder("tck", "an urgent test", Urgency.NOW, Optional.of(operator.holder())),
                kit.timeout());
        holder.requireRefused(
                key,
                "a try of a key that an operator has reserved for another holder. Does revoke ignore RevokeOrder.successor?");
        operator.release(
                granted(Duty.REVOCATION, operator.tryAcquire(key), "the successor's try after an urgent revocation"));
    }

    /** One lease stays, one leaves, and the term of the third is raised. */
    @LeaseRule(id = "17.7", level = OPTIONAL)
    default void r17_7_aSharedHeartbeatExtendsOnlyItsOwnLeases(Kit kit, KitClient holder, KitClient other) {
        kit.require(Capability.BATCHED_HEARTBEATS);
        List<Lease> leases = IntStream.range(0, 12)
                .mapToObj(i -> holder.lease(kit.key("shared-" + i)))
                .toList();
        kit.pass(kit.ttl());
        Lease fenced = leases.get(0);
        other.inTerm(2)
                .requireRefused(
                        fenced.key(),
                        Duty.SHARED_HEARTBEAT.explain("a try of a key whose lease shares its heartbeats"));
        kit.await(
                Duty.SHARED_HEARTBEAT.explain("a lease is still held although its term was raised") + ". Its loss",
                kit.ttl(),
                () -> !fenced.isHeld());
        Lease left = leases.get(1);
        for (int i = 0; i < 100; i++) {
            holder.provider().next(Verb.RELEASE, Fault.DROP_REQUEST);
        }
        left.close();
        other.inTerm(1);
        kit.pass(kit.ttl(0.5));
        requireTakeover(
                kit,
                other,
                left.key(),
                Duty.SHARED_HEARTBEAT,
                "a try one ttl after a lease has left its shared heartbeat");
        holder.provider().heal();
        other.requireRefused(
                leases.get(2).key(),
                Duty.SHARED_HEARTBEAT.explain("a try of a key whose lease still shares its heartbeats"));
    }
}
