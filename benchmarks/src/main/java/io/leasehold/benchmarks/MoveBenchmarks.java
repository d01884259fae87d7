package io.leasehold.benchmarks;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.move.StoreMove;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** What one thread pays for an acquire and a release in each of two stores, and in both during a move. The three take turns, so a busy machine slows all. */
final class MoveBenchmarks {

    private static final int WARM_UP_ROUNDS = 10;
    private static final int ROUNDS = 15;
    private static final int CYCLES = 300;

    private MoveBenchmarks() {}

    /** The new store refuses clients of its own until the switch. So {@code likeNewStore}, another one on its server, stands in for it. */
    static void print(String oldStore, String newStore, String likeNewStore, PrintWriter out)
            throws InterruptedException {
        try (LeaseClient old = LeaseClient.open(oldStore);
                LeaseClient next = LeaseClient.open(newStore);
                LeaseClient likeNext = LeaseClient.open(likeNewStore)) {
            StoreMove.Status unused = StoreMove.between(old, next).begin();
            try (LeaseClient both =
                    LeaseClient.builder().uri(oldStore).movingTo(newStore).open()) {
                List<double[]> rounds = new ArrayList<>();
                for (int i = 0; i < WARM_UP_ROUNDS + ROUNDS; i++) {
                    double inOld = micros(old, LeaseSpec.of("old"));
                    double inNew = micros(likeNext, LeaseSpec.of("new"));
                    double inBoth = micros(both, LeaseSpec.of("both"));
                    rounds.add(new double[] {inOld, inNew, inBoth, inBoth / (inOld + inNew)});
                }
                List<double[]> measured = rounds.subList(WARM_UP_ROUNDS, rounds.size());
                List<String> names =
                        List.of("the old store, us", "the new store, us", "both, us", "both / (old + new)");
                for (int i = 0; i < names.size(); i++) {
                    int column = i;
                    double[] sorted = measured.stream()
                            .mapToDouble(round -> round[column])
                            .sorted()
                            .toArray();
                    out.printf(
                            Locale.ROOT,
                            "%-20s %8.2f (%.2f-%.2f)%n",
                            names.get(i),
                            sorted[ROUNDS / 2],
                            sorted[0],
                            sorted[ROUNDS - 1]);
                }
                out.flush();
            }
        }
    }

    private static double micros(LeaseClient client, LeaseSpec spec) throws InterruptedException {
        long start = client.clock().nanoTime();
        for (int i = 0; i < CYCLES; i++) {
            client.acquire(spec).release();
        }
        return (client.clock().nanoTime() - start) / 1_000.0 / CYCLES;
    }
}
