package com.example.leases;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The TCK beside this test proves something about JUnit 5 only if the BOM has displaced the TCK's own JUnit. */
@NullMarked
class JUnitVersionTest {

    @Test
    void theApiIsThatOfJUnit5() {
        assertThat(Test.class.getPackage().getImplementationVersion()).startsWith("5.");
    }
}
