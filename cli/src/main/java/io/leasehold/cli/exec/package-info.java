/**
 * Runs a job under a lease or behind a gate, and stops it when its lease is lost: {@code exec}, {@code elect} and {@code gate}.
 * Of the command's packages, it may use {@code show} and {@code base}.
 */
@NullMarked
package io.leasehold.cli.exec;

import org.jspecify.annotations.NullMarked;
