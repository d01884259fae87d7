package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import io.leasehold.tck.FaultProxy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What each call costs, counted in the requests that pass on the wire. */
class RequestCountTest {

    private static final Duration T = Opened.SOON;
    private static final Duration TTL = Duration.ofMinutes(5);
    private static final String KEY = "counted";

    private final String namespace = Opened.namespace();
    private FaultProxy proxy;
    private WriteLeaseProvider provider;
    private Wire wire;

    @BeforeEach
    void open() throws InterruptedException {
        proxy = FaultProxy.to(Opened.sharedServer().address(), Wire.FRAMING);
        provider = Opened.provider(Opened.calmUri(proxy.address(), namespace));
        // why: the first read of a session is preceded by a sync
        provider.release(new ReleaseRequest("warm", LeaseId.random(), Optional.empty()), T);
        wire = Wire.countingAt(proxy);
    }

    @AfterEach
    void close() {
        provider.close();
        proxy.close();
    }

    private LeaseGuard acquire(String key, long seen) throws InterruptedException {
        return acquire(provider, key, seen);
    }

    private static LeaseGuard acquire(WriteLeaseProvider provider, String key, long seen) throws InterruptedException {
        AcquireRequest request = new AcquireRequest(
                key, LeaseId.random(), seen, HolderId.of("me"), TTL, 1, AcquireRequest.Reclaim.NEVER, Map.of());
        return ((AcquireResult.Granted) provider.acquire(request, T)).guard();
    }

    private void requireSent(int writes, int reads) {
        assertThat(wire.writes()).as("writes").isEqualTo(writes);
        assertThat(wire.reads()).as("reads").isEqualTo(reads);
        assertThat(wire.total()).as("requests").isEqualTo(writes + reads);
        wire.reset();
    }

    @Test
    void aLeaseFromItsFirstGrantToItsSecondCostsFiveRequests() throws InterruptedException {
        acquire("the first of the namespace", 0);
        requireSent(2, 2); // it and the record of the cleanup are read and created
        LeaseGuard first = acquire(KEY, 0);
        requireSent(1, 0);
        assertThat(provider.heartbeat(new Heartbeat(first, 1), T)).isInstanceOf(HeartbeatResult.StillHeld.class);
        requireSent(1, 0);
        assertThat(provider.heartbeat(new Heartbeat(first, 1), T)).isInstanceOf(HeartbeatResult.StillHeld.class);
        requireSent(1, 0);
        assertThat(provider.release(new ReleaseRequest(KEY, first.leaseId(), Optional.empty()), T))
                .isInstanceOf(ReleaseResult.Released.class);
        requireSent(1, 0);
        acquire(KEY, first.token().generation());
        requireSent(1, 0);
    }

    @Test
    void aNewKeyCostsTwoWithItsReleaseAlsoWithoutTheCleanup() throws InterruptedException {
        try (WriteLeaseProvider keeping =
                Opened.provider(Opened.calmUri(proxy.address(), namespace) + "&forget-keys=off")) {
            acquire(keeping, "the first of the namespace", 0);
            wire.reset();
            keeping.release(new ReleaseRequest(KEY, acquire(keeping, KEY, 0).leaseId(), Optional.empty()), T);
            requireSent(2, 0);
        }
    }

    @Test
    void aReleasedKeyThatThisProviderHasNotSeenCostsTwo() throws InterruptedException {
        LeaseGuard ofOther;
        try (WriteLeaseProvider other =
                Opened.provider(Opened.calmUri(Opened.sharedServer().address(), namespace))) {
            ofOther = acquire(other, KEY, 0);
            other.release(new ReleaseRequest(KEY, ofOther.leaseId(), Optional.empty()), T);
        }
        acquire(KEY, ofOther.token().generation());
        requireSent(1, 1);
    }
}
