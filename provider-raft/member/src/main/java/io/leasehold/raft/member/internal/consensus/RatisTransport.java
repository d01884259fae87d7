package io.leasehold.raft.member.internal.consensus;

import com.google.common.base.Throwables;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.protocol.Letter;
import io.leasehold.raft.protocol.MemberGrpc;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.JavaUtils;

/**
 * Carries Ratis's messages over the connections between members, each wrapped in the protocol's {@link Letter}. So a member has one port, and
 * decides in one place who may send what.
 */
final class RatisTransport implements RaftServerRpc, ServerFactory {

    /** The follower fsyncs the whole snapshot before it answers the last part. */
    private static final Duration MAX_SNAPSHOT_PART_TIME = Duration.ofMinutes(2);

    private final MemberSettings settings;
    private final Admission admission;
    private final Consensus consensus;
    private final Outages outages = new Outages();
    private final Connections connections;
    private final Map<RaftPeerId, String> addresses = new ConcurrentHashMap<>();

    RatisTransport(MemberSettings settings, Connections connections, Admission admission, Consensus consensus) {
        this.admission = admission;
        this.consensus = consensus;
        this.settings = settings;
        this.connections = connections;
    }

    /** What Ratis needs to find this transport. */
    Parameters parameters() {
        Parameters parameters = new Parameters();
        RatisTransport unused = parameters.put(RatisTransport.class.getName(), this, RatisTransport.class);
        return parameters;
    }

    /** Ratis makes one by its name, to find this transport. */
    static final class Type implements RpcType {
        @Override
        public String name() {
            return Type.class.getName();
        }

        @Override
        public RpcFactory newFactory(Parameters parameters) {
            return parameters.getNonNull(RatisTransport.class.getName(), RatisTransport.class);
        }
    }

    @Override
    public RaftServerRpc newRaftServerRpc(RaftServer server) {
        return this;
    }

    @Override
    public LogAppender newLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        return new Replicator(server, leader, follower, this, consensus, outages);
    }

    static Letter wrap(Letter.Kind kind, MessageLite message, long recovery) {
        return Letter.newBuilder()
                .setKind(kind)
                .setContent(com.google.protobuf.UnsafeByteOperations.unsafeWrap(message.toByteArray()))
                .setRecovery(recovery)
                .build();
    }

    static ByteString content(Letter message) {
        return UnsafeByteOperations.unsafeWrap(message.getContent().asReadOnlyByteBuffer());
    }

    ManagedChannel connection(RaftPeer peer) {
        return connections.to(peer.getAddress());
    }

    /** Does not block. */
    CompletableFuture<AppendEntriesReplyProto> append(AppendSender sender, AppendEntriesRequestProto request) {
        return sender.send(wrap(Letter.Kind.APPEND, request, admission.recovery()))
                .thenApply(
                        answer -> JavaUtils.callAsUnchecked(() -> AppendEntriesReplyProto.parseFrom(content(answer))));
    }

    /** Sends a message of Ratis to another member, and waits for the answer. */
    private ByteString send(Letter.Kind kind, RaftRpcRequestProto to, MessageLite message) throws IOException {
        RaftPeerId peer = RaftPeerId.valueOf(to.getReplyId());
        String address = addresses.get(peer);
        if (address == null) {
            throw new IOException("the address of member " + peer + " is not known");
        }
        Duration timeout = kind == Letter.Kind.SNAPSHOT
                ? MAX_SNAPSHOT_PART_TIME
                : settings.electionTimeout().multipliedBy(2);
        try {
            return content(MemberGrpc.newBlockingStub(connections.to(address))
                    .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .consensus(wrap(kind, message, admission.recovery())));
        } catch (StatusRuntimeException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw (IOException) new InterruptedIOException("interrupted").initCause(e);
            }
            throw new IOException(address + " does not answer: " + failed(peer, e), e);
        }
    }

    /** Takes note that a message got no answer, and returns the reason in one line. */
    String failed(RaftPeerId peer, Throwable failure) {
        if (Status.fromThrowable(failure).getCode() == Status.Code.ABORTED) {
            admission.ifLeftBehind().ifPresent(consensus::fail);
        }
        Optional.ofNullable(addresses.get(peer)).ifPresent(connections::failed);
        Throwable root = Throwables.getRootCause(failure);
        return failure.getMessage() + (root.equals(failure) ? "" : " (" + root + ")");
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        admission.requireMayVote(request);
        consensus.saveVote();
        return RequestVoteReplyProto.parseFrom(send(Letter.Kind.VOTE, request.getServerRequest(), request));
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return AppendEntriesReplyProto.parseFrom(send(Letter.Kind.APPEND, request.getServerRequest(), request));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return InstallSnapshotReplyProto.parseFrom(send(Letter.Kind.SNAPSHOT, request.getServerRequest(), request));
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return StartLeaderElectionReplyProto.parseFrom(send(Letter.Kind.ELECTION, request.getServerRequest(), request));
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        peers.forEach(peer -> addresses.put(peer.getId(), peer.getAddress()));
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return settings.listenAddress().get();
    }

    @Override
    public RpcType getRpcType() {
        return new Type();
    }

    /** Connections reconnect by themselves. */
    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {}

    /** The member's own server runs before Ratis does. */
    @Override
    public void start() {}

    @Override
    public void close() {}
}
