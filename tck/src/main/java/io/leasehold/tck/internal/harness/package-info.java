/**
 * Gives tests their tools: threads, other JVMs, checked stores and the texts of failures. It may use the public types of the TCK, and
 * none of its other internal packages.
 */
@NullMarked
package io.leasehold.tck.internal.harness;

import org.jspecify.annotations.NullMarked;
