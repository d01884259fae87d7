package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseLostException;
import io.leasehold.cli.base.Signals;
import io.leasehold.testing.TestLeases;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExecCommandTest {

    private final ExecCommand exec = new ExecCommand();
    private final Signals signals = new Signals();

    @Test
    void aCommandDoesNotStartIfItsLeaseEndedSinceTheGrant(@TempDir Path directory) throws InterruptedException {
        Path started = directory.resolve("started");
        try (TestLeases leases = TestLeases.open()) {
            Lease lease = leases.client().tryAcquire("k").orElseThrow();
            leases.expire(lease);
            ChildProcess child = new PlainChild(List.of("touch", started.toString()), Map.of());

            assertThatThrownBy(() -> exec.runWhileHeld(signals, child, lease)).isInstanceOf(LeaseLostException.class);
        }
        assertThat(started).doesNotExist();
    }

    @Test
    void theLeaseIsReleasedAfterTheCommandHasEndedAlsoIfLeaseholdFails() throws InterruptedException {
        AtomicBoolean wasHeld = new AtomicBoolean();
        try (TestLeases leases = TestLeases.open()) {
            Lease lease = leases.client().tryAcquire("k").orElseThrow();
            ChildProcess child = new FailingChild(() -> wasHeld.set(lease.isHeld()));

            assertThatThrownBy(() -> exec.runWhileHeld(signals, child, lease)).hasMessage("no more processes");

            assertThat(wasHeld).isTrue();
            assertThat(lease.isHeld()).isFalse();
        }
    }

    /** COMMAND runs, but this process cannot start the helpers that it needs. */
    private static final class FailingChild extends ChildProcess {

        private final Runnable onClose;

        FailingChild(Runnable onClose) {
            this.onClose = onClose;
        }

        @Override
        void begin(Fence fence) {}

        @Override
        Process process() {
            throw new IllegalStateException("no more processes");
        }

        @Override
        void signal(String name) {}

        @Override
        void stop(Duration grace) {}

        @Override
        public void close() {
            onClose.run();
        }
    }
}
