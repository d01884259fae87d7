package io.leasehold.cli.show;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Revocation;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.base.Console;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RecordViewTest {

    private static final Instant NOW = Instant.parse("2026-01-02T03:04:05Z");
    private static final LeaseRecord UNUSED = LeaseRecord.neverUsed("a\"b");
    private static final LeaseRecord HELD = UNUSED.toBuilder()
            .generation(7)
            .leaseId(new LeaseId(1, 2))
            .holder(HolderId.of("ann"))
            .ttl(Duration.ofSeconds(15))
            .beat(3)
            .acquiredAt(NOW.minusSeconds(9))
            .expiresAt(NOW.plusSeconds(6))
            .build();

    private static RecordView view(LeaseRecord record) {
        return new RecordView(record, NOW);
    }

    @Test
    void eachStateHasItsWord() {
        assertThat(view(UNUSED).state()).isEqualTo("unused");
        assertThat(view(HELD).state()).isEqualTo("held");
        assertThat(view(HELD.toBuilder().free().build()).state()).isEqualTo("free");
        assertThat(view(HELD.toBuilder().expiresAt(NOW).build()).state()).isEqualTo("overdue");
        Revocation revocation = new Revocation(new LeaseId(1, 2), "bob", "why", NOW);
        assertThat(view(HELD.toBuilder().revoked(revocation).build()).state()).isEqualTo("revoked");
    }

    @Test
    void oneLineTellsWhoHoldsItSinceWhen() {
        assertThat(view(HELD).line())
                .isEqualTo(
                        "a\"b held by ann since 2026-01-02T03:03:56Z, token 1-7, beat 3, expires 2026-01-02T03:04:11Z");
        assertThat(view(HELD.toBuilder().free().build()).line()).isEqualTo("a\"b free, token 1-7");
        assertThat(view(UNUSED).line()).isEqualTo("a\"b unused, token -");
    }

    @Test
    void jsonHasEveryField() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new Console(new PrintStream(out, true, StandardCharsets.UTF_8), System.err)
                .json(view(HELD).fields());
        assertThat(out.toString(StandardCharsets.UTF_8))
                .isEqualTo("{\"key\":\"a\\\"b\",\"state\":\"held\",\"term\":1,\"generation\":7,"
                        + "\"token\":\"00000000000000000001-00000000000000000007\","
                        + "\"leaseId\":\"00000000000000010000000000000002\",\"holder\":\"ann\",\"ttlMillis\":15000,\"beat\":3,"
                        + "\"acquiredAt\":\"2026-01-02T03:03:56Z\",\"expiresAt\":\"2026-01-02T03:04:11Z\"}\n");
    }

    private static List<String> facts(LeaseRecord record) {
        return RecordFacts.of(view(record)).stream()
                .map(row -> String.join(": ", row))
                .toList();
    }

    @Test
    void inspectHasTheWordsOfThePage() {
        Revocation earlier = new Revocation(new LeaseId(3, 4), "bob", "it hangs", NOW.minusSeconds(60));
        assertThat(facts(HELD.toBuilder()
                        .revoked(earlier)
                        .attributes(Map.of("address", "db1"))
                        .build()))
                .containsExactly(
                        "Key: a\"b",
                        "State: held",
                        "Holder: ann",
                        "Since: 2026-01-02T03:03:56Z (9 s ago)",
                        "Time left: 6 s",
                        "Lease before: revoked by bob, 2026-01-02T03:03:05Z (1 min ago): it hangs",
                        "Ttl: 15 s",
                        "Fencing token: 1-7",
                        "Lease id: 00000000000000010000000000000002",
                        "address: db1");
    }

    @Test
    void aMinimumHoldShowsTheTokenOfItsJobToPeopleAndItsOwnInJson() {
        LeaseRecord hold = HELD.toBuilder()
                .beat(0)
                .attributes(Map.of(LeaseSpec.MINIMUM_HOLD, ""))
                .build();
        assertThat(facts(hold)).contains("State: minimum-hold").endsWith("Time left: 6 s", "Fencing token: 1-6");
        assertThat(view(hold).fields()).containsEntry("token", "00000000000000000001-00000000000000000007");
    }

    @Test
    void aKeyThatIsFreeOnlyByOurClockDoesNotPromiseItselfToTheNextCaller() {
        LeaseRecord over = HELD.toBuilder().expiresAt(NOW).build();
        LeaseRecord revoked = over.toBuilder()
                .revoked(new Revocation(new LeaseId(1, 2), "bob", "why", NOW))
                .build();
        LeaseRecord reserved =
                over.toBuilder().free().reservedFor(HolderId.of("bob")).build();
        for (LeaseRecord record : List.of(revoked, reserved)) {
            assertThat(view(record).holderWithHint()).isEqualTo("ann (the next caller may wait one ttl)");
            assertThat(facts(record))
                    .contains("State: free", "Next caller: gets the key, on some stores after watching it for one ttl");
        }
        assertThat(new RecordView(revoked, NOW, "", true).holderWithHint()).isEqualTo("ann");
        assertThat(view(revoked.toBuilder().free().build()).holderWithHint()).isEqualTo("ann");
    }
}
