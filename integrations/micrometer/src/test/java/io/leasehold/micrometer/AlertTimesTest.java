package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.servers.Programs;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("servers")
class AlertTimesTest {

    @ParameterizedTest
    @ValueSource(strings = {"alert-times.yml", "raft-alert-times.yml"})
    void eachAlertBeginsAndEndsInTime(String times) throws Exception {
        Process promtool = new ProcessBuilder(
                        Programs.ofDebian("promtool", "prometheus"), "test", "rules", "src/test/resources/" + times)
                .redirectErrorStream(true)
                .start();
        String printed = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as(printed).isZero();
    }
}
