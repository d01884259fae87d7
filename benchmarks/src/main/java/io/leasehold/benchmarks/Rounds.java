package io.leasehold.benchmarks;

import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The rounds of one workload, and the clients that they use.
 *
 * @param clientsEach how many clients each contender has
 * @param count how many rounds are measured, unless the run is quick
 */
record Rounds(int clientsEach, WarmUp warmUp, int count) {

    static final Duration TTL = LeaseSpec.DEFAULT_TTL;

    /** What a round does with the clients of one contender. The key is used by no other contender. */
    interface Round<R> {
        R run(Contender contender, List<LockClient> clients, String key) throws Exception;
    }

    /** A round that has its clients and its key. */
    private interface OpenRound<R> {
        R run(Contender contender) throws Exception;
    }

    /** What happens while the clients are open. */
    private interface Use<R, T> {
        T of(OpenRound<R> round) throws Exception;
    }

    /** Opens the clients, and measures the contenders in turn. */
    List<Figure> measure(Sampler sampler, List<Contender> contenders, Round<List<Sample>> round) throws Exception {
        return withClients(
                clientsEach,
                contenders,
                round,
                each -> sampler.measureWarm(contenders, warmUp, sampler.pick(1, count), each::run));
    }

    /** Opens the clients, and repeats a pass that returns how many locks it took. A quick run has one pass. Returns how the warm-up has ended. */
    static String repeatUntilWarm(
            Sampler sampler, CountedWarmUp goal, int clientsEach, List<Contender> contenders, Round<Long> pass)
            throws Exception {
        CountedWarmUp chosen = sampler.pick(new CountedWarmUp(goal.locks(), Duration.ZERO), goal);
        return withClients(
                clientsEach, contenders, pass, each -> chosen.run(JitCompiler.OF_THIS_JVM, contenders, each::run));
    }

    private static <R, T> T withClients(int clientsEach, List<Contender> contenders, Round<R> round, Use<R, T> use)
            throws Exception {
        List<LockClient> clients = new ArrayList<>();
        String run = LockBenchmarks.newKey();
        try {
            for (Contender contender : contenders) {
                for (int i = 0; i < clientsEach; i++) {
                    clients.add(contender.open(TTL));
                }
            }
            return use.of(contender -> {
                int place = contenders.indexOf(contender);
                List<LockClient> own = clients.subList(place * clientsEach, (place + 1) * clientsEach);
                return round.run(contender, own, run + "-" + place);
            });
        } finally {
            for (LockClient client : clients) {
                client.close();
            }
        }
    }
}
