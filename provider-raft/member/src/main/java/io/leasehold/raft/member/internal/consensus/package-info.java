/**
 * Replicates commands with Apache Ratis. It connects the members, decides when one may vote, proposes expiries, and recovers a group that has
 * lost its majority.
 *
 * <p>It may use {@code storage} and {@code base}. Of the member's public types, it uses only {@code ExpiryIndex}.
 */
@NullMarked
package io.leasehold.raft.member.internal.consensus;

import org.jspecify.annotations.NullMarked;
