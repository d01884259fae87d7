package io.leasehold.raft.member.internal.consensus;

import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Collects commands into entries of the log. While {@value #ENTRIES_UNDER_WAY} entries are under way, further commands wait and share the next
 * one. So under load, many commands cost one write to each disk. A single command goes at once. Owns no thread.
 */
final class GroupCommit {

    static final int ENTRIES_UNDER_WAY = 2;
    static final int COMMANDS_PER_ENTRY = 512;
    static final int BYTES_PER_ENTRY = 512 * 1024;
    static final int MAX_WAITING = 100_000;

    private final Function<Entry, CompletableFuture<List<Answer>>> propose;
    private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicInteger underWay = new AtomicInteger();
    private final AtomicInteger pumping = new AtomicInteger();

    private record Waiting(Command command, CompletableFuture<Answer> answer) {}

    /** The function puts an entry into the log. */
    GroupCommit(Function<Entry, CompletableFuture<List<Answer>>> propose) {
        this.propose = propose;
    }

    /**
     * Submits a command. Does not block.
     *
     * @return the answer. It fails with {@link NotProposedException} if the command is not in the log and never will be; after any other failure,
     *     nobody knows. A command whose future is cancelled in time is not sent
     */
    CompletableFuture<Answer> submit(Command command) {
        if (waiting.incrementAndGet() > MAX_WAITING) {
            waiting.decrementAndGet();
            return CompletableFuture.failedFuture(
                    new NotProposedException("the leader is busy: " + MAX_WAITING + " commands wait for it"));
        }
        Waiting next = new Waiting(command, new CompletableFuture<>());
        queue.add(next);
        pump();
        return next.answer();
    }

    /** One thread at a time fills entries; the others leave a note that there is more to do. */
    private void pump() {
        if (pumping.getAndIncrement() > 0) {
            return;
        }
        int noted = 1;
        do {
            while (underWay.get() < ENTRIES_UNDER_WAY) {
                List<Waiting> next = take();
                if (next.isEmpty()) {
                    break;
                }
                underWay.incrementAndGet();
                send(next);
            }
            noted = pumping.addAndGet(-noted);
        } while (noted > 0);
    }

    private List<Waiting> take() {
        List<Waiting> taken = new ArrayList<>();
        int bytes = 0;
        for (Waiting next = queue.peek(); next != null; next = queue.peek()) {
            bytes += next.command().getSerializedSize();
            if (taken.size() == COMMANDS_PER_ENTRY || (bytes > BYTES_PER_ENTRY && !taken.isEmpty())) {
                break;
            }
            queue.remove();
            waiting.decrementAndGet();
            if (!next.answer().isDone()) {
                taken.add(next);
            }
        }
        return taken;
    }

    private void send(List<Waiting> commands) {
        Entry entry = Entry.newBuilder()
                .addAllCommands(commands.stream().map(Waiting::command).toList())
                .build();
        CompletableFuture<?> unused = propose.apply(entry).whenComplete((answers, failure) -> {
            underWay.decrementAndGet();
            for (int i = 0; i < commands.size(); i++) {
                CompletableFuture<Answer> answer = commands.get(i).answer();
                if (failure == null) {
                    answer.complete(answers.get(i));
                } else {
                    answer.completeExceptionally(failure);
                }
            }
            pump();
        });
    }
}
