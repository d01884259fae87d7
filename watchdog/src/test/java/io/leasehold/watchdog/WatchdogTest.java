package io.leasehold.watchdog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.Lease;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.TestLeases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class WatchdogTest {

    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    @TempDir
    private Path directory;

    /** Returns what the process has printed. */
    private String play(int exitCode, String trouble, boolean stops, String... jvm) throws Exception {
        return run(exitCode, GuardedProcess.class, List.of(trouble, Boolean.toString(stops)), jvm);
    }

    private String run(int exitCode, Class<?> program, List<String> arguments, String... jvm) throws Exception {
        List<String> command = new ArrayList<>(List.of(jvm));
        command.addAll(List.of(
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(arguments);
        Path output = directory.resolve("output.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES))
                    .as("the process has ended")
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isEqualTo(exitCode);
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void aHealthyHolderOutlivesItsTtl() throws Exception {
        assertThat(play(0, "none", false, JAVA))
                .containsOnlyOnce("exit code 137")
                .contains("survived")
                .doesNotContain("asked");
    }

    @Test
    void aPausedHolderIsKilled() throws Exception {
        assertThat(play(137, "pause", true, JAVA)).contains("is armed").doesNotContain("asked");
    }

    @ParameterizedTest
    @ValueSource(strings = {"outage", "limit", "revocation"})
    void workThatDoesNotStopIsKilledBeforeASuccessorHasTheKey(String trouble) throws Exception {
        assertThat(play(137, trouble, false, JAVA))
                .containsOnlyOnce("asked to stop")
                .doesNotContain("successor");
    }

    @ParameterizedTest
    @CsvSource({"outage, true", "limit, true", "revocation, false"})
    void workThatStopsWhenAskedLivesOn(String trouble, boolean isHeld) throws Exception {
        assertThat(play(0, trouble, true, JAVA)).contains("held when asked: " + isHeld, "survived");
    }

    @ParameterizedTest
    @CsvSource({
        "PT10M, false, 0, 'asked: false, held: true'",
        "PT3S, false, 137, 'asked: true, held: true'",
        "-PT1M, false, 137, 'asked: true, held: false'",
        "-PT1M, true, 0, 'asked: true, held: false'"
    })
    void r11_1_aForwardStepBringsTheKillForward(String left, String stops, int exitCode, String seen) throws Exception {
        assertThat(run(exitCode, SteppedClockProcess.class, List.of(left, stops), JAVA))
                .contains(seen);
    }

    @ParameterizedTest
    @CsvSource({"-Dos.name=Plan9, 'needs Linux, and this is Plan9'", "-Djna.tmpdir=/dev/null, cannot load JNA"})
    void whereItCannotWorkItRefusesWithTheReason(String option, String reason) throws Exception {
        assertThat(play(1, "none", false, JAVA, "-Djna.nosys=true", option))
                .contains("UnsupportedOperationException", reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"poll", "close", "stop", "warn"})
    void aMomentOfFullHeapKillsNobody(String step) throws Exception {
        assertThat(run(0, FullHeapProcess.class, List.of(step), JAVA, "-Xmx16m"))
                .contains("survived");
    }

    @ParameterizedTest
    @CsvSource({"-Dos.name=Plan9, INFO .*needs Linux", "-Djna.tmpdir=/dev/null, WARN .*cannot load JNA"})
    void aMissingWatchdogIsAWarningOnlyOnLinux(String option, String line) throws Exception {
        assertThat(run(0, AsksForSupport.class, List.of(), JAVA, "-Djna.nosys=true", option))
                .contains("supported: false")
                .containsPattern(line);
    }

    static final class AsksForSupport {
        private AsksForSupport() {}

        public static void main(String[] arguments) {
            System.out.println("supported: " + Watchdog.isSupported());
        }
    }

    @Test
    void aJvmThatIsPidOneIsRefused() throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "unshare --pid --fork true")
                                .start()
                                .waitFor()
                        == 0,
                "needs a PID namespace");
        assertThat(play(1, "none", false, "unshare", "--pid", "--fork", JAVA))
                .contains("PID 1", "tini", "shareProcessNamespace");
    }

    @Test
    void aGracePeriodThatWouldStopHealthyWorkIsRefusedAtTheStart() {
        LeaseSpec spec = LeaseSpec.of("device");
        Watchdog slow = Watchdog.withGrace(Duration.ofSeconds(10));
        try (TestLeases leases = TestLeases.open()) {
            assertThatThrownBy(() -> LeaderElection.startGuarded(leases.client(), spec, slow, lease -> {}))
                    .hasMessageContainingAll("grace period is 10 s", "only 9 s left");
            assertThat(leases.provider().requests(FlakyProvider.Verb.ACQUIRE)).isZero();
        }
        assertThatThrownBy(() -> Watchdog.create().requireGuardable(spec.heartbeatPeriod(Duration.ofSeconds(10))))
                .hasMessageContainingAll("grace period is 3 s", "only 2 s left");
        assertThatThrownBy(() -> Watchdog.withGrace(Duration.ZERO)).hasMessageContaining("must be positive");
    }

    @Test
    void aLeaseThatIsOverIsRefused() throws Exception {
        assertThat(Watchdog.isSupported()).isTrue();
        try (TestLeases leases = TestLeases.open()) {
            Lease lease = leases.client().acquire("device");
            leases.expire(lease);
            assertThatThrownBy(() -> Watchdog.create().guard(lease, () -> {})).isInstanceOf(LeaseLostException.class);
        }
    }
}
