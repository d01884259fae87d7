package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.util.ClassUtils;

/** Hibernate writes JSON columns with Jackson 2 whenever it finds that, although Spring Boot 4 and its applications use Jackson 3. */
class JsonColumnsTest {

    @Test
    void nothingBringsTheMapperOfJackson2() {
        assertThat(ClassUtils.isPresent("com.fasterxml.jackson.databind.ObjectMapper", null))
                .isFalse();
    }
}
