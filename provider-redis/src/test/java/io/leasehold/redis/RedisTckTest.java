package io.leasehold.redis;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
class RedisTckTest extends ParallelLeaseProviderTck {

    @TempDir
    Path directory;

    private final AtomicInteger fixtures = new AtomicInteger();

    @Override
    protected LeaseProviderFixture newFixture() {
        return new RedisFixture(directory.resolve("fixture-" + fixtures.incrementAndGet()));
    }

    @Override
    protected Optional<Supplier<LeaseProviderFixture>> dedicatedFixtures() {
        return Optional.of(this::newFixture);
    }
}
