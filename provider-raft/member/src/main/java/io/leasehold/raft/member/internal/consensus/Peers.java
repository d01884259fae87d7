package io.leasehold.raft.member.internal.consensus;

import io.leasehold.raft.RaftMember;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.MemberGrpc.MemberFutureStub;
import io.leasehold.raft.protocol.StatusAnswer;
import io.leasehold.raft.protocol.StatusRequest;
import io.leasehold.raft.protocol.VouchAnswer;
import io.leasehold.raft.protocol.VouchRequest;
import io.leasehold.recordstore.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other members in parallel for their status, or for what they know of this member's disk. Each method blocks, and leaves out the
 * members that do not answer.
 */
public record Peers(String self, Connections connections) {

    private static final Logger LOG = LoggerFactory.getLogger(Peers.class);

    /** Nobody is waited for who refuses the connection. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** What they know of this member's disk. */
    Map<RaftMember, VouchAnswer> vouch(Collection<RaftMember> members) {
        return ask(members, this::vouchFor, LOG::info);
    }

    /** As {@link #vouch}, for a caller that asks again and again, and names the silent members itself. */
    Map<RaftMember, VouchAnswer> vouchQuietly(Collection<RaftMember> members) {
        return ask(members, this::vouchFor, LOG::debug);
    }

    private Future<VouchAnswer> vouchFor(MemberFutureStub peer) {
        return peer.vouch(VouchRequest.newBuilder().setMember(self).build());
    }

    /** What {@code RaftLeaseNode.status()} returns there. */
    public Map<RaftMember, Json> status(Collection<RaftMember> members) {
        Map<RaftMember, StatusAnswer> answers =
                ask(members, peer -> peer.status(StatusRequest.getDefaultInstance()), LOG::info);
        Map<RaftMember, Json> all = new LinkedHashMap<>();
        answers.forEach((member, answer) -> {
            try {
                all.put(member, Json.parse(answer.getJson()));
            } catch (IOException e) {
                LOG.warn("the status of {} cannot be read: {}", member, e.getMessage());
            }
        });
        return all;
    }

    public static boolean leads(Json status) {
        return status.path("state").asText().equals("leading");
    }

    private <A> Map<RaftMember, A> ask(
            Collection<RaftMember> members, Function<MemberFutureStub, Future<A>> question, Consumer<String> log) {
        Map<RaftMember, Future<A>> asked = new LinkedHashMap<>();
        for (RaftMember member : members) {
            if (!member.id().equals(self)) {
                asked.put(
                        member,
                        question.apply(MemberGrpc.newFutureStub(connections.to(member.address()))
                                .withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)));
            }
        }
        Map<RaftMember, A> answers = new LinkedHashMap<>();
        asked.forEach((member, answer) -> {
            try {
                answers.put(member, answer.get());
            } catch (ExecutionException e) {
                connections.failed(member.address());
                log.accept(member + " does not answer: " + e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while the other members were asked", e);
            }
        });
        return answers;
    }
}
