package io.leasehold.cli.base;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ConsoleTest {

    private static final String KEY = "k";
    private static final Fence FENCE = new Fence(KEY, new FencingToken(1, 2), new LeaseId(3, 4));

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private Console console(String... args) {
        return new Console(
                new PrintStream(PrintStream.nullOutputStream()),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                args);
    }

    private String line() {
        return err.toString(StandardCharsets.UTF_8);
    }

    static Stream<Arguments> everyDecision() {
        return Stream.of(
                Arguments.of(new IllegalArgumentException("x"), 64),
                Arguments.of(new InvalidLeaseRecordException(KEY, "term", "x", "y"), 65),
                Arguments.of(new LeaseUnavailableException("x"), 69),
                Arguments.of(new IllegalStateException("x"), 70),
                Arguments.of(new LeaseOutcomeUnknownException("x"), 74),
                Arguments.of(new LeaseHeldByOtherException(LeaseRecord.neverUsed(KEY), Duration.ZERO), 75),
                Arguments.of(new LeaseFencedException(KEY, 1, 2), 77),
                Arguments.of(new StaleTokenException(FENCE, FENCE), 77),
                Arguments.of(new UnsafeBackendException("x", "y", "z"), 78),
                Arguments.of(new LeaseLostException(FENCE, LossReason.EXPIRED), 79),
                Arguments.of(new Signals.SignalledException(15), 143));
    }

    @ParameterizedTest
    @MethodSource("everyDecision")
    void eachDecisionHasItsOwnExitCode(Exception failure, int exitCode) {
        assertThat(console().report(failure)).isEqualTo(exitCode);
    }

    @Test
    void aRefusalIsOneLineThatSaysWhoSinceWhenAndHowLongYet() {
        LeaseRecord record = LeaseRecord.neverUsed(KEY).toBuilder()
                .generation(3)
                .leaseId(new LeaseId(5, 6))
                .holder(HolderId.of("ann"))
                .acquiredAt(Instant.parse("2026-01-02T03:04:05Z"))
                .build();
        console().report(new LeaseHeldByOtherException(record, Duration.ofMillis(1234)));
        assertThat(line())
                .isEqualTo("leasehold: 'k' is held by ann with token 1-3 since 2026-01-02T03:04:05Z,"
                        + " for another 1.23 s unless it is extended\n");
    }

    @Test
    void credentialsAreBlottedOutWhereverTheyStand() {
        console().report(new IllegalArgumentException("no provider for redis://ann:s3cr/et@h:1/0 or x://:p@h"));
        assertThat(line()).isEqualTo("leasehold: no provider for redis://***@h:1/0 or x://***@h\n");
    }

    @Test
    void aMessageOfSeveralLinesBecomesOne() {
        console().report(new LeaseUnavailableException("a\n\tb\u001b[31mc"));
        assertThat(line()).isEqualTo("leasehold: a b [31mc\n");
    }

    @Test
    void withJsonTheLineIsAnObject() {
        console("exec", "--json", "k").report(new LeaseFencedException(KEY, 1, 2));
        assertThat(line())
                .matches("\\{.*}\n")
                .contains("\"error\":\"LeaseFenced\"", "\"exitCode\":77", "\"message\":\"term 1 for 'k'");
    }

    @Test
    void theCommandsOwnJsonOptionIsNotOurs() {
        console("exec", "k", "--", "x", "--json").report(new LeaseUnavailableException("a"));
        assertThat(line()).isEqualTo("leasehold: a\n");
    }

    @Test
    void storedTextStaysText() {
        String stored = "\u001b[31m\nstate\u009b\u202e";
        String shown = "\\u001B[31m\\nstate\\u009B\\u202E";
        Console console = new Console(new PrintStream(err, true, StandardCharsets.UTF_8), System.err);

        console.fields(Map.of("a", stored));
        console.table(List.of(List.of(stored, "b")));
        console.json(stored);
        console.line(stored);

        assertThat(line().lines())
                .containsExactly("a  " + shown, shown + "  b", '"' + shown + '"', "\\u001B[31m", "state\\u009B\\u202E");
    }

    @Test
    void jsonIsUtf8InEveryLocale() {
        PrintStream latin1 = new PrintStream(err, true, StandardCharsets.ISO_8859_1);
        Console console = new Console(latin1, latin1, "--json");

        console.json("bücher 😀");
        console.tell("日本", Map.of());

        assertThat(line().lines()).containsExactly("\"bücher 😀\"", "{\"message\":\"日本\"}");
    }
}
