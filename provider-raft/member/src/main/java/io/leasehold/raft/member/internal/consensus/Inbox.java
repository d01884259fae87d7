package io.leasehold.raft.member.internal.consensus;

import io.leasehold.raft.protocol.Letter;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.LifeCycle;

/** Gives the messages of other members to Ratis, as far as {@link Admission} allows. It answers when the disk has what the answer promises. */
public final class Inbox {

    /** Ratis blocks when thousands of entries wait for the disk. */
    private static final int MAX_ROUTINE_BYTES = 64 << 10;

    private final Consensus consensus;
    private final Admission admission;
    private final RaftServer server;
    private final RaftServer.Division division;

    /** Completes when all entries are on the disk that have arrived. */
    private volatile CompletableFuture<?> appended = CompletableFuture.completedFuture(null);

    Inbox(Consensus consensus, Admission admission, RaftServer server, RaftServer.Division division) {
        this.consensus = consensus;
        this.admission = admission;
        this.server = server;
        this.division = division;
    }

    /** Whether {@link #receive} will not block: a follower gets a few entries. */
    public boolean isRoutine(Letter message) {
        DivisionInfo info = division.getInfo();
        return message.getKind() == Letter.Kind.APPEND
                && message.getContent().size() <= MAX_ROUTINE_BYTES
                && info.getLifeCycleState() == LifeCycle.State.RUNNING
                && info.isFollower()
                && info.getLeaderId() != null;
    }

    public CompletableFuture<Letter> receive(Letter message) {
        try {
            if (server.getLifeCycleState() != LifeCycle.State.RUNNING
                    || !division.getInfo().isAlive()
                    || consensus.dead().isPresent()) {
                throw new IOException("member " + server.getId() + " starts or stops");
            }
            requireRecovery(message);
            return answer(message.getKind(), RatisTransport.content(message))
                    .thenApply(answer -> RatisTransport.wrap(message.getKind(), answer, admission.recovery()));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void requireRecovery(Letter message) throws IOException {
        try {
            admission.requireRecovery(message.getRecovery());
        } catch (IllegalStateException e) {
            consensus.fail(e);
            throw e;
        }
    }

    private CompletableFuture<? extends MessageLite> answer(Letter.Kind kind, ByteString content) throws IOException {
        return switch (kind) {
            case APPEND -> append(AppendEntriesRequestProto.parseFrom(content));
            case VOTE -> CompletableFuture.completedFuture(vote(RequestVoteRequestProto.parseFrom(content)));
            case SNAPSHOT -> CompletableFuture.completedFuture(install(InstallSnapshotRequestProto.parseFrom(content)));
            case ELECTION -> {
                admission.requireComplete();
                yield CompletableFuture.completedFuture(
                        server.startLeaderElection(StartLeaderElectionRequestProto.parseFrom(content)));
            }
            case UNRECOGNIZED -> throw new IOException("a letter of an unknown kind; update this member");
        };
    }

    /**
     * Ratis answers a heartbeat, or an entry that it gets twice, while earlier entries still wait for the disk. The leader would count those
     * as stored. So each answer waits for the one before it.
     */
    private synchronized CompletableFuture<? extends MessageLite> append(AppendEntriesRequestProto request)
            throws IOException {
        admission.requireMayAppend(request);
        noteMissedEntries(request);
        var answer = server.appendEntriesAsync(committingOnlyWhatMatches(request));
        var inOrder = appended.thenCompose(stored -> answer);
        appended = inOrder.exceptionallyCompose(failure -> consensus.dead().isPresent()
                ? CompletableFuture.failedFuture(failure)
                : CompletableFuture.completedFuture(null));
        return inOrder;
    }

    /** A follower that keeps up gets each entry at the latest with the news of its commit. If the group is further, this one catches up. */
    private void noteMissedEntries(AppendEntriesRequestProto request) {
        long next = division.getRaftLog().getNextIndex() + request.getEntriesCount();
        for (CommitInfoProto member : request.getCommitInfosList()) {
            if (member.getCommitIndex() >= next) {
                consensus.state().catchesUpTo(member.getCommitIndex());
            }
        }
    }

    /**
     * If a request names no entry before its own, Ratis commits one entry more than it has compared. That may be one of a former leader, which this
     * member could then never replace.
     */
    private static AppendEntriesRequestProto committingOnlyWhatMatches(AppendEntriesRequestProto request) {
        long lastCompared = request.getEntriesCount() - 1L;
        return request.hasPreviousLog() || request.getLeaderCommit() <= lastCompared
                ? request
                : request.toBuilder().setLeaderCommit(lastCompared).build();
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        admission.requireMayVote(request);
        RequestVoteReplyProto reply = server.requestVote(request);
        consensus.saveVote();
        return reply;
    }

    private InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
        admission.snapshotArrives();
        InstallSnapshotReplyProto reply = server.installSnapshot(request);
        if (request.getSnapshotChunk().getDone()) {
            consensus.saveSnapshot();
            appended = CompletableFuture.completedFuture(null); // Ratis has dropped what waited for the disk
        }
        return reply;
    }
}
