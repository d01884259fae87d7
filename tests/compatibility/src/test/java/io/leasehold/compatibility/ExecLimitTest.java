package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.show.MonitorReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code exec --at-most-for} notes its limit in an attribute, so that the monitor of any build can tell why the job has ended. */
@NullMarked
class ExecLimitTest {

    static Stream<Sample> samples() throws IOException {
        return Sample.all().stream()
                .filter(sample -> sample.store().equals("file") && sample.isOfFourthScenarioOrLater());
    }

    private static LeaseRecord limitedIn(String uri) throws InterruptedException {
        try (LeaseClient client = LeaseClient.open(uri)) {
            return client.inspect(Scenario.LIMITED).orElseThrow();
        }
    }

    @ParameterizedTest
    @MethodSource("samples")
    void theMonitorKnowsTheLimitOfAReleasedExec(Sample sample, @TempDir Path work) throws Exception {
        LeaseRecord held = limitedIn(new FileStore(work).startWith(sample.directory()));
        Instant limit = held.acquiredAt().plus(Scenario.LIMIT);

        assertThat(MonitorReport.lossesIfReleasedAt(held, limit))
                .singleElement()
                .asString()
                .contains("--at-most-for");
        assertThat(MonitorReport.lossesIfReleasedAt(held, limit.minusSeconds(10)))
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("samples")
    @EnabledOnOs(OS.LINUX)
    void todaysExecWritesWhatReleasedMonitorsLookFor(Sample sample, @TempDir Path work, @TempDir Path empty)
            throws Exception {
        LeaseRecord released = limitedIn(new FileStore(work).startWith(sample.directory()));
        String today = new FileStore(empty).start();

        Build.TODAY.leasehold(Scenario.limitedExec(today, "0")).requireSuccess();

        assertThat(released.attributes()).containsKey("leasehold.atMostFor");
        assertThat(limitedIn(today).attributes()).containsAllEntriesOf(released.attributes());
    }
}
