/**
 * Runs a member of a Raft group, and operates a group: {@code leasehold raft}.
 * Of the command's packages, it may use only {@code base}.
 */
@NullMarked
package io.leasehold.cli.raft;

import org.jspecify.annotations.NullMarked;
