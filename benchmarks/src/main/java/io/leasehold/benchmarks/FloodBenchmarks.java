package io.leasehold.benchmarks;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Measures one client's locks per second as its threads grow, over a slow link. The client holds a lease meanwhile, and the run fails if that is lost. */
final class FloodBenchmarks {

    static final Duration ROUND_TRIP = Duration.ofMillis(300);
    static final Duration HOLD = Duration.ofMillis(100);

    private static final List<Integer> THREADS = List.of(16, 64, 500);
    private static final Duration WAIT = Duration.ofSeconds(10);

    private FloodBenchmarks() {}

    static List<Figure> measure(Sampler sampler, String store, Server server) throws Exception {
        Duration span = sampler.pick(Duration.ofSeconds(3), Duration.ofSeconds(15));
        List<Figure> figures = new ArrayList<>();
        try (FaultProxy proxy = FaultProxy.to(server.address());
                LeaseClient client = LeaseClient.open(server.uriAt(proxy.address()));
                Lease leader = client.acquire(LockBenchmarks.newKey(), WAIT)) {
            proxy.delay(Direction.TO_CLIENT, ROUND_TRIP, ROUND_TRIP);
            for (int threads : THREADS) {
                Role role = threads == Collections.max(THREADS) ? Role.OURS : Role.LIMIT;
                figures.add(new Figure(
                        "flood", store, threads + " threads", role, "ops/s", List.of(rate(client, threads, span))));
                leader.requireHeld(Duration.ZERO);
            }
            proxy.heal();
        }
        return figures;
    }

    /** The first third is not counted, because connections still open. */
    @SuppressWarnings("try") // the resource is only held
    private static double rate(LeaseClient client, int threads, Duration span) throws Exception {
        String prefix = LockBenchmarks.newKey();
        Deadline settled = new Deadline(span.dividedBy(3), LeaseClock.system());
        Deadline end = new Deadline(span, LeaseClock.system());
        LongAdder grants = new LongAdder();
        try (Callers callers = new Callers(threads, thread -> {
            TimeUnit.NANOSECONDS.sleep(span.toNanos() / 10 * thread / threads);
            for (int n = 0; !end.isOver(); n++) {
                try (Lease unused = client.acquire(prefix + "-" + thread + "-" + n, WAIT)) {
                    grants.add(settled.isOver() && !end.isOver() ? 1 : 0);
                    TimeUnit.NANOSECONDS.sleep(HOLD.toNanos());
                } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) { // it shows in the rate
                    TimeUnit.NANOSECONDS.sleep(HOLD.toNanos());
                }
            }
        })) {
            callers.await(Duration.ofDays(1)); // the suite ends a workload that hangs
        }
        return grants.sum() * 1e9 / span.minus(settled.timeout()).toNanos();
    }
}
