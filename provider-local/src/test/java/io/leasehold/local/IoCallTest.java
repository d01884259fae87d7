package io.leasehold.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class IoCallTest {

    private static final Duration BRIEF = Duration.ofMillis(1);

    private final IoCall<String> call = new IoCall<>("writing 'k'");

    private final ScheduledThreadPoolExecutor io = new ScheduledThreadPoolExecutor(1);

    @AfterEach
    void close() {
        io.shutdownNow();
    }

    private void run(LeaseDirectory.Action<Optional<String>> action) {
        call.run(action, io);
    }

    @Test
    void r1_2_givingUpBeforeTheCommitPreventsIt() {
        assertThatThrownBy(() -> call.await(BRIEF))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContainingAll("writing 'k'", "1 ms");
        assertThat(call.commit()).isFalse();
    }

    @Test
    void r1_2_givingUpAfterTheCommitLeavesTheOutcomeUnknown() {
        assertThat(call.commit()).isTrue();
        assertThatThrownBy(() -> call.await(BRIEF)).isInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void r1_2_aFailureBeforeTheCommitChangedNothing() {
        run(() -> {
            throw new IOException("disk full");
        });
        assertThatThrownBy(() -> call.await(BRIEF))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("disk full");
    }

    @Test
    void r1_2_aFailureAfterTheCommitLeavesTheOutcomeUnknown() {
        run(() -> {
            call.commit();
            throw new IOException("input/output error");
        });
        assertThatThrownBy(() -> call.await(BRIEF)).isInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void anActionThatFindsTheMutexTakenIsRepeatedUntilItsCallerGivesUp() throws Exception {
        AtomicInteger tries = new AtomicInteger();
        run(() -> tries.incrementAndGet() < 3 ? Optional.empty() : Optional.of("done"));
        assertThat(call.await(Duration.ofSeconds(30))).isEqualTo("done");
        assertThat(tries).hasValue(3);
        IoCall<String> abandoned = new IoCall<>("writing 'k'");
        assertThatThrownBy(() -> abandoned.await(BRIEF)).isInstanceOf(LeaseUnavailableException.class);
        abandoned.run(Optional::empty, io);
        assertThat(io.getQueue()).isEmpty();
    }

    @Test
    void anInterruptPreventsTheCommit() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> call.await(BRIEF)).isInstanceOf(InterruptedException.class);
        assertThat(call.commit()).isFalse();
    }

    @Test
    void anAnswerInTimeIsReturnedHoweverLongTheTimeout() throws Exception {
        run(() -> Optional.of("done"));
        assertThat(call.await(Duration.ofSeconds(Long.MAX_VALUE))).isEqualTo("done");
    }
}
