package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

class SamplerTest {

    private final List<String> unstable = new ArrayList<>();

    private List<Double> measured(int mostBatches, Double... times) throws Exception {
        Iterator<Double> next = List.of(times).iterator();
        return new Sampler("redis", false, unstable::add)
                .measureWarm(
                        List.of(Contender.leasehold("local:unused")),
                        new WarmUp(1, mostBatches),
                        1,
                        contender -> List.of(new Sample("work", "us", next.next())))
                .get(0)
                .samples();
    }

    @Test
    void theWarmUpEndsWhenTwoBatchesInARowAreNoFaster() throws Exception {
        assertThat(measured(9, 100.0, 99.0, 50.0, 60.0, 49.0, 7.0)).containsExactly(7.0);
        assertThat(unstable).isEmpty();
    }

    @Test
    void aWarmUpThatEndsTooEarlyIsReported() throws Exception {
        assertThat(measured(3, 100.0, 50.0, 25.0, 7.0)).containsExactly(7.0);
        assertThat(unstable).containsExactly("leasehold with work");
    }
}
