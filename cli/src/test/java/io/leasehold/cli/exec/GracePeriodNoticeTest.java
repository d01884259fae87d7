package io.leasehold.cli.exec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.cli.base.Console;
import io.leasehold.internal.InGracePeriod;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@NullMarked
class GracePeriodNoticeTest {

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream stream = new PrintStream(printed, true, UTF_8);
    private @Nullable LeaseException refusal;
    private final GracePeriodNotice notice = new GracePeriodNotice(new Console(stream, stream), () -> {
        if (refusal != null) {
            throw refusal;
        }
    });

    private static LeaseException graceWith(int secondsLeft) {
        return InGracePeriod.refusal(LeaseRecord.neverUsed("job"), Duration.ofSeconds(secondsLeft));
    }

    private void poll(@Nullable LeaseException answer) throws InterruptedException {
        refusal = answer;
        notice.poll();
    }

    @Test
    void eachGracePeriodGetsOneLine() throws InterruptedException {
        poll(graceWith(15));
        poll(graceWith(14));
        poll(null);
        poll(graceWith(12));

        assertThat(printed.toString(UTF_8).lines())
                .satisfiesExactly(
                        first -> assertThat(first)
                                .contains("restarted or taken over", "grace period")
                                .endsWith("ends in 15 s"),
                        second -> assertThat(second).endsWith("ends in 12 s"));
    }

    @Test
    void anOutageOrALastMomentGetsNone() throws InterruptedException {
        poll(graceWith(0));
        poll(new LeaseUnavailableException("Connection refused"));
        assertThat(printed.toString(UTF_8)).isEmpty();
    }

    @Test
    void aPollThatEndsAfterTheWaitPrintsNothing() throws InterruptedException {
        notice.close();
        poll(graceWith(15));
        assertThat(printed.toString(UTF_8)).isEmpty();
    }
}
