package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MoveBenchmarksTest {

    @Test
    void eachStoreIsMeasuredAloneAndBothTogether() throws InterruptedException {
        StringWriter printed = new StringWriter();
        MoveBenchmarks.print("local:moved-from", "local:moved-to", "local:not-moved", new PrintWriter(printed));
        assertThat(printed.toString()).contains("the old store, us", "the new store, us", "both / (old + new)");
    }
}
