package io.leasehold.cli.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.leasehold.Capability;
import io.leasehold.ProviderTraits;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.check.DoctorCommand.Diagnosis;
import io.leasehold.cli.check.DoctorCommand.Measurement;
import io.leasehold.cli.check.DoctorCommand.RoundTrips;
import io.leasehold.cli.check.DoctorCommand.ServerClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoctorCommandTest {

    private static final long SECOND = 1_000_000_000;
    private static final long MILLI = 1_000_000;

    private static Diagnosis diagnosis(Duration answer, ProviderTraits traits, List<Capability> required) {
        RoundTrips trips =
                new RoundTrips(IntStream.range(0, 100).mapToObj(i -> answer).toList(), 0);
        return new Diagnosis(
                new Measurement(traits, answer, trips, trips, new ServerClock(), true, List.of()),
                required,
                Duration.ofSeconds(15));
    }

    @Test
    @Tag("integration")
    void aHealthyBackEndNeedsNoChange(@TempDir Path directory) {
        Invocation doctor = Invocation.of("doctor", "file://" + directory + "/leases");
        assertThat(doctor.out())
                .contains("Nothing to change.")
                .contains("unknown: this store does not tell the time of its server")
                .contains("survives-restart");
        assertThat(doctor.exitCode()).isZero();
    }

    @Test
    void refusesWhatCannotBeMeasured() {
        assertThat(Invocation.of("doctor", "--for", "1s", "local:x").err())
                .contains("--for is 1 s; the minimum is 10 s");
        assertThat(Invocation.of("doctor", "--require", "beauty", "local:x").err())
                .contains("'beauty' is not a capability")
                .contains("survives-restart");
    }

    @Test
    void aTtlMustBearTheRoundTrips() {
        ProviderTraits traits = ProviderTraits.of(Duration.ofMillis(200));
        assertThat(diagnosis(Duration.ofMillis(1), traits, List.of()).proposedTtl())
                .hasMillis(200);
        assertThat(diagnosis(Duration.ofMillis(100), traits, List.of()).proposedTtl())
                .hasMillis(1_200);
        assertThat(diagnosis(Duration.ofMillis(100), traits, List.of()).changes())
                .isEmpty();
        assertThat(diagnosis(Duration.ofMillis(1_500), traits, List.of()).changes())
                .containsExactly("a ttl of 15 s is too short for these response times; use at least 18 s");
    }

    @Test
    void aStoreThatKeepsItsKeysBySettingOrByItsKindHasNoFault() {
        ProviderTraits traits = ProviderTraits.of(Duration.ofMillis(200), Capability.FORGETS_KEYS);
        assertThat(DoctorCommand.faults(
                        traits.withdraw(Capability.FORGETS_KEYS, "the cleanup is turned off by forget-keys=off")))
                .isEmpty();
        assertThat(DoctorCommand.faults(traits.withdraw(
                        Capability.FORGETS_KEYS, "the server ignores the condition If-Match of deletions")))
                .isEmpty();
        assertThat(DoctorCommand.faults(traits.withdraw(Capability.FORGETS_KEYS, "no right to delete")))
                .containsExactly(Capability.FORGETS_KEYS);
    }

    @Test
    void aPromiseThatIsRequiredMustBeKept() {
        ProviderTraits traits = ProviderTraits.of(Duration.ofMillis(200), Capability.SURVIVES_RESTART)
                .withdraw(Capability.SURVIVES_RESTART, "appendonly is no");
        assertThat(diagnosis(Duration.ofMillis(1), traits, List.of(Capability.SURVIVES_RESTART, Capability.FAIR_QUEUE))
                        .changes())
                .containsExactly(
                        "survives-restart is not kept here: appendonly is no",
                        "fair-queue is never kept by this store");
    }

    @Test
    void whatTheProviderAdvisesIsAChange() {
        String advice = "At this rate the quota of 2 GB is reached in 12 days. Set --auto-compaction-retention=1h.";
        RoundTrips trips = new RoundTrips(List.of(Duration.ofMillis(1)), 0);
        Measurement findings = new Measurement(
                ProviderTraits.of(Duration.ofMillis(200)),
                Duration.ofMillis(1),
                trips,
                trips,
                new ServerClock(),
                true,
                List.of(advice));
        assertThat(new Diagnosis(findings, List.of(), Duration.ofSeconds(15)).changes())
                .containsExactly(advice);
    }

    @Test
    void r11_4_theRateOfAServersClockIsTold() {
        ServerClock clock = new ServerClock();
        for (int i = 0; i <= 10; i++) {
            long sent = i * SECOND;
            clock.add(sent, sent + 2 * MILLI, 7 * SECOND + MILLI + (long) (sent * 1.0002));
        }
        assertThat(clock.gain()).isCloseTo(200, within(clock.gainUncertainty()));
        assertThat(clock.gainUncertainty()).isBetween(100.0, 500.0);
        assertThat(clock.step()).isZero();
    }

    @Test
    void r11_4_aStepOfAServersClockIsTold() {
        ServerClock clock = new ServerClock();
        for (int i = 0; i <= 10; i++) {
            long step = i < 5 ? 0 : -300 * MILLI;
            clock.add(i * SECOND, i * SECOND + 2 * MILLI, i * SECOND + MILLI + step);
        }
        assertThat(clock.step()).hasMillis(-300);
        assertThat(clock.text()).contains("stepped by -300 ms");
    }

    @Test
    void oneSlowAnswerIsNoStep() {
        ServerClock clock = new ServerClock();
        for (int i = 0; i <= 10; i++) {
            long slow = i == 5 ? 400 * MILLI : 2 * MILLI;
            clock.add(i * SECOND, i * SECOND + slow, i * SECOND + slow - MILLI);
        }
        assertThat(clock.step()).isZero();
    }
}
