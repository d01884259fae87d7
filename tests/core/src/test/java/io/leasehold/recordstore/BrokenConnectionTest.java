package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.recordstore.TestStore.Fault;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import java.io.UncheckedIOException;
import java.net.SocketException;
import org.junit.jupiter.api.Test;

/** A gateway closes a connection just as a write uses it (rule 10.10). */
class BrokenConnectionTest {

    private final Bench bench = new Bench();
    private final RecordStoreProvider provider =
            bench.builder(features -> features.repeatAfter(error -> true)).build();

    private void breakNextWrite(Runnable then) {
        bench.store.beforeNextWrite(() -> {
            then.run();
            throw new UncheckedIOException(new SocketException("Connection reset"));
        });
        bench.store.reads = 0;
    }

    @Test
    void aHeartbeatIsSentAgainWithoutARead() throws Exception {
        LeaseGuard lease = bench.grant(provider, "h");
        breakNextWrite(() -> {});

        assertThat(bench.beat(provider, lease)).isInstanceOf(StillHeld.class);
        assertThat(bench.store.reads).isZero();
    }

    @Test
    void soIsThatOfASession() throws Exception {
        LeaseGuard lease = bench.grant(provider, "h");
        SharedHeartbeat session = ((StillHeld) provider.heartbeat(new Heartbeat(lease, 1, true), TIMEOUT))
                .sharedBy()
                .orElseThrow();
        breakNextWrite(() -> {});

        assertThat(session.send(TIMEOUT)).isEmpty();
        assertThat(bench.store.reads).isZero();
    }

    @Test
    void aSecondFailureLeavesTheOutcomeUnknown() throws Exception {
        LeaseGuard lease = bench.grant(provider, "h");
        breakNextWrite(() -> bench.store.nextWrites(Fault.UNAVAILABLE));

        assertThatThrownBy(() -> bench.beat(provider, lease)).isInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void aReleaseIsNotSentAgain() throws Exception {
        LeaseGuard lease = bench.grant(provider, "h");
        breakNextWrite(() -> {});

        assertThatThrownBy(() -> bench.release(provider, lease.leaseId()))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
    }
}
