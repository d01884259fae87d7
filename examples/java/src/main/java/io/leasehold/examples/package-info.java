/** Programs to start in several shells: {@code ./examples/java/run}. */
@NullMarked
package io.leasehold.examples;

import org.jspecify.annotations.NullMarked;
