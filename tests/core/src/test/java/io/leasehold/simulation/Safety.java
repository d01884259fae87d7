package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.spi.CleanupProgress;
import io.leasehold.spi.LeaseRules;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks what no fault may break. It sees each write of the server, and each lease that an application gets. */
final class Safety {

    private final World world;
    private final Map<LeaseId, Hold> holds = new LinkedHashMap<>();
    private final Map<String, Long> highestGenerations = new HashMap<>();
    private final Map<String, LeaseId> revocations = new HashMap<>();
    private final Set<LeaseId> givenUp = new HashSet<>();

    /** Leases for which an operator, a reclaim or a lost write has waived exclusion. */
    private final Set<LeaseId> waived = new HashSet<>();

    private final Set<LeaseId> mayComeLate = new HashSet<>();
    private final Map<String, Set<LeaseId>> granted = new HashMap<>();
    private final Set<String> deletedByHand = new HashSet<>();

    /** The terms that were deleted with their records. */
    private final Map<String, Long> forgottenTerms = new HashMap<>();

    private long lowestTerm = 1;

    /** The leases whose grants a failover has lost, and which only the grace period protects. */
    private final Set<LeaseId> forgotten = new HashSet<>();

    private double wentBackAt = -Scenario.FOREVER;

    /** When the key of the applications was granted last. */
    private double grantedAt = -Scenario.FOREVER;

    /** A lease whose work has not ended. */
    private final class Hold {
        final Node node;
        final Lease lease;
        final LeaseSpec spec;

        /** Until when the application may rely on what {@code requireHeld} and {@code lockDelay} have promised. */
        double promisedUntil;

        Hold(Node node, Lease lease, LeaseSpec spec) {
            this.node = node;
            this.lease = lease;
            this.spec = spec;
        }

        void notePromise() {
            if (lease.isHeld()) {
                double left = VirtualTime.seconds(
                        lease.remaining().plus(spec.lockDelay().multipliedBy(4).dividedBy(5)));
                promisedUntil = world.time.now() + left / node.machine.rate;
            }
        }

        void requireOver(String why) {
            node.machine.whenAwake(() -> {
                if (lease.isHeld()) {
                    world.fail(
                            Check.TWO_HOLDERS, "%s of %s is held, although %s", lease.fence(), node.machine.name, why);
                }
            });
        }
    }

    Safety(World world) {
        this.world = world;
    }

    void began(Node node, Lease lease, LeaseSpec spec) {
        LeaseId id = lease.fence().leaseId();
        Hold hold = new Hold(node, lease, spec);
        holds.put(id, hold);
        hold.notePromise();
        if (forgotten.contains(id)) {
            List.copyOf(holds.values()).stream()
                    .filter(other -> other != hold && other.lease.key().equals(lease.key()))
                    .filter(other ->
                            other.lease.token().generation() > lease.token().generation())
                    .filter(other -> !forgotten.contains(other.lease.fence().leaseId()))
                    .forEach(other -> checkForgotten(hold, world.server.record(lease.key())));
        } else if (!waived.contains(id) && !names(world.server.record(lease.key()), id)) {
            hold.requireOver("the record does not name it");
        }
    }

    /** Steps a wall clock forward. That may cost each lease of the machine this time, and the drift that was too small to count before. */
    void stepForward(Machine machine, double seconds) {
        Map<Lease, Double> least = new LinkedHashMap<>();
        for (Hold hold : List.copyOf(holds.values())) {
            if (hold.node.machine == machine && machine.isAwake()) {
                double uncounted = VirtualTime.seconds(hold.spec.ttl()) / 20 + 0.03;
                least.put(hold.lease, VirtualTime.seconds(hold.lease.remaining()) - seconds - uncounted);
            }
        }
        machine.stepWallClock(seconds);
        least.forEach((lease, left) -> {
            if (left > 0 && VirtualTime.seconds(lease.remaining()) < left) {
                world.fail(Check.LOSS, "a step of %.3f s has left %s of %s", seconds, lease.remaining(), lease.fence());
            } else if (left > 0 && seconds > world.scenario.ttl / 10) {
                world.count("leases that outlived a forward step");
            }
        });
    }

    void ended(Lease lease) {
        holds.remove(lease.fence().leaseId());
    }

    void happened(LeaseEvent event) {
        if (event instanceof LeaseEvent.Extended extended) {
            Optional.ofNullable(holds.get(extended.fence().leaseId())).ifPresent(Hold::notePromise);
        } else if (event instanceof LeaseEvent.Released released) {
            // the close of the client has ended the lease, but not its work
            Hold hold = holds.get(released.fence().leaseId());
            if (hold != null && hold.node.isGone() && hold.node.hasSystemDefaults()) {
                world.count("clients closed during work");
            } else {
                holds.remove(released.fence().leaseId());
            }
        } else if (event instanceof LeaseEvent.ReleaseAnswered answer
                && List.of("released", "not held").contains(answer.outcome())) {
            // a failover may have lost a release whose answer was still under way, or waited in a suspend
            if (world.time.now() > wentBackAt + (Network.LONGEST_DELAY + 2) * world.scenario.ttl) {
                givenUp.add(answer.leaseId());
            }
        }
    }

    /** The record was written, or deleted if there is none after it. */
    void written(LeaseRecord before, Optional<LeaseRecord> next) {
        LeaseRecord after = next.orElseGet(() -> LeaseRecord.neverUsed(before.key()));
        if (before.key().startsWith(LeaseAdmin.SESSIONS)) {
            return;
        }
        LeaseRecord cleanup = world.server.record(LeaseAdmin.CLEANUP);
        if (next.isEmpty()
                && before.term() > 1
                && before.term() <= cleanup.term()
                && CleanupProgress.hasForgottenTerms(cleanup)) {
            forgottenTerms.put(before.key(), before.term());
            world.count("raised terms forgotten");
        } else if (after.term() < before.term()) {
            world.fail(Check.TOKENS, "the term of %s fell to %d", after.key(), after.term());
        }
        if (!after.namesLease()
                && after.reservedFor().isEmpty()
                && !after.queue().isEmpty()) {
            world.fail(Check.RECORD, "%s is free, and somebody waits", after.key());
        }
        after.revoked().ifPresent(this::checkRevocation);
        if (Server.isWriteBack(before, after)) {
            checkWriteBack(before, after);
        } else if (!after.leaseId().equals(before.leaseId())) {
            before.leaseId().ifPresent(id -> checkEnd(id, before, after));
            after.leaseId().ifPresent(id -> checkGrant(id, before, after));
        }
        boolean isUsable = after.namesLease()
                && !Server.isWriteBack(before, after)
                && (after.generation() != before.generation()
                        || (before.beat() == 0 && !before.claim().isZero() && after.beat() > 0));
        if (isUsable) {
            List.copyOf(holds.values()).stream()
                    .filter(hold -> hold.lease.key().equals(after.key()))
                    .filter(hold -> forgotten.contains(hold.lease.fence().leaseId()))
                    .filter(hold -> !names(after, hold.lease.fence().leaseId()))
                    .forEach(hold -> checkForgotten(hold, after));
        }
    }

    /** The key has a new holder. The guarantees allow that only if its ttl is shorter than that of the forgotten one. */
    private void checkForgotten(Hold hold, LeaseRecord granted) {
        LeaseId id = hold.lease.fence().leaseId();
        if (granted.ttl().compareTo(hold.spec.ttl().plus(hold.spec.lockDelay())) < 0 || isReclaim(hold, granted)) {
            waived.add(id);
        } else if (!waived.contains(id)) {
            hold.requireOver("the server has lost it, and granted the key again");
        }
    }

    private static boolean isReclaim(Hold hold, LeaseRecord granted) {
        return hold.spec.holder().isPresent() && hold.spec.holder().equals(granted.holder());
    }

    private void checkWriteBack(LeaseRecord before, LeaseRecord after) {
        world.count("grants written back");
        String key = after.key();
        RecipeKey.parse(key)
                .map(part ->
                        part.part() == RecipeKey.Part.SEAT && part.number() > 3 ? "SEAT above the fourth" : part.part())
                .ifPresent(part -> world.count("written back: " + part));
        if (!granted.getOrDefault(key, Set.of()).contains(after.leaseId().orElseThrow())
                || after.generation() < before.generation()) {
            world.fail(Check.TOKENS, "%s is written back over generation %d", after, before.generation());
        }
        if (after.grantedTerm() < Math.max(before.term(), lowestTerm)) {
            world.fail(Check.TOKENS, "%s is written back below a raised term", key);
        }
        if (before.revoked().isPresent() && !before.revoked().equals(after.revoked())) {
            world.fail(Check.REVOCATION, "a write-back has undone %s", before.revoked());
        }
        before.leaseId().ifPresent(id -> checkEnd(id, before, after));
    }

    private void checkRevocation(LeaseRecord.Revocation act) {
        if (!revocations.computeIfAbsent(act.why(), order -> act.leaseId()).equals(act.leaseId())) {
            world.fail(Check.REVOCATION, "'%s' has revoked two leases", act.why());
        }
    }

    private void checkEnd(LeaseId id, LeaseRecord before, LeaseRecord after) {
        boolean isRevokedNow = after.revoked()
                .filter(act -> act.leaseId().equals(id) && act.why().startsWith(LeaseAdmin.Urgency.NOW.name()))
                .isPresent();
        boolean isOfOneProcess = after.leaseId()
                .filter(next -> world.progress.areOfOneProcess(id, next))
                .isPresent();
        if (isOfOneProcess && after.claim().isZero() && world.time.now() < grantedAt + world.scenario.ttl / 2) {
            world.count("own grants taken back");
        }
        boolean isReclaimed = after.namesLease()
                && !isOfOneProcess
                && after.holder().equals(before.holder())
                && after.holder().orElseThrow().text().startsWith("stable");
        if (isReclaimed && !LeaseRules.isMinimumHold(after) && world.time.now() < grantedAt + world.scenario.ttl / 2) {
            world.count("leases of predecessors reclaimed");
        }
        if (isRevokedNow || isReclaimed) {
            waived.add(id);
        }
        Hold hold = holds.remove(id);
        if (hold == null || waived.contains(id)) {
            return;
        }
        world.count("takeovers");
        hold.requireOver("it was taken over");
        boolean isDeposed =
                world.term() > before.grantedTerm() && hold.spec.lockDelay().isZero(); // rule 4.3
        if (world.time.now() < hold.promisedUntil && !isDeposed) {
            world.fail(Check.FREED_EARLY, "%s was promised until %.3f", hold.lease.fence(), hold.promisedUntil);
        }
    }

    private void checkGrant(LeaseId id, LeaseRecord before, LeaseRecord after) {
        String key = after.key();
        granted.computeIfAbsent(key, any -> new HashSet<>()).add(id);
        grantedAt = key.equals(World.KEY) ? world.time.now() : grantedAt;
        Long highest = highestGenerations.put(key, after.generation());
        if (highest != null && after.generation() <= highest && !deletedByHand.remove(key)) {
            world.fail(Check.TOKENS, "generation %d of %s follows %d", after.generation(), key, highest);
        }
        if (after.grantedTerm() < before.term()) {
            world.fail(Check.TOKENS, "%s was granted below term %d", key, before.term());
        }
        long least = Math.max(lowestTerm, forgottenTerms.getOrDefault(key, 1L));
        if (after.grantedTerm() < least) {
            world.fail(Check.TOKENS, "%s was granted in term %d; the lowest is %d", key, after.grantedTerm(), least);
        }
        if (givenUp.contains(id) && !mayComeLate.contains(id)) {
            world.fail(Check.RECORD, "%s was granted to %s, whose release was answered", key, id);
        }
        boolean isNewOrder = after.revoked().isPresent() && !after.revoked().equals(before.revoked());
        if (!isNewOrder
                && before.namesLease()
                && before.reservedFor().isPresent()
                && !before.reservedFor().equals(after.holder())) {
            world.fail(Check.REVOCATION, "%s got %s, and not the operator's successor", after.holder(), key);
        }
    }

    /** A failover has lost writes of the key. If all clients keep the grace period, each lease keeps its promises. */
    void lostWrites(String key) {
        wentBack(key, world.scenario.hasGracePeriod && world.code.size() == 1 ? forgotten : waived);
    }

    /** The server has lost writes of the key. A lease whose grant has survived keeps its promises. */
    void wentBack(String key) {
        wentBack(key, waived);
    }

    private void wentBack(String key, Set<LeaseId> lostGrants) {
        LeaseRecord now = world.server.record(key);
        granted.getOrDefault(key, Set.of()).stream()
                .filter(id -> !names(now, id))
                .forEach(lostGrants::add);
        wentBackAt = world.time.now();
        givenUp.clear();
        revocations.clear();
        forgottenTerms.remove(key);
        if (key.equals(LeaseAdmin.CLEANUP)) { // only this record remembers them
            forgottenTerms.values().removeIf(term -> term > now.term());
        }
        lowestTerm = 1; // until the operator has raised it again
    }

    /** The server's clock was set back while a request of this attempt was under way. Rule 10.6 allows a grant to nobody then. */
    void mayComeLate(LeaseId id) {
        mayComeLate.add(id);
    }

    boolean wentBackSince(double time) {
        return wentBackAt >= time;
    }

    /** The operator has raised the lowest term of the store. */
    void demandTerm(long term) {
        lowestTerm = Math.max(lowestTerm, term);
    }

    /** Generations may come again. Only the term keeps the tokens apart. */
    void restored() {
        List.copyOf(granted.keySet()).forEach(this::wentBack);
        highestGenerations.clear();
    }

    void deletedByHand(String key) {
        // no resource checks the token of the cleanup, and first grants of such a store do not depend on it
        if (!world.scenario.numbersWrites || key.equals(LeaseAdmin.CLEANUP)) {
            deletedByHand.add(key);
        }
        wentBack(key);
    }

    private static boolean names(LeaseRecord record, LeaseId id) {
        return record.leaseId().equals(Optional.of(id));
    }
}
