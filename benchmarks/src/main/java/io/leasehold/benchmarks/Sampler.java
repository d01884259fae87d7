package io.leasehold.benchmarks;

import io.leasehold.benchmarks.Figure.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Measures contenders in turn, round by round, in another order each time. If the machine is slow for a while, all of them are slow.
 *
 * @param suite the name of the suite, for the figures
 * @param quick whether the run only shows that all benchmarks work
 * @param onUnstable is told of each workload whose warm-up has ended too early
 */
record Sampler(String suite, boolean quick, Consumer<String> onUnstable) {

    private static final long SEED = 1;
    private static final double STABLE_WITHIN = 0.05;
    private static final double FAR_FROM_STABLE = 0.15;
    private static final int STABLE_BATCHES = 2;

    /** Rounds that do not count. They run in batches, whose medians are compared. */
    record WarmUp(int roundsPerBatch, int mostBatches) {
        static final WarmUp NONE = new WarmUp(0, 0);
    }

    Sampler(String suite, boolean quick) {
        this(suite, quick, work -> {});
    }

    boolean isOfRaft() {
        return suite.startsWith("raft");
    }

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
     * has no such rounds.
     */
    List<Figure> measureWarm(List<Contender> contenders, WarmUp warmUp, int rounds, Measurement measurement)
            throws Exception {
        if (!quick) {
            warmUp(contenders, warmUp, measurement);
        }
        return measure(contenders, rounds, measurement);
    }

    /** A contender is warm when two batches in a row were hardly faster than its best one before. */
    private void warmUp(List<Contender> contenders, WarmUp warmUp, Measurement measurement) throws Exception {
        List<Contender> cold = new ArrayList<>(contenders);
        Map<String, Figure> best = new HashMap<>();
        Map<String, Integer> stable = new HashMap<>();
        for (int batch = 1; batch <= warmUp.mostBatches() && !cold.isEmpty(); batch++) {
            List<Figure> figures = measure(cold, warmUp.roundsPerBatch(), measurement);
            for (Figure now : figures) {
                if (!now.work().equals(figures.get(0).work())) {
                    continue;
                }
                Figure before = best.putIfAbsent(now.subject(), now);
                if (before == null) {
                    continue;
                }
                double gain = 1 - now.cost() / before.cost();
                best.put(now.subject(), gain > 0 ? now : before);
                stable.put(now.subject(), gain > STABLE_WITHIN ? 0 : stable.getOrDefault(now.subject(), 0) + 1);
                if (batch == warmUp.mostBatches() && batch > STABLE_BATCHES && gain > FAR_FROM_STABLE) {
                    onUnstable.accept(now.subject() + " with " + now.work());
                }
            }
            cold.removeIf(contender -> stable.getOrDefault(contender.name(), 0) >= STABLE_BATCHES);
        }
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
                .sorted(Comparator.comparingInt(figure -> names.indexOf(figure.subject())))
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
