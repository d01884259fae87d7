/** Decides which tests run, in which order, and which of them at the same time. Of the TCK, it may use only {@code LeaseRule}. */
@NullMarked
package io.leasehold.tck.internal.plan;

import org.jspecify.annotations.NullMarked;
