/**
 * Examines stores, providers and recorded histories: {@code doctor}, {@code load}, {@code tck}, {@code providers} and {@code check}.
 * Of the command's packages, it may use only {@code base}.
 */
@NullMarked
package io.leasehold.cli.check;

import org.jspecify.annotations.NullMarked;
