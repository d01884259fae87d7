package io.leasehold.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What one work cost one contender.
 *
 * @param provider the name of the suite, such as {@code redis}
 * @param work what was measured, such as {@code the same key}; all contenders have the same unit
 * @param subject the name of the contender, with its version
 * @param samples one value for each round; values of different contenders with the same index are from the same round
 */
record Figure(String provider, String work, String subject, Role role, String unit, List<Double> samples) {

    private static final Set<String> MORE_IS_BETTER = Set.of("ops/s", "hand-overs/s", "Jain index");

    /** What a contender is compared as. */
    enum Role {
        OURS,
        /** Leasehold in a further set-up. It is compared with the other libraries, and never counts as one. */
        VARIANT,
        /** A baseline, such as a bare driver that sends the fewest requests that could do the job. */
        LIMIT,
        /** A library that a user could take instead of Leasehold, set up for speed. */
        RIVAL,
        /** The usual set-up of a library that can be set up for more speed. A comparison with it alone would flatter Leasehold. */
        USUAL
    }

    double median() {
        List<Double> sorted = samples.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /** The median, or its inverse where more is better. */
    double cost() {
        return MORE_IS_BETTER.contains(unit) ? 1 / median() : median();
    }

    /** The same figure with each sample multiplied. */
    Figure times(double factor) {
        return new Figure(
                provider,
                work,
                subject,
                role,
                unit,
                samples.stream().map(sample -> sample * factor).toList());
    }

    double least() {
        return samples.stream().mapToDouble(Double::doubleValue).min().orElseThrow();
    }

    double most() {
        return samples.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    }

    /**
     * Compares this figure with another contender's, round by round.
     *
     * @return how many times the other's cost this one's is. Below 1 this one is better, also where more is better. Empty if one of
     *     them is zero
     */
    Optional<Figure> relativeTo(Figure other) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < Math.min(samples.size(), other.samples.size()); i++) {
            double ratio = samples.get(i) / other.samples.get(i);
            ratios.add(MORE_IS_BETTER.contains(unit) ? 1 / ratio : ratio);
        }
        return ratios.stream().allMatch(ratio -> Double.isFinite(ratio) && ratio > 0)
                ? Optional.of(new Figure(provider, work, other.subject, other.role, "x", ratios))
                : Optional.empty();
    }
}
