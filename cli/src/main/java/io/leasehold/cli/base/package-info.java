/**
 * Provides what the commands share: common options, output, exit codes, signals and temporary files.
 * Of the command's packages, it may use no other.
 */
@NullMarked
package io.leasehold.cli.base;

import org.jspecify.annotations.NullMarked;
