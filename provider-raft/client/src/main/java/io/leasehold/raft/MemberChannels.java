package io.leasehold.raft;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.StatusRequest;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The connection to each member. One that has gone silent is replaced, but only by a new one that is answered first, so a slow member keeps its
 * connection (rule 10.12). gRPC's own keep-alive takes longer than a lease lasts. Thread-safe; no method blocks.
 */
final class MemberChannels implements AutoCloseable {

    /** A connection gets so long for its answer before a new one is opened, and again after that one was answered. */
    private static final Duration HEAD_START = Duration.ofMillis(250);

    private static final Duration LONGEST_PROBE = Duration.ofSeconds(3);

    private final RaftGroup.Channels opener;
    private final List<String> configured;

    // guarded by this
    private final Map<String, ManagedChannel> channels = new HashMap<>();
    private final Map<String, Thread> probes = new HashMap<>();
    private boolean isClosed;

    MemberChannels(RaftGroup.Channels opener, List<String> configured) {
        this.opener = opener;
        this.configured = configured;
    }

    synchronized ManagedChannel to(String address) {
        if (isClosed) {
            throw new IllegalStateException("the connections to " + configured + " are closed");
        }
        return channels.computeIfAbsent(address, opener::open);
    }

    /** A request is overdue. This probes all connections, because the next request may go to another member. */
    synchronized void doubt() {
        channels.forEach((address, channel) -> probes.computeIfAbsent(
                address, same -> DaemonThreads.start("leasehold-raft-probe", () -> probe(address, channel))));
    }

    private void probe(String address, ManagedChannel old) {
        Future<?> ofOld = askStatus(old);
        try {
            TimeUnit.NANOSECONDS.sleep(HEAD_START.toNanos());
            if (!ofOld.isDone()) {
                ManagedChannel loser = opener.open(address);
                try {
                    if (isAnswered(askStatus(loser), LONGEST_PROBE) && !isAnswered(ofOld, HEAD_START)) {
                        synchronized (this) {
                            loser = channels.replace(address, old, loser) ? old : loser;
                        }
                    }
                } finally {
                    loser.shutdownNow();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            ofOld.cancel(true);
            synchronized (this) {
                probes.remove(address);
            }
        }
    }

    private static Future<?> askStatus(ManagedChannel channel) {
        return ClientCalls.futureUnaryCall(
                channel.newCall(MemberGrpc.getStatusMethod(), CallOptions.DEFAULT), StatusRequest.getDefaultInstance());
    }

    /** A refusal is an answer too. */
    private static boolean isAnswered(Future<?> answer, Duration within) throws InterruptedException {
        try {
            answer.get(within.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException e) {
            return Status.fromThrowable(e).getCode() != Status.Code.UNAVAILABLE;
        } catch (TimeoutException e) {
            return false;
        }
    }

    /** Ends the connections to former members, after their requests. */
    void retain(List<String> members) {
        List<ManagedChannel> gone = new ArrayList<>();
        synchronized (this) {
            channels.entrySet().removeIf(entry -> !members.contains(entry.getKey()) && gone.add(entry.getValue()));
        }
        gone.forEach(ManagedChannel::shutdown);
    }

    @Override
    public void close() {
        List<ManagedChannel> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(channels.values());
            channels.clear();
            probes.values().forEach(Thread::interrupt);
        }
        all.forEach(ManagedChannel::shutdownNow);
    }
}
