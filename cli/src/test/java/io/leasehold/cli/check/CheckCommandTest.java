package io.leasehold.cli.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.RunningCommand;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.history.Actor;
import io.leasehold.history.Entry;
import io.leasehold.history.HistoryRecorder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code leasehold check}. */
class CheckCommandTest {

    private static final Actor ACTOR = new Actor("p", "c");

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    Path directory;

    @Test
    void aCleanHistoryEndsWithZeroAndItsFigures() throws IOException {
        assertThat(run(recorded(10).toString())).isZero();
        assertThat(text(out)).contains("2 grants", "no violation");
    }

    @Test
    void violationsAreNamedAndEndWithOne() throws IOException {
        String file = recorded(25).toString();
        assertThat(run(file)).isEqualTo(ExitCode.CHECK_FAILED);
        assertThat(text(out)).contains("H3: 'orders'", "token 1-1", "both for 5 ns", "1 violations");
    }

    @Test
    void jsonCarriesFiguresAndViolations() throws IOException {
        assertThat(run("--json", recorded(25).toString())).isEqualTo(ExitCode.CHECK_FAILED);
        assertThat(text(out)).contains("\"clean\":false", "\"grants\":2", "\"smallestGapNanos\":-5", "\"H3: 'orders'");
    }

    @Test
    void aCheckThatIsOnlyCountedDoesNotFail() throws IOException {
        assertThat(run("--count", "H3", recorded(25).toString())).isZero();
        assertThat(text(out)).contains("counted: H3");
    }

    @Test
    void slackAndTtlAreLengthsOfTime() throws IOException {
        assertThat(run("--slack", "1ms", "--ttl", "15s", recorded(10).toString()))
                .isZero();
        assertThat(run("--slack", "soon", recorded(10).toString())).isEqualTo(64);
    }

    @Test
    void aDamagedFileIsNamedByLineAndEndsWith65() throws IOException {
        Path file = recorded(10);
        Files.writeString(file, Files.readString(file).replaceFirst("\"seq\":2", "\"seq\":9"));
        assertThat(run(file.toString())).isEqualTo(ExitCode.INVALID_RECORD);
        assertThat(text(err)).contains(file.toString(), "line 3, seq: found 9, expected 2");
    }

    @Test
    void theVerdictSaysIfTheHostsWereNotCompared() throws IOException {
        String first = ofHost(1);
        String second = ofHost(2);
        Invocation apart = Invocation.of("check", first, second);
        assertThat(apart.exitCode()).isZero();
        assertThat(apart.out().lines()).last().asString().contains("hosts were not compared", "--slack");
        assertThat(Invocation.of("check", "--json", first, second).out()).contains("\"clean\":true");
        assertThat(Invocation.of("check", first).out().lines()).last().isEqualTo("no violation");

        Invocation compared = Invocation.of("check", "--slack", "100ms", first, second);
        assertThat(compared.exitCode()).isEqualTo(ExitCode.CHECK_FAILED);
        assertThat(compared.out()).contains("H3: 'orders'").doesNotContain("not compared");
    }

    /** Each host holds the key for the same minute. */
    private String ofHost(int number) throws IOException {
        Path file = directory.resolve("host" + number);
        try (HistoryRecorder recorder = HistoryRecorder.toFile(file, "host" + number, LeaseClock.system())) {
            acquire(recorder, number, 0, 60_000_000_000L);
        }
        String ownClock = Files.readString(file).replace("\"clock\":\"", "\"clock\":\"" + number);
        return Files.writeString(file, ownClock).toString();
    }

    @Test
    @Tag("slow")
    void aFullHeapIsNoViolation() throws Exception {
        Path file = directory.resolve("large");
        try (HistoryRecorder recorder = HistoryRecorder.toFile(file, "large", LeaseClock.system())) {
            for (int i = 1; i <= 100_000; i++) {
                recorder.record(ACTOR, new Entry.AcquireCalled("k".repeat(200) + i, new LeaseId(0, i), 1), i);
            }
        }
        try (RunningCommand check = RunningCommand.start(
                directory, Path.of("/dev/null"), Map.of("_JAVA_OPTIONS", "-Xmx20m"), "check", file.toString())) {
            assertThat(check.exitCode()).as(check.err()).isEqualTo(70);
            assertThat(check.err()).contains("LEASEHOLD_JAVA_OPTS=-Xmx").doesNotContain("Exception");
            assertThat(check.out()).isEmpty();
        }
    }

    @Test
    void noFileIsWrongUsage() {
        assertThat(run()).isEqualTo(64);
    }

    private Path recorded(long firstValidUntil) throws IOException {
        Path file = directory.resolve("h" + firstValidUntil + "-" + System.nanoTime());
        try (HistoryRecorder recorder = HistoryRecorder.toFile(file, file.toString(), LeaseClock.system())) {
            acquire(recorder, 1, 0, firstValidUntil);
            acquire(recorder, 2, 19, 40);
        }
        return file;
    }

    private static void acquire(HistoryRecorder recorder, int number, long at, long validUntil) {
        String key = "orders";
        Fence fence = new Fence(key, new FencingToken(1, number), new LeaseId(0, number));
        recorder.record(ACTOR, new Entry.AcquireCalled(key, fence.leaseId(), 1), at);
        recorder.record(ACTOR, new Entry.Granted(fence, validUntil), at + 1);
    }

    private int run(String... args) {
        String[] all = new String[args.length + 1];
        all[0] = "check";
        System.arraycopy(args, 0, all, 1, args.length);
        return Invocation.run(all, out, err);
    }

    private static String text(ByteArrayOutputStream bytes) {
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
