package io.leasehold.raft.member.internal.service;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.leasehold.LeaseSpec;
import io.leasehold.raft.member.internal.base.Role;
import io.leasehold.raft.member.internal.consensus.Admission;
import io.leasehold.raft.member.internal.consensus.Consensus;
import io.leasehold.raft.member.internal.consensus.NotProposedException;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.DeleteAll;
import io.leasehold.raft.protocol.Event;
import io.leasehold.raft.protocol.Letter;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.Operation;
import io.leasehold.raft.protocol.OperationAnswer;
import io.leasehold.raft.protocol.Put;
import io.leasehold.raft.protocol.StatusAnswer;
import io.leasehold.raft.protocol.StatusRequest;
import io.leasehold.raft.protocol.VouchAnswer;
import io.leasehold.raft.protocol.VouchRequest;
import io.leasehold.raft.protocol.WatchOrder;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.RecordCodec;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.util.JavaUtils;

/** Serves the requests of clients, operators and other members. What is malformed or too large is refused before it gets into the log. */
public final class MemberService extends MemberGrpc.MemberImplBase {

    private static final int MAX_MAILBOX_LENGTH = 64;
    private static final int MAX_KEYS_READ = 256;
    private static final int MAX_KEYS_LISTED = 1_000;

    private final Consensus consensus;
    private final Operations operations;
    private final Watches watches;
    private final MemberMetrics metrics;
    private final Supplier<String> status;
    private final Executor blocking;

    /** All requests arrive on a thread of the network. The executor runs what must not hold that up. */
    public MemberService(
            Operations operations, Watches watches, MemberMetrics metrics, Supplier<String> status, Executor blocking) {
        this.consensus = operations.consensus();
        this.operations = operations;
        this.watches = watches;
        this.metrics = metrics;
        this.status = status;
        this.blocking = blocking;
    }

    @Override
    public void execute(Command command, StreamObserver<Answer> client) {
        MemberMetrics.serves(command);
        try {
            requireAllowed(command);
        } catch (SecurityException | IllegalArgumentException e) {
            client.onError(status(e).asRuntimeException());
            return;
        }
        CompletableFuture<Answer> answer =
                command.hasDeleteAll() ? submitEach(command.getDeleteAll()) : consensus.submit(command);
        ((ServerCallStreamObserver<Answer>) client).setOnCancelHandler(() -> answer.cancel(false));
        respond(answer, client);
    }

    /** A client may repeat all of them after any failure, because each deletes one version only. */
    private CompletableFuture<Answer> submitEach(DeleteAll all) {
        return CompletableFuture.allOf(all.getDeletesList().stream()
                        .map(delete -> consensus.submit(
                                Command.newBuilder().setDelete(delete).build()))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> Answer.getDefaultInstance());
    }

    /** Every caller may read. */
    private static void requireAllowed(Command command) {
        switch (command.getKindCase()) {
            case READ -> {
                requireWithin("keys to read", command.getRead().getKeysCount(), MAX_KEYS_READ);
                command.getRead().getKeysList().forEach(MemberService::requireKey);
            }
            case LIST -> {
                io.leasehold.raft.protocol.List list = command.getList();
                requireWithin("keys to list", list.getLimit(), MAX_KEYS_LISTED);
                requireWithin("characters of the prefix", list.getPrefix().length(), LeaseSpec.MAX_KEY_BYTES);
                requireWithin("characters of the last key", list.getAfter().length(), LeaseSpec.MAX_KEY_BYTES);
            }
            case PUT -> {
                Role.CLIENT.requireOf(Role.ofCaller());
                requireLimits(command.getPut());
            }
            case DELETE -> {
                Role.CLIENT.requireOf(Role.ofCaller());
                requireKey(command.getDelete().getKey());
            }
            case CREATE -> {
                Role.CLIENT.requireOf(Role.ofCaller());
                requireLimits(command.getCreate().getPut());
            }
            case DELETE_ALL -> {
                Role.CLIENT.requireOf(Role.ofCaller());
                requireWithin("keys to delete", command.getDeleteAll().getDeletesCount(), RecordStore.MAX_DELETES);
                command.getDeleteAll().getDeletesList().forEach(delete -> requireKey(delete.getKey()));
            }
            case EXPIRE, ENLIST -> Role.MEMBER.requireOf(Role.ofCaller());
            case KIND_NOT_SET ->
                throw new IllegalArgumentException("this member does not know the command; the client may be newer");
        }
    }

    private static void requireLimits(Put put) {
        requireKey(put.getKey());
        requireWithin("bytes of the record", put.getRecord().size(), RecordCodec.MAX_BYTES);
        requireWithin("characters of the mailbox", put.getMailbox().length(), MAX_MAILBOX_LENGTH);
        if (put.getExpected() < 0 || put.getTtlMs() < 0) {
            throw new IllegalArgumentException("version " + put.getExpected() + " and ttl " + put.getTtlMs()
                    + " ms are not allowed; the minimum is 0");
        }
    }

    private static void requireKey(String key) {
        String unused = LeaseSpec.requireKey(key);
    }

    private static void requireWithin(String what, int value, int max) {
        if (value < 0 || value > max) {
            throw new IllegalArgumentException(value + " " + what + "; the most is " + max);
        }
    }

    private static <A> void respond(CompletableFuture<A> future, StreamObserver<A> client) {
        CompletableFuture<?> unused = future.whenComplete((answer, failure) -> {
            if (failure == null) {
                client.onNext(answer);
                client.onCompleted();
            } else if (!future.isCancelled()) {
                client.onError(
                        status(JavaUtils.unwrapCompletionException(failure)).asRuntimeException());
            }
        });
    }

    /** Only FAILED_PRECONDITION says that surely nothing changed. */
    private static Status status(Throwable reason) {
        String why = reason.getMessage() == null ? reason.toString() : reason.getMessage();
        Status status = reason instanceof NotProposedException
                ? Status.FAILED_PRECONDITION
                : reason instanceof SecurityException
                        ? Status.PERMISSION_DENIED
                        : reason instanceof IllegalArgumentException ? Status.INVALID_ARGUMENT : Status.UNKNOWN;
        return status.withDescription(why);
    }

    @Override
    public StreamObserver<WatchOrder> watch(StreamObserver<Event> client) {
        return watches.serve((ServerCallStreamObserver<Event>) client);
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusAnswer> client) {
        respond(
                CompletableFuture.supplyAsync(
                        () -> StatusAnswer.newBuilder().setJson(status.get()).build(), blocking),
                client);
    }

    @Override
    public void vouch(VouchRequest request, StreamObserver<VouchAnswer> client) {
        VouchAnswer.Builder answer = consensus.admission().vouch(request.getMember());
        for (Consensus.Follower follower : consensus.followers()) {
            if (follower.id().equals(request.getMember())) {
                answer.setRaftTerm(follower.acknowledged().getTerm())
                        .setAcknowledged(follower.acknowledged().getIndex());
            }
        }
        respond(CompletableFuture.completedFuture(answer.build()), client);
    }

    @Override
    public void consensus(Letter message, StreamObserver<Letter> client) {
        CompletableFuture<?> unused = CompletableFuture.completedFuture(message)
                .thenComposeAsync(consensus.inbox()::receive, blocking)
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        client.onNext(answer);
                        client.onCompleted();
                    } else {
                        client.onError(errorForSender(failure));
                    }
                });
    }

    /** Converts a failure into the status that the sender of the message gets. */
    static StatusRuntimeException errorForSender(Throwable failure) {
        Throwable reason = JavaUtils.unwrapCompletionException(failure);
        return (reason instanceof Admission.LeftBehindException ? Status.ABORTED : Status.UNAVAILABLE)
                .withDescription(String.valueOf(reason.getMessage()))
                .asRuntimeException();
    }

    @Override
    public StreamObserver<Letter> appends(StreamObserver<Letter> leader) {
        return new AppendReceiver(consensus, metrics, (ServerCallStreamObserver<Letter>) leader, blocking);
    }

    @Override
    public void operate(Operation operation, StreamObserver<OperationAnswer> client) {
        respond(
                CompletableFuture.completedFuture(operation)
                        .thenComposeAsync(operations::operate, blocking)
                        .thenApply(text ->
                                OperationAnswer.newBuilder().setText(text).build()),
                client);
    }
}
