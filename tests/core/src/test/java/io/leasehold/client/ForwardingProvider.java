package io.leasehold.client;

import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.Optional;

/** Passes the calls that each provider must have to another one. A test overrides those that it watches or disturbs. */
abstract class ForwardingProvider implements WriteLeaseProvider {

    private final WriteLeaseProvider behind;

    ForwardingProvider(WriteLeaseProvider behind) {
        this.behind = behind;
    }

    @Override
    public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
        return behind.acquire(request, timeout);
    }

    @Override
    public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
        return behind.heartbeat(beat, timeout);
    }

    @Override
    public ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
        return behind.release(request, timeout);
    }

    @Override
    public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
        return behind.inspect(key, timeout);
    }

    @Override
    public ProviderTraits traits() {
        return behind.traits();
    }

    @Override
    public void close() {
        behind.close();
    }
}
