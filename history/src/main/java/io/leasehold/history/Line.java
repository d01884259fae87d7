package io.leasehold.history;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** The action and the kind of an entry's line. An entry with a component {@code kind} has more than one. */
@Retention(RetentionPolicy.RUNTIME)
@interface Line {
    String[] value();
}
