package io.leasehold.raft.member.internal.service;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.leasehold.raft.member.internal.consensus.Consensus;
import io.leasehold.raft.protocol.Letter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the stream of the leader's {@code AppendSender} on a follower, and answers its messages in order. It stays on the network's thread
 * unless Ratis may block.
 */
final class AppendReceiver implements StreamObserver<Letter> {

    private final Consensus consensus;
    private final MemberMetrics metrics;
    private final StreamObserver<Letter> leader;
    private final Executor blocking;
    private final AtomicInteger queued = new AtomicInteger();
    private CompletableFuture<?> answered = CompletableFuture.completedFuture(null);
    private boolean hasEnded;

    AppendReceiver(
            Consensus consensus, MemberMetrics metrics, ServerCallStreamObserver<Letter> leader, Executor blocking) {
        this.consensus = consensus;
        this.metrics = metrics;
        this.leader = leader;
        this.blocking = MoreExecutors.newSequentialExecutor(blocking);
        leader.setOnCancelHandler(this::end);
    }

    @Override
    public void onNext(Letter message) {
        if (queued.get() == 0 && consensus.inbox().isRoutine(message)) {
            receive(message);
        } else {
            queued.incrementAndGet();
            blocking.execute(() -> {
                receive(message);
                queued.decrementAndGet();
            });
        }
    }

    private void receive(Letter message) {
        Consumer<Boolean> measured = metrics.beginAppend();
        CompletableFuture<Letter> answer = consensus.inbox().receive(message);
        answered = answered.thenCompose(before -> answer).whenComplete((reply, failure) -> {
            measured.accept(failure == null);
            send(reply, failure);
        });
    }

    private synchronized void send(@Nullable Letter reply, @Nullable Throwable failure) {
        if (failure != null && end()) {
            leader.onError(MemberService.errorForSender(failure));
        } else if (reply != null && !hasEnded) {
            leader.onNext(reply);
        }
    }

    /** Returns false if it had ended before. */
    private synchronized boolean end() {
        boolean isFirst = !hasEnded;
        hasEnded = true;
        return isFirst;
    }

    @Override
    public void onError(Throwable reason) {
        end();
    }

    @Override
    public void onCompleted() {
        if (end()) {
            leader.onCompleted();
        }
    }
}
