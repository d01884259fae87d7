package io.leasehold.tck.internal.faults;

import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.Untested;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.RuleContext;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/** Finds the round trips of a call in the fixture's proxy. It reads no message, so it works for every protocol, also with TLS. */
public final class Wire {

    /** More than a transaction needs. A long list has further ones, which are all alike. */
    private static final int MAX_ROUND_TRIPS = 6;

    private final RuleContext context;
    private final FaultProxy proxy;

    /** Ends the test if there is no proxy. Must precede the test's clients: they get real time, and some fixtures start their proxy only now. */
    public Wire(RuleContext context) {
        this.context = context;
        this.proxy = context.fixture().proxy();
        context.useRealTime();
    }

    /** For a rule of stores, which does not concern a provider without one, with or without a proxy. */
    public static Wire ofStores(RuleContext context) {
        try {
            return new Wire(context);
        } catch (Untested e) {
            context.store().close();
            throw e;
        }
    }

    public static Optional<Wire> ifOffered(RuleContext context) {
        try {
            return Optional.of(new Wire(context));
        } catch (Untested e) {
            return Optional.empty();
        }
    }

    public FaultProxy proxy() {
        return proxy;
    }

    /** Runs a trial for round trip 1, 2 and so on, until it says that its call had no such round trip. */
    public void forEachRoundTrip(IntPredicate trial) {
        boolean isMet = true;
        for (int nth = 1; isMet && nth <= MAX_ROUND_TRIPS; nth++) {
            try {
                isMet = trial.test(nth);
            } finally {
                proxy.heal();
            }
        }
        requireUsed();
    }

    public void requireUsed() {
        if (proxy.connections() == 0) {
            throw new Untested("nothing connects through the fixture's proxy");
        }
    }

    /** Matches the beginning of the nth answer from now on. Packets without a request between them are one answer. */
    public Predicate<byte[]> answer(int nth) {
        AtomicLong sent = new AtomicLong(proxy.bytes(Direction.TO_SERVER));
        AtomicInteger answers = new AtomicInteger();
        return packet -> {
            long now = proxy.bytes(Direction.TO_SERVER);
            return sent.getAndSet(now) != now && answers.incrementAndGet() == nth;
        };
    }

    /** Waits until the message has come or the call has ended. Returns whether the message came. */
    public boolean meets(ChosenMessage message, Future<?> call) {
        KitTime.real().passUntil(KitStore.TIMEOUT, () -> context.hasArrived(message) || call.isDone());
        return context.hasArrived(message);
    }
}
