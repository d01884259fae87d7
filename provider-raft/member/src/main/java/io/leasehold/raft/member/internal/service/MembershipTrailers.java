package io.leasehold.raft.member.internal.service;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.RaftLeader;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Adds the addresses of the leader and of all members to the gRPC trailers of each answer. */
public record MembershipTrailers(Supplier<Optional<RaftLeader>> leader, Supplier<List<RaftMember>> members)
        implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void close(Status status, Metadata trailers) {
                        trailers.put(
                                RaftGroup.LEADER,
                                leader.get()
                                        .map(known -> known.member().address())
                                        .orElse(""));
                        trailers.put(
                                RaftGroup.MEMBERS,
                                members.get().stream().map(RaftMember::address).collect(Collectors.joining(",")));
                        super.close(status, trailers);
                    }
                },
                headers);
    }
}
