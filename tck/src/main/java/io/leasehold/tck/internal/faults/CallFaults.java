package io.leasehold.tck.internal.faults;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.Untested;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.RuleContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Lets {@linkplain Probe probes} meet silence, broken connections and interrupts. */
public final class CallFaults {

    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

    /** A busy machine needs some more time, and some drivers count whole seconds. */
    private static final Duration GRACE = Duration.ofMillis(2_500);

    /** Leaves a driver the time to repeat a request. One that does not notice a reset waits for so long. */
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(4);

    private CallFaults() {}

    /** Sends all probes at once to a server that is paused, or else cut off. */
    public static void silence(RuleContext context, Optional<Wire> wire, List<Probe.Source> sources) {
        List<Run<?>> runs = sources.stream()
                .<Run<?>>map(source -> prepare(context, source, "to a silent server"))
                .toList();
        Runnable resume = pause(context, wire);
        try {
            runs.forEach(run -> run.start(SHORT_TIMEOUT));
            runs.forEach(Run::requireEnd);
        } finally {
            resume.run();
        }
        runs.forEach(Run::requireTruth);
    }

    private static Runnable pause(RuleContext context, Optional<Wire> wire) {
        try {
            context.fixture().pauseBackend();
            return context.fixture()::resumeBackend;
        } catch (Untested e) {
            FaultProxy proxy = wire.orElseThrow(() -> e).proxy();
            proxy.cut();
            return proxy::heal;
        }
    }

    /** Withholds each answer of a call in turn, until the call has ended. */
    public static void withholdAnswers(RuleContext context, Wire wire, Probe.Source source) {
        wire.forEachRoundTrip(nth -> meet(
                wire,
                prepare(context, source, "whose answer no. " + nth + " did not come"),
                wire.proxy().hold(Direction.TO_CLIENT, wire.answer(nth)),
                SHORT_TIMEOUT));
    }

    /** Breaks the connection at each answer of a call in turn. */
    public static void dropAnswers(RuleContext context, Wire wire, Probe.Source source) {
        wire.forEachRoundTrip(nth -> meet(
                wire,
                prepare(context, source, "whose connection broke at answer no. " + nth),
                wire.proxy().drop(Direction.TO_CLIENT, wire.answer(nth)),
                LONG_TIMEOUT));
    }

    /** Ends the connection without an error in place of each answer, as a load balancer does. Drivers take that for a stale connection, and repeat. */
    public static void closeAtAnswers(RuleContext context, Wire wire, Probe.Source source) {
        wire.forEachRoundTrip(nth -> {
            Run<?> run = prepare(context, source, "whose connection was closed before answer no. " + nth);
            return holdAnswer(wire, nth, run, () -> context.closeOpenConnections(wire.proxy()));
        });
    }

    /** Breaks the connection at the first request, and lets no new one be made. */
    public static void outage(RuleContext context, Wire wire, Probe.Source source) {
        Run<?> run = prepare(context, source, "to a server that cannot be reached");
        try {
            wire.proxy().refuseConnections();
            boolean unused = meet(wire, run, wire.proxy().drop(Direction.TO_SERVER, any -> true), SHORT_TIMEOUT);
        } finally {
            wire.proxy().heal();
        }
    }

    private static boolean meet(Wire wire, Run<?> run, ChosenMessage message, Duration timeout) {
        run.start(timeout);
        run.requireEnd();
        wire.proxy().heal();
        run.requireTruth();
        return wire.meets(message, run.ending);
    }

    /** Interrupts a call before it begins and, if there is a proxy, while it waits for each of its answers. */
    public static void interrupt(RuleContext context, Optional<Wire> offered, Probe.Source source) {
        Run<?> early = prepare(context, source, "on an interrupted thread");
        early.interrupt();
        early.start(LONG_TIMEOUT);
        early.requireEnd();
        early.requireTruth();
        offered.ifPresent(wire -> wire.forEachRoundTrip(nth -> {
            Run<?> run = prepare(context, source, "that was interrupted before answer no. " + nth);
            return holdAnswer(wire, nth, run, () -> {
                run.interrupt();
                // no interrupt ends a read from a plain socket, so the call may wait for its answer
                KitTime.real().passUntil(Duration.ofMillis(100), run.ending::isDone);
            });
        }));
    }

    private static boolean holdAnswer(Wire wire, int nth, Run<?> run, Runnable meanwhile) {
        ChosenMessage answer = wire.proxy().hold(Direction.TO_CLIENT, wire.answer(nth));
        run.start(LONG_TIMEOUT);
        boolean isMet = wire.meets(answer, run.ending);
        if (isMet) {
            meanwhile.run();
        }
        wire.proxy().heal();
        run.requireEnd();
        run.requireTruth();
        return isMet;
    }

    private static Run<?> prepare(RuleContext context, Probe.Source source, String fault) {
        Probe<?> probe = recovered(context, source.next());
        return new Run<>(probe, "a call of " + source.method() + " " + fault);
    }

    /** Repeats a call until the client has got over the last fault. */
    public static <T> T recovered(RuleContext context, Callable<T> call) {
        Deadline deadline = new Deadline(context.backgroundTimeout().multipliedBy(2), LeaseClock.system());
        while (true) {
            try {
                return call.call();
            } catch (InterruptedException e) {
                throw new AssertionError("the test was interrupted", e);
            } catch (Exception e) {
                if (deadline.isOver()) {
                    throw new AssertionError(
                            Duty.RECONNECT.explain("calls still fail " + Durations.text(deadline.timeout())
                                    + " after a fault, with " + e),
                            e);
                }
                KitTime.real().pass(Duration.ofMillis(20));
            }
        }
    }

    /** A probe on a thread of its own. */
    private static final class Run<T> {
        private final Probe<T> probe;
        private final String story;
        private final CompletableFuture<Ending<T>> ending = new CompletableFuture<>();
        private Duration timeout = Duration.ZERO;
        private @Nullable Thread thread;
        private boolean isInterrupted;
        private volatile boolean hasLostInterrupt;

        Run(Probe<T> probe, String story) {
            this.probe = probe;
            this.story = story;
        }

        void start(Duration within) {
            timeout = within;
            Future<Void> unused = ConcurrentStart.runAsync(() -> {
                try {
                    begin();
                    end(Ending.of(() -> probe.call().within(within)));
                } catch (Error e) {
                    ending.completeExceptionally(e);
                }
            });
        }

        private synchronized void begin() {
            thread = Thread.currentThread();
            if (isInterrupted) {
                interrupt();
            }
        }

        private synchronized void end(Ending<T> ended) {
            thread = null;
            hasLostInterrupt = !Thread.interrupted() && isInterrupted && !ended.isFailure(InterruptedException.class);
            ending.complete(ended);
        }

        synchronized void interrupt() {
            isInterrupted = true;
            if (thread != null) {
                thread.interrupt();
            }
        }

        void requireEnd() {
            Duration limit = timeout.plus(GRACE);
            Duty.TIMEOUT.require(
                    KitTime.real().passUntil(limit, ending::isDone),
                    story + " has a timeout of " + Durations.text(timeout) + ", and still runs after "
                            + Durations.text(limit));
        }

        void requireTruth() {
            Ending<T> ended = ConcurrentStart.result(ending);
            Duty.INTERRUPT.require(!hasLostInterrupt, story + " has swallowed the interrupt, and " + ended);
            probe.truth().accept(ended, story);
        }
    }
}
