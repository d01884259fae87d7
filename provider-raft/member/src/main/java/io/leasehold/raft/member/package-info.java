/** Members of a group that replicates records and needs no other server, on Apache Ratis. */
@NullMarked
package io.leasehold.raft.member;

import org.jspecify.annotations.NullMarked;
