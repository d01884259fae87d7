package io.leasehold.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spi.ForgettingModel.Mistake;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All histories of a key that is forgotten and used again. */
@Tag("integration")
class ForgettingModelTest {

    @Test
    void r3_7_noHistoryRepeatsAToken() {
        assertThat(ForgettingModel.explore(Mistake.NONE)).isGreaterThan(10_000);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void everyMistakeIsFound(Mistake mistake) {
        assertThatThrownBy(() -> ForgettingModel.explore(mistake))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("was given after");
    }
}
