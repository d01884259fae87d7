/**
 * Exposes single calls and watches to broken connections, interrupts and rivals. It may use {@code harness} and the public types of
 * the TCK.
 */
@NullMarked
package io.leasehold.tck.internal.faults;

import org.jspecify.annotations.NullMarked;
