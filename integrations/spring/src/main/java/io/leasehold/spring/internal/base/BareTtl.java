package io.leasehold.spring.internal.base;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Finds a ttl that is a small number without a unit. Spring reads it as milliseconds, but its author has probably meant seconds. */
@NullMarked
public final class BareTtl {

    private BareTtl() {}

    /** What is wrong with the value, to follow the name of the ttl in a message. Empty if nothing is. */
    public static Optional<String> mistakeIn(String value) {
        return Optional.of(value.strip())
                .filter(number -> number.matches("[1-9]\\d{0,2}"))
                .map(number -> " is " + number + " ms, because a bare number means milliseconds");
    }
}
