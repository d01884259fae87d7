/**
 * Makes the calls and plays the scenarios of the rules for stores. It may use {@code faults}, {@code harness} and the public types of
 * the TCK.
 */
@NullMarked
package io.leasehold.tck.internal.storerules;

import org.jspecify.annotations.NullMarked;
