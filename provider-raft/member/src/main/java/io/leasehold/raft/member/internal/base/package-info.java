/**
 * Provides the settings of a member, the roles of its callers, and its threads.
 *
 * <p>It uses no other package of the member.
 */
@NullMarked
package io.leasehold.raft.member.internal.base;

import org.jspecify.annotations.NullMarked;
