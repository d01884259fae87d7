package io.leasehold.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three instances restart one after the other, 20 times, while a {@link LongJob} runs. Takes a quarter of an hour. */
@Tag("slow")
class RestartsTest {

    private static final int ROUNDS = Integer.getInteger("leasehold.rounds", 20);
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Path REPORT = Path.of("target/restarts.txt");

    private final List<Instance> all = new ArrayList<>();
    private int restartsDuringARun;

    @TempDir
    Path leases;

    /** One run of the job. Without an end, it was cut off. */
    private record Run(int instance, Instant firing, Instant begin, Instant end) {

        static Stream<Run> of(int number, Instance instance) {
            Map<String, String> ends = instance.lines().stream()
                    .filter(line -> line.startsWith("end "))
                    .map(line -> line.split(" "))
                    .collect(Collectors.toMap(words -> words[1], words -> words[2]));
            return instance.lines().stream()
                    .filter(line -> line.startsWith("begin "))
                    .map(line -> line.split(" "))
                    .map(words -> new Run(
                            number,
                            Instant.parse(words[1]),
                            Instant.parse(words[2]),
                            ends.containsKey(words[1]) ? Instant.parse(ends.get(words[1])) : Instant.MAX));
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%s instance %2d began after %.3f s, %s",
                    firing,
                    instance,
                    Duration.between(firing, begin).toMillis() / 1e3,
                    end.equals(Instant.MAX)
                            ? "and was cut off"
                            : "worked for " + Duration.between(begin, end).toMillis() / 1e3 + " s");
        }
    }

    private Instance start() throws IOException {
        Instance instance = Instance.start(
                LongJob.class,
                "--leasehold.uri=" + leases.toUri(),
                "--leasehold.strict=true",
                Instance.WITHOUT_WALLET_SETTINGS,
                Instance.WITHOUT_DATABASE);
        all.add(instance);
        return instance;
    }

    @Test
    void noRunIsMissingAndNoneOverlaps() throws Exception {
        try {
            restart(new ArrayList<>(List.of(start(), start(), start())));
        } finally {
            all.forEach(Instance::close);
        }
        List<Run> runs = IntStream.range(0, all.size())
                .boxed()
                .flatMap(i -> Run.of(i + 1, all.get(i)))
                .sorted(Comparator.comparing(Run::begin))
                .toList();
        List<Run> overlapping = IntStream.range(1, runs.size())
                .filter(i -> runs.get(i).begin().isBefore(runs.get(i - 1).end()))
                .mapToObj(runs::get)
                .toList();
        List<Instant> firings = Stream.iterate(
                        runs.get(0).firing(),
                        firing -> !firing.isAfter(runs.get(runs.size() - 1).firing()),
                        firing -> firing.plus(INTERVAL))
                .toList();
        keep(runs, firings.size(), overlapping.size());
        assertThat(runs).extracting(Run::firing).isEqualTo(firings);
        assertThat(runs).extracting(Run::end).doesNotContain(Instant.MAX);
        assertThat(overlapping).isEmpty();
    }

    private void restart(List<Instance> instances) throws Exception {
        for (int i = 0; i < ROUNDS * instances.size(); i++) {
            instances.forEach(instance -> instance.awaitText("Started LongJob"));
            Instance next = instances.get(i % instances.size());
            restartsDuringARun += next.count("begin ") > next.count("end ") ? 1 : 0;
            next.stop();
            instances.set(i % instances.size(), start());
        }
        instances.forEach(instance -> instance.awaitText("Started LongJob"));
        for (Instance instance : instances) {
            instance.stop();
        }
    }

    private void keep(List<Run> runs, int firings, int overlapping) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "# 3 instances, leases in files; JDK " + Runtime.version().feature() + ", "
                        + Runtime.getRuntime().availableProcessors() + " cores",
                "restarts:         " + ROUNDS * 3 + ", of which during a run: " + restartsDuringARun,
                "firings:          " + firings,
                "runs:             " + runs.size(),
                "overlapping runs: " + overlapping));
        runs.forEach(run -> lines.add(run.toString()));
        Files.write(REPORT, lines);
    }
}
