package io.leasehold.tck;

import org.junit.jupiter.api.Tag;

/** The provider from which the broken ones differ keeps every rule. */
@Tag("tck-whole")
@Tag("integration")
class MemoryTckTest extends LeaseProviderTck {

    @Override
    protected LeaseProviderFixture newFixture() {
        return new MemoryFixture(MemoryBackEnd::new);
    }
}
