package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.ProviderContext;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UriFixtureTest {

    @ParameterizedTest
    @CsvSource({"s3://bucket, on", "s3://bucket?forget-keys=off, off", "memory:,"})
    void s3TestsDeletionsBeforeTheRulesAreChosen(String uri, @Nullable String forgetKeys) {
        assertThat(TckRun.UriFixture.settingsOf(uri).others(List.of()).get("forget-keys"))
                .isEqualTo(forgetKeys);
    }

    @ParameterizedTest
    @CsvSource({"memory-store:, true", "memory:, false"})
    void theStoreOfADeployedServerIsCheckedIfItsFactoryCanConnectIt(String uri, boolean hasStore) throws Exception {
        try (TckRun.UriFixture fixture = new TckRun.UriFixture(uri, "test/", Duration.ofSeconds(2));
                LeaseScheduler timers = LeaseClock.system().newScheduler("test")) {
            assertThat(fixture.store(ProviderContext.of(LeaseClock.system(), timers))
                            .isPresent())
                    .isEqualTo(hasStore);
        }
    }
}
