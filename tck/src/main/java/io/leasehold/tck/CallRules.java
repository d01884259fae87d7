package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Level.OPTIONAL;

import io.leasehold.Capability;
import io.leasehold.Watch;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.internal.faults.CallFaults;
import io.leasehold.tck.internal.faults.Meeting;
import io.leasehold.tck.internal.faults.Probe;
import io.leasehold.tck.internal.faults.WatchFaults;
import io.leasehold.tck.internal.faults.Wire;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.testing.FlakyProvider.Verb;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** What each method of a provider promises when a fault or another client comes between its requests. */
interface CallRules {

    @LeaseRule(id = "1.2")
    @Lane.WholeServer
    default void r1_2_everyMethodEndsAtItsTimeout(Kit kit) throws InterruptedException {
        Optional<Wire> wire = Wire.ifOffered(kit);
        ProviderCalls calls = new ProviderCalls(kit, "caller");
        CallFaults.silence(
                kit,
                wire,
                Stream.concat(calls.all().stream(), calls.shared().stream()).toList());
    }

    @LeaseRule(id = "1.5")
    default void r1_5_noMethodSwallowsAnInterrupt(Kit kit) {
        Optional<Wire> wire = Wire.ifOffered(kit);
        new ProviderCalls(kit, "caller").all().forEach(source -> CallFaults.interrupt(kit, wire, source));
    }

    @LeaseRule(id = "8.5")
    @OnLockServices
    default void r8_5_anAcquireIsOneStep(Kit kit) {
        Wire wire = new Wire(kit);
        ProviderCalls slow = new ProviderCalls(kit, "slow");
        ProviderCalls rival = new ProviderCalls(kit, "rival");
        for (boolean isUsed : List.of(false, true)) {
            Meeting.forced(wire, meeting -> {
                String key = slow.newKey();
                if (isUsed) {
                    rival.release(rival.grant(key));
                }
                Meeting.Both<AcquireResult, AcquireResult> both =
                        meeting.of(() -> slow.tryAcquire(key), () -> rival.tryAcquire(key));
                Duty.ATOMIC_DECISION.require(
                        !(both.call().isAnswer(Granted.class::isInstance)
                                && both.rival().isAnswer(Granted.class::isInstance)),
                        "two clients were granted one key");
            });
        }
    }

    /** The lease ends in the middle of the call, and the key gets a new holder. */
    @LeaseRule(id = "8.5")
    @OnLockServices
    default void r8_5_aHeartbeatAndAReleaseAreOneStep(Kit kit) {
        Wire wire = new Wire(kit);
        ProviderCalls slow = new ProviderCalls(kit, "slow");
        ProviderCalls rival = new ProviderCalls(kit, "rival");
        for (Verb verb : List.of(Verb.HEARTBEAT, Verb.RELEASE)) {
            Meeting.forced(wire, meeting -> {
                LeaseGuard old = slow.grant(slow.newKey());
                Callable<Object> call = () -> verb == Verb.RELEASE ? slow.release(old) : slow.heartbeat(old);
                Callable<LeaseGuard> succession = () -> {
                    // a lock service may know a lease id only in the process that acquired it
                    (kit.isLockService() ? slow : rival).release(old);
                    return rival.grant(old.key());
                };
                meeting.of(call, succession)
                        .rival()
                        .answer()
                        .ifPresent(next -> Duty.ATOMIC_DECISION.require(
                                rival.holds(next), "a slow " + verb + " has ended the lease of the next holder"));
            });
        }
    }

    @LeaseRule(id = "8.5")
    default void r8_5_anInspectJoinsNoEarlierOne(Kit kit) {
        Wire wire = new Wire(kit);
        KitClient reader = kit.client("reader");
        ProviderCalls rival = new ProviderCalls(kit, "rival");
        Meeting.forced(wire, meeting -> {
            String key = rival.newKey();
            meeting.readAgainAfter(() -> reader.inspect(key), () -> rival.grant(key))
                    .ifPresent(record -> Duty.FRESH_READ.require(
                            record.namesLease(),
                            "inspect showed a held key as free while an earlier inspect was under way"));
        });
    }

    @LeaseRule(id = "9.6", level = OPTIONAL)
    @SuppressWarnings("try") // the watches are only held
    default void r9_6_aWatchOutlivesItsConnection(Kit kit, String key) {
        Wire wire = new Wire(kit);
        WriteLeaseProvider watcher = kit.client("watcher").bare();
        kit.require(Capability.PUSH_WATCH);
        WatchFaults faults = new WatchFaults(kit);
        try (Watch unused = watcher.watch(key, faults.listener("watch"));
                Watch unusedToo = watcher.watchFree(key, faults.listener("watchFree"))) {
            faults.requireSurvival(wire, () -> {
                KitClient writer = kit.client("writer");
                return () -> writer.release(writer.takeOver(key)); // a try that failed may have left a lease
            });
        }
    }

    @LeaseRule(id = "10.16")
    @Lane.Early
    @OnLockServices
    default void r10_16_aLostAnswerMakesNoVerbLie(Kit kit) {
        Wire wire = new Wire(kit);
        new ProviderCalls(kit, "caller").verbs().forEach(source -> loseAnswers(kit, wire, source));
    }

    @LeaseRule(id = "10.16")
    default void r10_16_aLostAnswerHidesNoRecord(Kit kit) {
        Wire wire = new Wire(kit);
        new ProviderCalls(kit, "caller").reads().forEach(source -> loseAnswers(kit, wire, source));
    }

    private static void loseAnswers(Kit kit, Wire wire, Probe.Source source) {
        CallFaults.dropAnswers(kit, wire, source);
        CallFaults.withholdAnswers(kit, wire, source);
        CallFaults.outage(kit, wire, source);
    }
}
