/**
 * Changes and copies records for an operator: {@code revoke}, {@code forget}, {@code prune}, {@code export}, {@code import} and {@code move}.
 * Of the command's packages, it may use {@code show} and {@code base}.
 */
@NullMarked
package io.leasehold.cli.admin;

import org.jspecify.annotations.NullMarked;
