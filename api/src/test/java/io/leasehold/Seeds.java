package io.leasehold;

import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;

/** Seeds and random choices for the property tests of the readers. */
final class Seeds {

    private Seeds() {}

    static LongStream fixedAndNew() {
        return LongStream.of(1, 2, System.nanoTime());
    }

    static <T> T oneOf(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    static String padded(Random random, List<String> paddings, String text) {
        return oneOf(random, paddings) + text + oneOf(random, paddings);
    }
}
