package io.leasehold.raft.member;

import io.leasehold.raft.RaftMember;

/**
 * Who leads a group.
 *
 * @param member the leader
 * @param raftTerm grows with every election
 */
public record RaftLeader(RaftMember member, long raftTerm) {}
