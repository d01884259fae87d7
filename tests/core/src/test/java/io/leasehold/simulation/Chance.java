package io.leasehold.simulation;

import java.util.List;
import java.util.SplittableRandom;

/** The random choices of one seed. */
final class Chance {

    private final SplittableRandom random;

    Chance(long seed) {
        random = new SplittableRandom(seed);
    }

    boolean of(double probability) {
        return random.nextDouble() < probability;
    }

    double between(double least, double most) {
        return least + random.nextDouble() * (most - least);
    }

    /** From a half to one and a half times the value. */
    double about(double value) {
        return value * between(0.5, 1.5);
    }

    double among(double... values) {
        return values[random.nextInt(values.length)];
    }

    <T> T among(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    SplittableRandom split() {
        return random.split();
    }
}
