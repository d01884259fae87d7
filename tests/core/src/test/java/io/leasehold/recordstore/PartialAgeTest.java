package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static io.leasehold.recordstore.Bench.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A server has restarted, so its store marks the ages of older records as partial. */
class PartialAgeTest {

    @Test
    void r17_2_aPartialAgeGoesOnUntilTheHoldersNextSignOfLife() throws Exception {
        Bench bench = new Bench();
        bench.grant(bench.a, "a");
        LeaseRecord held = bench.a.inspect(KEY, TIMEOUT).orElseThrow();
        Stored stored = new Stored(held, Version.of(1).noting(held), Duration.ofSeconds(1)).withPartialAge();

        assertThat(stored.hasWholeAge()).isFalse();
        // otherwise a waiter's write would give the record a whole age, which begins at zero
        assertThat(stored.version().keepsAge(held)).isTrue();
        assertThat(stored.version()
                        .keepsAge(held.toBuilder().beat(held.beat() + 1).build()))
                .isFalse();
    }
}
