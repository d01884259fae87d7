package io.leasehold.tck.internal.faults;

import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.RuleContext;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Breaks the connections of watches, which may be those of a store or of a provider. */
public final class WatchFaults {

    private static final Duration OUTAGE = Duration.ofMillis(500);

    /** A watch that has just connected may fire more than once. That must not count as a notification of the next write. */
    private static final Duration SETTLING = Duration.ofMillis(200);

    private final RuleContext context;
    private final Map<String, AtomicInteger> counts = new LinkedHashMap<>();

    public WatchFaults(RuleContext context) {
        this.context = context;
    }

    /** Returns the listener for one more watch. */
    public Runnable listener(String method) {
        return counts.computeIfAbsent(method, name -> new AtomicInteger())::incrementAndGet;
    }

    /** The writer opens another client, and returns what makes a change that each watch must report. */
    public void requireSurvival(Wire wire, Supplier<Callable<?>> writer) {
        FaultProxy proxy = wire.proxy();
        requireAllFire(Duty.LASTING_WATCH, "when it began");
        wire.requireUsed();
        clear();
        Callable<?> change;
        boolean haveFiredInOutage;
        try {
            proxy.silenceOpenConnections();
            change = writer.get();
            Object unused = CallFaults.recovered(context, change);
            KitTime.real().pass(SETTLING);
            // a watch that polls over new connections has missed nothing
            List<AtomicInteger> unaware =
                    counts.values().stream().filter(count -> count.get() == 0).toList();
            proxy.refuseConnections();
            proxy.reset();
            KitTime.real().pass(OUTAGE);
            haveFiredInOutage = haveAllFired();
            unaware.forEach(count -> count.set(0)); // nobody can read the record during the outage
        } finally {
            proxy.heal();
        }
        if (haveFiredInOutage && !KitTime.real().passUntil(context.backgroundTimeout(), this::haveAllFired)) {
            // They may have moved to a member of a cluster that is not behind the proxy. Only then they see this write.
            proxy.silenceOpenConnections();
            change = writer.get();
            Object unused = CallFaults.recovered(context, change);
        }
        requireAllFire(Duty.MISSED_WRITES, "after an outage in which it had missed a write");
        requireNotified(change, "for a write after its connection was reset");
        context.closeOpenConnections(proxy);
        requireNotified(change, "for a write after the server had closed its connection");
        requireNotified(change, "for the second write after the server had closed its connection");
    }

    public void requireNotified(Callable<?> change, String when) {
        clear();
        Object unused = CallFaults.recovered(context, change);
        requireAllFire(Duty.LASTING_WATCH, when);
    }

    private boolean haveAllFired() {
        return counts.values().stream().allMatch(count -> count.get() > 0);
    }

    private void clear() {
        KitTime.real().pass(SETTLING);
        counts.values().forEach(count -> count.set(0));
    }

    private void requireAllFire(Duty duty, String when) {
        counts.forEach((method, count) -> duty.require(
                KitTime.real().passUntil(context.backgroundTimeout(), () -> count.get() > 0),
                method + " did not fire " + when));
    }
}
