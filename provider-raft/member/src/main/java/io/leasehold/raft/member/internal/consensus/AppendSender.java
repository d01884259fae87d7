package io.leasehold.raft.member.internal.consensus;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.leasehold.raft.protocol.Letter;
import io.leasehold.raft.protocol.MemberGrpc;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** Sends messages to one follower, which answers them in their order. One thread at a time uses it. After a failure, it is useless. */
final class AppendSender {

    /** How many messages may be unanswered. */
    static final int WINDOW = 4;

    private final ManagedChannel connection;
    private final Queue<CompletableFuture<Letter>> unanswered = new ConcurrentLinkedQueue<>();
    private volatile @Nullable ClientCall<Letter, Letter> call;
    private volatile @Nullable Status failure;

    AppendSender(ManagedChannel connection) {
        this.connection = connection;
    }

    /** Does not block. A thread of the network completes the answer. */
    CompletableFuture<Letter> send(Letter message) {
        CompletableFuture<Letter> answer = new CompletableFuture<>();
        unanswered.add(answer);
        ClientCall<Letter, Letter> used = call;
        if (used == null) {
            used = start();
            call = used;
        }
        used.sendMessage(message);
        failUnanswered();
        return answer;
    }

    private ClientCall<Letter, Letter> start() {
        Context ofCaller = Context.ROOT.attach(); // or the call would end with the request that this thread serves
        try {
            ClientCall<Letter, Letter> started = connection.newCall(MemberGrpc.getAppendsMethod(), CallOptions.DEFAULT);
            started.start(new Answers(), new Metadata());
            started.request(2 * WINDOW);
            return started;
        } finally {
            Context.ROOT.detach(ofCaller);
        }
    }

    private final class Answers extends ClientCall.Listener<Letter> {
        @Override
        public void onMessage(Letter message) {
            CompletableFuture<Letter> answer = unanswered.poll();
            if (answer != null) {
                answer.complete(message);
            }
            ClientCall<Letter, Letter> open = call;
            if (open != null) {
                open.request(1);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {

            failure = status;
            failUnanswered();
        }
    }

    private void failUnanswered() {
        Status status = failure;
        if (status != null) {
            for (var answer = unanswered.poll(); answer != null; answer = unanswered.poll()) {
                answer.completeExceptionally(status.asRuntimeException());
            }
        }
    }

    void close() {
        if (call != null) {
            call.cancel("the leader needs no answer any more", null);
        }
    }
}
