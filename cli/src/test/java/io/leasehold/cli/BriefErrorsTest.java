package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.Causes;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An error about an input names its flaw, and repeats neither a password nor all of a huge text. */
class BriefErrorsTest {

    private static final String HUGE = "x".repeat(20_000);

    private static void assertBrief(ThrowingCallable call) {
        Throwable error = catchThrowable(call);
        assertThat(error).hasMessageContaining(" characters)");
        assertThat(Causes.of(error))
                .allSatisfy(cause ->
                        assertThat(cause.toString()).hasSizeLessThan(600).doesNotContain("hunter2"));
    }

    @Test
    void aHugeValueIsCut() {
        assertBrief(() -> Fence.parse(HUGE));
        assertBrief(() -> Fence.parse("1-1:" + new LeaseId(1, 2) + ":/" + HUGE));
        assertBrief(() -> FencingToken.parse(HUGE));
        assertBrief(() -> FencingToken.parse("redis://app:hunter2" + HUGE + "@127.0.0.1"));
        assertBrief(() -> LeaseId.parse(HUGE));
        assertBrief(() -> Durations.parse(HUGE));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HUGE:",
                "local:a?HUGE=1",
                "local:a?HUGE=1&HUGE=2",
                "file:HUGE",
                "jdbc:HUGE",
                "redis://:hunter2@127.0.0.1/HUGE",
                "redis://127.0.0.1?connect-timeout=HUGE",
                "etcd://127.0.0.1/HUGE"
            })
    void aHugeUriIsCut(String uri) {
        assertBrief(() -> LeaseClient.open(uri.replace("HUGE", HUGE)).close());
    }

    @Test
    void aHugeArgumentIsCut() {
        assertThat(Invocation.of("list", "--" + HUGE).err())
                .hasSizeLessThan(600)
                .contains("Unknown option", "--help");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis://:hunter2/x@h",
                "rediss://app:x/hunter2@h:1/0",
                "etcd://app:hunter2?x@h",
                "postgres://app:hunter2@/x@h/db",
                "mongodb://app:hunter2%/x@h/db"
            })
    void aRawSlashInAPasswordIsNamed(String uri) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ProviderSettings.parse(uri))
                .withMessageContainingAll("password", "%2F")
                .withMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file:///var/jenkins/job@2/leases", "s3://bucket/ann@example.com"})
    void anAtSignInAPathIsNotBlamedOnAPassword(String uri) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ProviderSettings.parse(uri))
                .withMessageContaining("%40")
                .withMessageNotContaining("password");
    }
}
