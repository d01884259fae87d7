/**
 * Serves the gRPC requests of clients, operators and other members, and the HTTP pages for health and metrics.
 *
 * <p>It may use {@code consensus}, {@code storage} and {@code base}. Of the member's public types, it uses only {@code RaftLeader}.
 */
@NullMarked
package io.leasehold.raft.member.internal.service;

import org.jspecify.annotations.NullMarked;
