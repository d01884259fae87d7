package io.leasehold.raft.member.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.leasehold.raft.Access;
import io.leasehold.raft.member.LocalGroup;
import io.leasehold.raft.member.internal.storage.Layout;
import io.leasehold.raft.protocol.Letter;
import io.leasehold.raft.protocol.MemberGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a busy machine, a new group may elect several leaders before it commits an entry. The test plays two of them for the third member. */
class FormerLeadersEntriesTest {

    private LocalGroup group;
    private ManagedChannel follower;
    private long calls;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        group = new LocalGroup(directory, 3, Map.of());
        group.start(3);
        follower =
                Access.channels(Optional.empty(), () -> "").open(group.member(3).address());
    }

    @AfterEach
    void stop() {
        follower.shutdownNow();
        group.close();
    }

    @Test
    void aHeartbeatCommitsNoEntryOfAFormerLeader() throws IOException {
        send(from(1).addEntries(entry(1, 0)).setLeaderCommit(-1));

        assertThat(send(from(2).setLeaderCommit(0)).getFollowerCommit()).isEqualTo(-1);

        send(from(2).addEntries(entry(2, 0)).setLeaderCommit(0));
        assertThat(send(from(2).setPreviousLog(after(2, 0)).setLeaderCommit(0)).getFollowerCommit())
                .isZero();
    }

    @Test
    void theFirstEntriesCommitNoneBehindThem() throws IOException {
        send(from(1).addEntries(entry(1, 0)).addEntries(entry(1, 1)).setLeaderCommit(-1));

        assertThat(send(from(2).addEntries(entry(1, 0)).setLeaderCommit(1)).getFollowerCommit())
                .isZero();

        send(from(2).setPreviousLog(after(1, 0)).addEntries(entry(2, 1)).setLeaderCommit(1));
        assertThat(send(from(2).setPreviousLog(after(2, 1)).setLeaderCommit(1)).getFollowerCommit())
                .isOne();
    }

    /** Each member leads the Raft term of its number. {@code initializing} stands for the follower's vote, without which an empty disk takes no entry. */
    private AppendEntriesRequestProto.Builder from(int leader) {
        RaftGroupId id = RaftGroupId.valueOf(Layout.of(group.settings(3)).group());
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(RaftPeerId.valueOf("n" + leader).toByteString())
                        .setReplyId(RaftPeerId.valueOf("n3").toByteString())
                        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(id.toByteString()))
                        .setCallId(++calls))
                .setLeaderTerm(leader)
                .setInitializing(calls == 1);
    }

    private static LogEntryProto entry(long term, long index) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setMetadataEntry(MetadataProto.getDefaultInstance())
                .build();
    }

    private static TermIndexProto after(long term, long index) {
        return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
    }

    private AppendEntriesReplyProto send(AppendEntriesRequestProto.Builder request) throws IOException {
        Letter answer = MemberGrpc.newBlockingStub(follower)
                .withWaitForReady()
                .withDeadlineAfter(LocalGroup.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .consensus(RatisTransport.wrap(Letter.Kind.APPEND, request.build(), 0));
        AppendEntriesReplyProto reply = AppendEntriesReplyProto.parseFrom(RatisTransport.content(answer));
        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
        return reply;
    }
}
