package io.leasehold.local;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class FileTckTest extends ParallelLeaseProviderTck {

    @TempDir
    Path directory;

    private final AtomicInteger fixtures = new AtomicInteger();

    @Override
    protected LeaseProviderFixture newFixture() {
        return new FileFixture(directory.resolve("fixture-" + fixtures.incrementAndGet()));
    }

    @Override
    protected Optional<Supplier<LeaseProviderFixture>> dedicatedFixtures() {
        return Optional.of(this::newFixture);
    }
}
