package io.leasehold.raft.member.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Entry;
import io.leasehold.raft.protocol.Put;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupCommitTest {

    private final List<Entry> entries = new ArrayList<>();
    private final List<CompletableFuture<List<Answer>>> underWay = new ArrayList<>();
    private final GroupCommit commit = new GroupCommit(this::propose);

    private CompletableFuture<List<Answer>> propose(Entry entry) {
        entries.add(entry);
        CompletableFuture<List<Answer>> answer = new CompletableFuture<>();
        underWay.add(answer);
        return answer;
    }

    private List<CompletableFuture<Answer>> submit(int count, int bytes) {
        return IntStream.range(0, count)
                .mapToObj(i -> commit.submit(Command.newBuilder()
                        .setPut(Put.newBuilder().setExpected(i).setRecord(ByteString.copyFrom(new byte[bytes])))
                        .build()))
                .toList();
    }

    /** Answers each command with the version that it expected. */
    private void acknowledge(int entry) {
        underWay.get(entry)
                .complete(entries.get(entry).getCommandsList().stream()
                        .map(command -> Answer.newBuilder()
                                .setVersion(command.getPut().getExpected())
                                .build())
                        .toList());
    }

    private List<Integer> sizes() {
        return entries.stream().map(Entry::getCommandsCount).toList();
    }

    @Test
    void atMostTwoEntriesAreUnderWayAndThoseThatWaitShareTheNext() {
        List<CompletableFuture<Answer>> answers = submit(100, 3);
        assertThat(sizes()).containsExactly(1, 1);
        acknowledge(1);
        assertThat(sizes()).containsExactly(1, 1, 98);
        assertThat(answers.get(1)).isCompleted();
        assertThat(answers.get(0)).isNotDone();
        acknowledge(0);
        acknowledge(2);
        for (int i = 0; i < answers.size(); i++) {
            assertThat(answers.get(i).join().getVersion()).isEqualTo(i);
        }
    }

    @Test
    void anEntryIsLimitedByCommandsAndByBytes() {
        List<CompletableFuture<Answer>> small = submit(2 + GroupCommit.COMMANDS_PER_ENTRY + 1, 1);
        acknowledge(0);
        assertThat(sizes()).endsWith(GroupCommit.COMMANDS_PER_ENTRY);
        acknowledge(1);
        acknowledge(2);
        acknowledge(3);
        assertThat(small).allMatch(CompletableFuture::isDone);

        List<CompletableFuture<Answer>> large = submit(2 + 3, GroupCommit.BYTES_PER_ENTRY / 2);
        acknowledge(4);
        assertThat(sizes()).endsWith(1);
        assertThat(large.get(0)).isDone();
    }

    @Test
    void aCommandThatNobodyWaitsForIsNotProposed() {
        List<CompletableFuture<Answer>> answers = submit(4, 1);
        assertThat(answers.get(2).cancel(false)).isTrue();
        acknowledge(0);
        assertThat(sizes()).containsExactly(1, 1, 1);
        assertThat(entries.get(2).getCommands(0).getPut().getExpected()).isEqualTo(3);
    }

    @Test
    void aFailureIsThatOfEachCommandAndTheNextEntryGoesOn() {
        List<CompletableFuture<Answer>> answers = submit(3, 1);
        underWay.get(0).completeExceptionally(new NotProposedException("no leader"));
        assertThatThrownBy(() -> answers.get(0).join()).hasCauseInstanceOf(NotProposedException.class);
        assertThat(sizes()).containsExactly(1, 1, 1);
    }

    @Test
    void aFullQueueRefusesAtOnce() {
        List<CompletableFuture<Answer>> answers = submit(2 + GroupCommit.MAX_WAITING + 1, 0);
        assertThat(answers.get(answers.size() - 2)).isNotDone();
        assertThatThrownBy(() -> answers.get(answers.size() - 1).join())
                .hasCauseInstanceOf(NotProposedException.class)
                .hasMessageContaining("is busy");
    }
}
