package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LeaseApiTest {

    @ParameterizedTest
    @EnumSource
    void aCallTakesItsKeysAndReleasesThem(LeaseApi api) throws Exception {
        LeaseClient leases = LeaseClient.open("local:" + LockBenchmarks.newKey());
        try (LockClient client = api.client(leases, LeaseSpec::of)) {
            client.acquire("order").release();
            // the first permit of a name also takes a key that notes their number
            assertThat(leases.admin().list("order", Duration.ofSeconds(10)))
                    .filteredOn(record -> !record.key().contains("/queue-"))
                    .hasSize(api.keysPerCall());
            assertThat(leases.held()).isEmpty();
        }
        assertThat(leases.isClosed()).isTrue();
    }

    @Test
    void aSetIsComparedByItsKeys() {
        List<ManyCallers.Cell> cells = ManyCallers.cellsOf(7);
        String work = cells.getFirst().title();
        Run run = new Run(
                "redis",
                Map.of(),
                List.of(
                        new Figure("redis", work, LeaseApi.ACQUIRE.title, Role.OURS, "ops/s", List.of(600.0)),
                        new Figure("redis", work, LeaseApi.SET.title, Role.VARIANT, "ops/s", List.of(100.0))));
        assertThat(ApiBenchmarks.table(run, cells).replaceAll(" +", " ")).contains("| LeaseSet | 300 (2 x) | - |");
    }
}
