/** Leases of a group of members that needs no other server: the client. */
@NullMarked
package io.leasehold.raft;

import org.jspecify.annotations.NullMarked;
