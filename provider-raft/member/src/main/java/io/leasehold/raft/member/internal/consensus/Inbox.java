package io.leasehold.raft.member.internal.consensus;

import io.leasehold.raft.protocol.Letter;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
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

/** Gives the letters of other members to the library, as far as {@link Admission} allows. It answers when the disk has what the answer promises. */
public final class Inbox {

    /** The library blocks when thousands of entries wait for the disk. */
    private static final int MOST_ROUTINE_BYTES = 64 << 10;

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
    public boolean isRoutine(Letter letter) {
        DivisionInfo info = division.getInfo();
        return letter.getKind() == Letter.Kind.APPEND
                && letter.getContent().size() <= MOST_ROUTINE_BYTES
                && info.getLifeCycleState() == LifeCycle.State.RUNNING
                && info.isFollower()
                && info.getLeaderId() != null;
    }

    public CompletableFuture<Letter> receive(Letter letter) {
        try {
            if (server.getLifeCycleState() != LifeCycle.State.RUNNING
                    || !division.getInfo().isAlive()
                    || consensus.dead().isPresent()) {
                throw new IOException("member " + server.getId() + " starts or stops");
            }
            requireRecovery(letter);
            return answer(letter.getKind(), RatisTransport.content(letter))
                    .thenApply(answer -> RatisTransport.letter(letter.getKind(), answer, admission.recovery()));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void requireRecovery(Letter letter) throws IOException {
        try {
            admission.requireRecovery(letter.getRecovery());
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
     * The library answers a heartbeat, or an entry that it gets twice, while earlier entries still wait for the disk. The leader would count those
     * as stored. So each answer waits for the one before it.
     */
    private synchronized CompletableFuture<? extends MessageLite> append(AppendEntriesRequestProto request)
            throws IOException {
        admission.requireMayAppend(request);
        var answer = server.appendEntriesAsync(committingOnlyWhatMatches(request));
        var inOrder = appended.thenCompose(stored -> answer);
        appended = inOrder.exceptionallyCompose(failure -> consensus.dead().isPresent()
                ? CompletableFuture.failedFuture(failure)
                : CompletableFuture.completedFuture(null));
        return inOrder;
    }

    /**
     * If a request names no entry before its own, the library commits one entry more than it has compared. That may be one of a former leader, which this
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
            appended = CompletableFuture.completedFuture(null); // the library has dropped what waited for the disk
        }
        return reply;
    }
}
