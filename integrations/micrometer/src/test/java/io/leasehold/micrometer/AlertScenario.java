package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.servers.Programs;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Builds a test of all shipped rules, and runs it with promtool. A series has one value for each minute, in promtool's notation. */
final class AlertScenario {

    private final List<Object> series = new ArrayList<>();
    private final List<Object> expectations = new ArrayList<>();

    /** The metric may have labels of its own, as in {@code name{end="expired"}}. */
    AlertScenario series(String target, String metric, String values) {
        String name = metric.contains("{") ? metric.replace("{", "{" + target + ",") : metric + "{" + target + "}";
        series.add(Map.of("series", name, "values", values));
        return this;
    }

    /** In each of these minutes, each of these alerts fires once, and no other fires. */
    AlertScenario fires(int from, int to, String... alerts) {
        List<?> samples = Stream.of(alerts)
                .map(alert -> Map.of("labels", "{alertname='" + alert + "'}", "value", 1))
                .toList();
        for (int minute = from; minute <= to; minute++) {
            expect(minute, "count by (alertname) (ALERTS{alertstate='firing'})", samples);
        }
        return this;
    }

    AlertScenario quiet(int from, int to) {
        return fires(from, to);
    }

    /** The query has one result, without labels. */
    AlertScenario gives(int minute, String query, int value) {
        expect(minute, query, List.of(Map.of("value", value)));
        return this;
    }

    private void expect(int minute, String query, List<?> samples) {
        expectations.add(Map.of("expr", query, "eval_time", minute + "m", "exp_samples", samples));
    }

    void run(Path directory) throws Exception {
        Path file = directory.resolve("test.yml");
        List<String> rules = Stream.of("leasehold-alerts.yml", "leasehold-raft-alerts.yml")
                .map(name -> Path.of("monitoring", name).toAbsolutePath().toString())
                .toList();
        Object test = Map.of("interval", "1m", "input_series", series, "promql_expr_test", expectations);
        new ObjectMapper().writeValue(file.toFile(), Map.of("rule_files", rules, "tests", List.of(test)));
        runFile(file);
    }

    static void runFile(Path file) throws Exception {
        Process promtool = new ProcessBuilder(
                        Programs.ofDebian("promtool", "prometheus"), "test", "rules", file.toString())
                .redirectErrorStream(true)
                .start();
        String printed = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as(printed).isZero();
    }
}
