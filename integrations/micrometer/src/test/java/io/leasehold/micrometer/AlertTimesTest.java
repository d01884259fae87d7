package io.leasehold.micrometer;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("servers")
class AlertTimesTest {

    @ParameterizedTest
    @ValueSource(strings = {"alert-times.yml", "job-alert-times.yml", "raft-alert-times.yml"})
    void eachAlertBeginsAndEndsInTime(String times) throws Exception {
        AlertScenario.runFile(Path.of("src/test/resources", times));
    }
}
