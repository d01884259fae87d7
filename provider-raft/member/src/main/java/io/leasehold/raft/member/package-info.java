/**
 * Runs a member of a group that replicates records with Apache Ratis and needs no other server. Begin with {@link io.leasehold.raft.member.RaftLeaseNode}.
 *
 * <p>These types assemble a member from the packages below {@code internal}, which are not part of the API.
 */
@NullMarked
package io.leasehold.raft.member;

import org.jspecify.annotations.NullMarked;
