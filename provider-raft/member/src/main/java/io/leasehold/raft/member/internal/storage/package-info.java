/**
 * Keeps the records in memory, and reads, writes and verifies the files in a member's directory.
 *
 * <p>It may use {@code base}, and none of the member's public types.
 */
@NullMarked
package io.leasehold.raft.member.internal.storage;

import org.jspecify.annotations.NullMarked;
