package io.leasehold.benchmarks;

import io.leasehold.Durations;
import io.leasehold.benchmarks.Sampler.WarmUp;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.FaultProxy.Direction;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Measures keys that change hands, behind a proxy that delays all traffic. There the number of round trips counts, and not the client's processor time.
 *
 * @param hold for how long a thread of the {@link WebService} keeps its key
 * @param skew of its keys
 */
record BusyKeys(Duration roundTrip, Duration hold, double skew) {

    static final BusyKeys USUAL = new BusyKeys(Duration.ofMillis(10), Duration.ofMillis(2), 0.99);

    private static final int ROUNDS_OF_WAITERS = 3;

    /** One round is short for the queue of the hottest key, so only the median of many can be repeated. */
    private static final int ROUNDS_OF_WEB_SERVICE = 15;

    BusyKeys {
        if (roundTrip.isNegative() || hold.isNegative() || !(skew >= 0)) {
            throw new IllegalArgumentException("round trip, hold and skew are " + roundTrip + ", " + hold + " and "
                    + skew + "; the minimum of each is 0");
        }
    }

    void measure(SuiteRun run, Server server) throws InterruptedException {
        run.describe(Map.of(
                "round trip of the proxy",
                Durations.text(roundTrip),
                "web service",
                "holds of " + Durations.text(hold) + ", skew " + skew));
        try (FaultProxy proxy = FaultProxy.to(server.address())) {
            String uri = server.uriAt(proxy.address());
            Lineup lineup = new Lineup(Contender.libraries(uri));
            List<Contender> libraries = lineup.freeKeys();
            LockBenchmarks locks = new LockBenchmarks(run.sampler());
            WaiterBenchmarks waiters = new WaiterBenchmarks(run.sampler());
            WebService service = new WebService(run.sampler(), hold, skew);
            LockBenchmarks.warmUpFreeKeys(run, libraries);
            if (!run.isOfFreeKeysOnly()) {
                WaiterBenchmarks.warmUp(run, lineup.waitingThreads());
                run.warmUp(
                        "the web service",
                        () -> service.warmUp(
                                lineup.webService(), run.warmUpLimits().webService()));
            }
            Duration oneWay = roundTrip.dividedBy(2);
            proxy.delay(Direction.TO_SERVER, oneWay, oneWay);
            proxy.delay(Direction.TO_CLIENT, oneWay, oneWay);
            run.measure(Workload.SAME_KEY.title, () -> locks.sameKey(libraries));
            run.measure(Workload.OTHER_CLIENTS_KEY.title, () -> locks.otherClientsKey(libraries));
            run.measure(Workload.UNSEEN_KEY.title, () -> locks.unseenKeys(libraries));
            run.measure(Workload.REFUSED.title, () -> locks.refused(libraries));
            if (run.isOfFreeKeysOnly()) {
                return;
            }
            run.measure(Workload.WEB_SERVICE.title, () -> service.measure(lineup.webService(), ROUNDS_OF_WEB_SERVICE));
            run.measure(Workload.BUSY_KEY.title, () -> waiters.busyKey(lineup.waitingThreads()));
            run.measure(
                    Workload.WAITERS.title,
                    () -> waiters.crowd(
                            lineup.waitingThreads(), WarmUp.NONE, ROUNDS_OF_WAITERS, Duration.ofMinutes(1)));
        }
    }
}
