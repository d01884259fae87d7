package io.leasehold.simulation;

import io.leasehold.HeldTooLongException;
import io.leasehold.Lease;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.UnsafeBackendException;
import io.leasehold.spi.LeaseRules;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Predicate;

/** Checks the bounds of "Progress" in docs/SPEC.md while the applications keep asking for the key. */
final class Progress {

    private static final double NEVER = -Scenario.FOREVER;

    private final World world;
    private final Scenario scenario;

    /** The calls that wait, the oldest first. */
    private final Map<Application, Wait> waits = new LinkedHashMap<>();

    private final Map<LeaseId, Node> askers = new HashMap<>();
    private final Set<LeaseId> lost = new HashSet<>();
    private final Set<LeaseId> heldTooLong = new HashSet<>();
    private final Map<LeaseId, LossReason> reportedLosses = new HashMap<>();

    private Lease inUse;
    private LeaseId lastGranted;
    private Node user;
    private double grantedAt = NEVER;
    private double usedUntil;

    /** When the first call began that was refused since the key was used. */
    private double wantedSince = Scenario.FOREVER;

    /** When the last fault of the network, the server or the operator ended, or will end. */
    private double disturbedUntil = NEVER;

    /** When the key was last closed by what a fault had left in its record. */
    private double blockedAt = NEVER;

    private double reservedAt = NEVER;
    private double queueWasFullAt = NEVER;

    private static final class Wait {
        final double since;
        int overtaken;

        Wait(double since) {
            this.since = since;
        }
    }

    Progress(World world) {
        this.world = world;
        this.scenario = world.scenario;
    }

    private double now() {
        return world.time.now();
    }

    /** A fault lasts from now on for so long. */
    void disturb(double seconds) {
        disturbedUntil = Math.max(disturbedUntil, now() + seconds);
    }

    Optional<Application> holder() {
        return world.applications.stream()
                .filter(application -> inUse != null && application.node == user)
                .findFirst();
    }

    /** Whether a fault can still show at this process. */
    boolean isDisturbed(Node node) {
        return Math.max(disturbedUntil, node.machine.troubledUntil()) > now() - 1.5 * scenario.expiry();
    }

    void restarted(Application application) {
        waits.remove(application);
    }

    /** The lease and the places in the queue that a failover has brought back may be those of attempts that are over. */
    void wentBack() {
        LeaseRecord record = world.server.record(World.KEY);
        record.leaseId().filter(id -> inUse == null || !id.equals(lastGranted)).ifPresent(lost::add);
        record.queue().forEach(waiter -> lost.add(waiter.leaseId()));
    }

    boolean wasDisturbedSince(double time) {
        return disturbedUntil >= time;
    }

    void asked(Application application) {
        waits.remove(application);
        waits.put(application, new Wait(now()));
    }

    void refused(Application application, Throwable error) {
        checkIdle();
        Wait wait = waits.remove(application);
        // a caller shares the request of the one in front of it, which may have vanished before this call
        double askedAt = wait.since - (scenario.threads > 1 ? longestRequest() : 0);
        if (inUse == null && wait.since > usedUntil && !isTroubled(application.node, askedAt)) {
            wantedSince = Math.min(wantedSince, wait.since);
            checkIdle(wantedSince);
        }
        boolean staysByDefault = application.node.hasSystemDefaults() && scenario.minimumHold == 0;
        double stay = application.spec.waitsOutDeadHolder() || staysByDefault ? 2.3 * scenario.expiry() : 0;
        if (now() - wait.since > 1.15 * (application.timeout + stay + 2.05) && !isDisturbed(application.node)) {
            world.fail(Check.TIMEOUT, "%s was refused after %.2f s", application.holder(), now() - wait.since);
        }
        if (error != null && !(error instanceof LeaseHeldByOtherException)) {
            failed(application.node, error);
        }
    }

    void failed(Node node, Throwable error) {
        boolean isDocumented = error instanceof LeaseUnavailableException
                || error instanceof LeaseOutcomeUnknownException
                || error instanceof LeaseFencedException
                || error instanceof CancellationException
                || (error instanceof UnsafeBackendException && hasLostTerm());
        if (!isDocumented || !(isDisturbed(node) || isAfterFault())) {
            world.fail(Check.ERROR, "%s: %s", node.machine.name, error);
        }
    }

    /** A failover has lost a raised term. A client that has seen a token of that term refuses the lower ones. */
    private boolean hasLostTerm() {
        return world.safety.wentBackSince(0) && world.server.record(World.KEY).term() < world.term();
    }

    void handedOver(Lease lease) {
        LossReason reported = reportedLosses.get(lease.fence().leaseId());
        if (reported != null) {
            world.fail(Check.ERROR, "%s was handed over after its loss: %s", lease.fence(), reported);
        }
    }

    /** Work may outlast its lease by any time (rule 1.4). So the loss is judged when it happens, and the error only has to agree with it. */
    void handOverRefused(Node holder, Lease lease, LeaseLostException error) {
        // a client that closes releases its leases, which is no loss
        LossReason reported =
                reportedLosses.getOrDefault(lease.fence().leaseId(), holder.isGone() ? LossReason.RESIGNED : null);
        if (error.reason() != reported || !error.fence().equals(lease.fence())) {
            world.fail(Check.ERROR, "%s; the reported loss of %s is %s", error, lease.fence(), reported);
        }
    }

    void granted(Application application, Lease lease) {
        world.count("grants");
        checkIdle();
        waits.remove(application);
        waits.forEach(this::overtake);
        boolean isCalm = !isAfterFault() && !isDisturbed(application.node);
        double window = VirtualTime.seconds(application.spec.ttl()) * (1 - application.spec.margin());
        double remaining = VirtualTime.seconds(lease.remaining());
        window = Math.min(
                window, application.spec.atMostFor().map(VirtualTime::seconds).orElse(window));
        if (isCalm && remaining < window - scenario.expiry() / 10 - delay()) {
            world.fail(Check.SHORT_WINDOW, "%.2f s of %.2f s remain", remaining, window);
        }
        if (isCalm && now() < grantedAt + 0.8 * scenario.minimumHold - delay() && reservedAt < grantedAt) {
            world.fail(Check.MINIMUM_HOLD, "the last grant was %.3f s ago", now() - grantedAt);
        }
        inUse = lease;
        lastGranted = lease.fence().leaseId();
        user = application.node;
        grantedAt = now();
        wantedSince = Scenario.FOREVER;
    }

    void finished(Lease lease) {
        if (inUse != null && inUse.fence().equals(lease.fence())) {
            endUse();
        }
    }

    private void endUse() {
        inUse = null;
        usedUntil = Math.max(now(), grantedAt + 1.15 * scenario.minimumHold);
    }

    boolean areOfOneProcess(LeaseId one, LeaseId other) {
        return askers.containsKey(one) && askers.get(one) == askers.get(other);
    }

    boolean wasLostAs(Lease lease, LossReason reason) {
        return reportedLosses.get(lease.fence().leaseId()) == reason;
    }

    boolean hasReachedLimit(Lease lease) {
        return heldTooLong.contains(lease.fence().leaseId());
    }

    void crashed(Node node) {
        if (inUse != null && user == node) {
            endUse();
            blockedAt = now();
        }
    }

    void happened(Node node, LeaseEvent event) {
        if (event instanceof LeaseEvent.Lost loss) {
            reportedLosses.put(loss.fence().leaseId(), loss.reason());
        }
        if (event instanceof LeaseEvent.AttemptSent sent && sent.key().equals(World.KEY)) {
            askers.put(sent.leaseId(), node);
        } else if (event instanceof LeaseEvent.ReleaseAnswered answer
                && !answer.outcome().equals("released")) {
            lost.add(answer.leaseId()); // a failover may bring its place back
        } else if (event instanceof LeaseEvent.BeatMissed miss
                && miss.cause().orElse(null) instanceof HeldTooLongException) {
            heldTooLong.add(miss.fence().leaseId());
        } else if (event instanceof LeaseEvent.Lost loss
                && heldTooLong.contains(loss.fence().leaseId())
                && loss.fence().key().equals(World.KEY)) {
            reachedLimit(node, loss);
        } else if (event instanceof LeaseEvent.Lost loss) {
            lost.add(loss.fence().leaseId());
            if (!isDisturbed(node) && !world.deletedByHand.contains(loss.fence().key())) {
                world.fail(Check.LOSS, "%s lost %s: %s", node.machine.name, loss.fence(), loss.reason());
            }
        }
        if (inUse != null && user == node && !inUse.isHeld()) {
            endUse();
        }
    }

    /** No fault: the key is idle only for the time that the work has to stop. */
    private void reachedLimit(Node node, LeaseEvent.Lost loss) {
        world.count("leases that reached their limit");
        double held = VirtualTime.seconds(loss.held());
        if (held < scenario.atMostFor - 0.001 || (held > scenario.atMostFor + 0.01 && !isDisturbed(node))) {
            world.fail(Check.LOSS, "%s reached its limit after %.3f s", loss.fence(), held);
        }
        if (loss.fence().leaseId().equals(lastGranted)) {
            endUse();
            usedUntil = Math.max(
                    usedUntil, now() + 1.15 * (0.4 * Math.min(scenario.ttl, scenario.atMostFor) + scenario.lockDelay));
        }
    }

    /** Notes whether something that a fault has left in this record closes the key now. */
    void look(LeaseRecord record) {
        Optional<LeaseId> id = record.leaseId();
        if (LeaseRules.missedTurnsForPlace(record) > 0) {
            queueWasFullAt = now();
        }
        if (record.reservedFor().isPresent()) {
            reservedAt = now();
        }
        boolean isOfAbsent = id.map(askers::get)
                .filter(node -> node.isGone() || node.machine.troubledUntil() > now() - scenario.expiry())
                .isPresent();
        // if its process cannot free the rest of a minimum hold, that expires as the lease of a dead holder does
        boolean isHoldOfAbsent = id.isPresent()
                && !askers.containsKey(id.get())
                && user != null
                && (user.isGone() || isTroubled(user, grantedAt));
        if (isOfAbsent || isHoldOfAbsent || id.filter(lost::contains).isPresent() || reservedAt == now()) {
            blockedAt = now();
        }
    }

    /** B of the contract: each waiter may get in the way of one write. */
    private double delay() {
        return 0.1 + (20 + 2 * Math.min(scenario.clients, 35)) * scenario.slowestRoundTrip;
    }

    private double faultAt() {
        return Math.max(blockedAt, disturbedUntil);
    }

    private boolean isAfterFault() {
        return now() < faultAt() + 0.35 * scenario.expiry() + 1;
    }

    void checkIdle() {
        checkIdle(oldestWait(any -> true));
    }

    private static boolean isTroubled(Node node, double since) {
        return node.machine.troubledUntil() >= since;
    }

    private void checkIdle(double since) {
        look(world.server.record(World.KEY));
        if (inUse != null) {
            return;
        }
        double from = Math.max(usedUntil, disturbedUntil);
        double wanted = Math.max(from, since);
        if (faultAt() < usedUntil) {
            require(Check.IDLE, now() - wanted, calmBound());
            return;
        }
        // a reservation may follow the lease, and a message from a storm may bring a lease back
        double expiry = scenario.expiry() * (reservedAt >= usedUntil ? 2 : 1);
        double patient = Math.max(from, oldestWait(application -> application.timeout == Scenario.FOREVER));
        require(Check.RECOVERY, now() - patient, 1.3 * expiry + 1);
        require(Check.RECOVERY, now() - wanted, 2.3 * expiry + 2 + 4.5 * scenario.pause);
    }

    private double oldestWait(Predicate<Application> which) {
        double oldest = Scenario.FOREVER;
        for (Map.Entry<Application, Wait> wait : waits.entrySet()) {
            Node node = wait.getKey().node;
            if (wait.getValue().since >= oldest) {
                break;
            }
            if (which.test(wait.getKey()) && !node.isGone()) {
                // a client that got no answers may ask again after a heartbeat period, or when its request has timed
                // out
                double troubled = node.machine.troubledUntil() + Math.max(scenario.ttl / 4, longestRequest()) + 3;
                oldest = Math.min(oldest, Math.max(wait.getValue().since, troubled));
            }
        }
        return oldest;
    }

    /** Half of the window, by the slowest clock ("Time limits" in the contract). */
    private double longestRequest() {
        return Math.min(scenario.longestCall, 0.45 * scenario.ttl) / (1 - scenario.clockDrift);
    }

    private double calmBound() {
        double hold = scenario.minimumHold > 0 ? 0.5 : 0; // the smallest ttl
        if (faultAt() + 0.35 * scenario.expiry() + 1 >= usedUntil) {
            return hold + 0.3 * scenario.expiry() + 1;
        }
        if (scenario.notifies == Scenario.Notifies.NOBODY) {
            return hold + 0.14 * Math.max(4, scenario.expiry());
        }
        return hold + (queueWasFullAt > usedUntil - scenario.expiry() / 4 - 1 ? 1 : 0);
    }

    private void require(Check check, double idle, double bound) {
        double allowed = (bound + delay()) * (1 + 1.2 * scenario.clockDrift);
        if (idle > allowed) {
            world.fail(check, "the key is wanted and has been idle for %.3f s; allowed are %.3f s", idle, allowed);
        }
    }

    /** They count from when a caller is the first of its process. */
    private int mostOvertakes() {
        int inARow = scenario.threads > 1 ? scenario.localTurns : 1;
        return inARow * (4 * scenario.clients + 20);
    }

    private boolean isFirstOfProcess(Application application) {
        return scenario.threads == 1
                || waits.keySet().stream()
                                .filter(other -> other.node == application.node)
                                .findFirst()
                                .orElseThrow()
                        == application;
    }

    private void overtake(Application application, Wait wait) {
        double turn = Math.max(scenario.work * 0.5, scenario.minimumHold);
        // the record changes within each of its round trips
        boolean isTooFar = application.roundTrip > scenario.roundTrip && turn < 2 * application.roundTrip;
        if (application.timeout < Scenario.FOREVER
                || isTooFar
                || !isFirstOfProcess(application)
                || isAfterFault()
                || isDisturbed(application.node)
                || application.node.isGone()) {
            wait.overtaken = 0;
        } else if (++wait.overtaken
                > (scenario.variesSpecs && queueWasFullAt >= wait.since ? 2 : 1) * mostOvertakes()) {
            world.fail(Check.OVERTAKEN, "%s, %d times since %.3f", application.holder(), wait.overtaken, wait.since);
        }
    }
}
