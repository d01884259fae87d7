package io.leasehold.spring.internal.reads;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HibernateVersionTest {

    @ParameterizedTest
    @CsvSource({
        "6.6.53.Final, true",
        "7.0.0.Final, true",
        "7.4.18.Final, true",
        "[WORKING], true",
        "5.6.15.Final, false",
        "6.2.7.Final, false",
        "8.0.0.Alpha1, false",
        "70.1, false"
    })
    void onlyAKnownVersionIsTouched(String version, boolean isKnown) {
        assertThat(HibernateSession.Finder.isKnown(version)).isEqualTo(isKnown);
    }
}
