package io.leasehold.spring.internal.method;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class AnnotationValuesTest {

    @ParameterizedTest
    @CsvSource({"1.5s, PT1.5S", "' 2min ', PT2M", "1h 30m, PT1H30M", "500, PT0.5S", "PT1M, PT1M"})
    void durationsHaveTheFormsOfTheCommandAndThoseOfSpring(String text, Duration expected) {
        assertThat(new AnnotationValues(new DefaultListableBeanFactory()).duration("ttl", text))
                .contains(expected);
    }
}
