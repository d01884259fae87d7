package io.leasehold.cli.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ArgumentsTest {

    @ParameterizedTest
    @CsvSource({
        "0,PT0S",
        "0s,PT0S",
        "250ms,PT0.25S",
        "15s,PT15S",
        "1.5s,PT1.5S",
        "2m,PT2M",
        "1h,PT1H",
        "2d,PT48H",
        "1m30s,PT90S",
        "15S,PT15S",
        "PT15S,PT15S",
        "-1s,PT-1S",
        "-1.5s,PT-1.5S",
        "0.000000001s,PT0.000000001S"
    })
    void readsWhatPeopleType(String text, Duration expected) {
        assertThat(Arguments.duration(text)).isEqualTo(expected);
    }

    @Test
    void foreverIsLongerThanAllElse() {
        assertThat(Arguments.duration("forever"))
                .isEqualTo(Arguments.FOREVER)
                .isGreaterThan(Arguments.duration("99999999d"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "15", "s", "15 s", "30s1m", "1e3s", "15w", "١s", "ever"})
    void namesWhatItCannotReadAndTheForm(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Arguments.duration(text))
                .withMessage("'" + text + "' is not a duration; write it as 250ms, 15s, 2m, 1h or 7d");
    }

    @ParameterizedTest
    @ValueSource(strings = {"9223372036854775808s", "9223372036854775807d", "-9223372036854775807h"})
    void refusesMoreThanADurationHolds(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Arguments.duration(text))
                .withMessage("'" + text + "' is too long; the maximum is 9223372036854775807 s");
    }
}
