package io.leasehold.internal;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.Collection;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A read that is to prove that keys have no other holders than their records show. During a grace period it proves nothing, because a holder may not have
 * written its grant back yet. Create this before the first request, and check it after the last answer.
 */
@NullMarked
public final class ConclusiveRead {

    /** Among so many keys, each server of a cluster has one. */
    private static final int KEYS_ON_EACH_SERVER = 10_000;

    private final LeaseClient client;
    private final Duration ttl;
    private final long beganNanos;

    /** For holders with this spec. */
    public ConclusiveRead(LeaseClient client, LeaseSpec ofHolders) {
        this(client, ofHolders.ttl().plus(ofHolders.lockDelay()));
    }

    /** For holders with this ttl. */
    public ConclusiveRead(LeaseClient client, Duration ttl) {
        this.client = client;
        this.ttl = ttl;
        this.beganNanos = client.clock().nanoTime();
    }

    /**
     * Sends requests only the first time in an epoch.
     *
     * @throws LeaseUnavailableException caused by {@link InGracePeriod}, if the server of one of these keys was in one at any time since this read began
     */
    public void check(Collection<String> keys) throws InterruptedException {
        GracePeriods.of(client)
                .requireNone(keys, ttl, () -> Duration.ofNanos(client.clock().nanoTime() - beganNanos));
    }

    /** As {@link #check}, after a scan. */
    public void checkWholeStore() throws InterruptedException {
        check(IntStream.range(0, KEYS_ON_EACH_SERVER)
                .mapToObj(Integer::toString)
                .toList());
    }
}
