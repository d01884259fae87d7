package io.leasehold.benchmarks;

import io.leasehold.benchmarks.Figure.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Measures contenders in turn, round by round, in another order each time. If the machine is slow for a while, all of them are slow.
 *
 * @param suite the name of the suite, for the figures
 * @param quick whether the run only shows that all benchmarks work
 */
record Sampler(String suite, boolean quick) {

    private static final long SEED = 1;
    private static final double STABLE_WITHIN = 0.1;
    private static final int STABLE_WARM_UPS = 2;
    private static final int MOST_WARM_UPS = 8;

    /** One value that was measured. */
    record Sample(String work, String unit, double value) {}

    /** Measures one contender once. The samples are of one work or of several. */
    interface Measurement {
        List<Sample> measure(Contender contender) throws Exception;
    }

    <T> T pick(T ifQuick, T otherwise) {
        return quick ? ifQuick : otherwise;
    }

    /**
     * Measures after rounds that do not count: a JVM compiles what it runs often, and a library with more code would be measured half compiled. A quick run
     * has no such rounds. Raft members are JVMs too, and share the processors. So their suites repeat those rounds until the figures are stable.
     */
    List<Figure> measureWarm(List<Contender> contenders, int warmUps, int rounds, Measurement measurement)
            throws Exception {
        List<Figure> before = measure(contenders, pick(0, warmUps), measurement);
        int stable = quick || !suite.startsWith("raft") ? STABLE_WARM_UPS : 0;
        for (int done = 1; stable < STABLE_WARM_UPS && done < MOST_WARM_UPS; done++) {
            List<Figure> now = measure(contenders, warmUps, measurement);
            stable = isStable(before, now) ? stable + 1 : 0;
            before = now;
        }
        return measure(contenders, rounds, measurement);
    }

    /** Whether the median of each contender's first workload is about as it was. */
    static boolean isStable(List<Figure> before, List<Figure> now) {
        return IntStream.range(0, now.size())
                .filter(i -> now.get(i).work().equals(now.get(0).work()))
                .allMatch(i -> Math.abs(now.get(i).median() - before.get(i).median())
                        <= STABLE_WITHIN * now.get(i).median());
    }

    List<Figure> measure(List<Contender> contenders, int rounds, Measurement measurement) throws Exception {
        List<Contender> order = new ArrayList<>(contenders);
        Random random = new Random(SEED);
        Map<String, Figure> figures = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            Collections.shuffle(order, random);
            for (Contender contender : order) {
                for (Sample sample : measurement.measure(contender)) {
                    add(sample, contender.name(), contender.role(), figures);
                }
            }
        }
        List<String> names = contenders.stream().map(Contender::name).toList();
        return figures.values().stream()
                .sorted(Comparator.comparing(figure -> names.indexOf(figure.subject())))
                .toList();
    }

    /** Adds a sample to the figure of its work and its contender. */
    void add(Sample sample, String subject, Role role, Map<String, Figure> figures) {
        figures.computeIfAbsent(
                        subject + ": " + sample.work(),
                        any -> new Figure(suite, sample.work(), subject, role, sample.unit(), new ArrayList<>()))
                .samples()
                .add(sample.value());
    }
}
