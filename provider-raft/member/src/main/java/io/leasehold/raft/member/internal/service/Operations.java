package io.leasehold.raft.member.internal.service;

import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.consensus.Consensus;
import io.leasehold.raft.member.internal.consensus.NotProposedException;
import io.leasehold.raft.member.internal.consensus.Peers;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.protocol.Operation;
import io.leasehold.recordstore.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Carries out what operators ask of the leader, and refuses what would stop the group. */
public record Operations(Consensus consensus, RecordTable table, Peers peers) {

    /** The leader takes no command while it hands over. */
    private static final Duration MAX_TRANSFER_TIME = Duration.ofSeconds(10);

    /** After an election, the followers are ready a heartbeat later than the leader. */
    private static final int MAX_POLLS = 4;

    private static final long POLL_MILLIS = 500;

    /** Blocks while it asks the other members how they are. */
    CompletableFuture<String> operate(Operation operation) {
        if (!consensus.isReady()) {
            throw new NotProposedException("this member does not lead");
        }
        List<RaftMember> voters = consensus.voters();
        return switch (operation.getKindCase()) {
            case TRANSFER -> transfer(operation.getTransfer(), voters);
            case ADD -> add(RaftMember.parse(operation.getAdd()), voters);
            case REMOVE -> remove(operation.getRemove(), voters);
            case SNAPSHOT -> consensus.snapshot().thenApply(index -> "snapshot at log index " + index);
            case KIND_NOT_SET ->
                throw new IllegalArgumentException("this member does not know the operation; the caller may be newer");
        };
    }

    private CompletableFuture<String> transfer(String id, List<RaftMember> voters) {
        RaftMember next = find(id, voters).orElseThrow(() -> unknown(id, voters));
        if (ready(List.of(next)).isEmpty()) {
            throw new NotProposedException("'" + id + "' does not answer or is not ready, so it cannot lead");
        }
        return consensus.transfer(id, MAX_TRANSFER_TIME).thenApply(done -> "the leader is " + id);
    }

    private CompletableFuture<String> add(RaftMember member, List<RaftMember> voters) {
        if (voters.contains(member)) {
            return CompletableFuture.completedFuture(member + " votes");
        }
        for (RaftMember voter : voters) {
            if (voter.id().equals(member.id()) || voter.address().equals(member.address())) {
                throw new IllegalArgumentException(member + " cannot be added: " + voter + " is a member");
            }
        }
        Json status = peers.status(List.of(member)).get(member);
        if (status == null) {
            throw new NotProposedException(member + " does not answer; start it with --join first");
        }
        String id = status.path("member").asText();
        if (!id.equals(member.id()) || Peers.leads(status)) {
            throw new IllegalArgumentException(member + " cannot be added: at that address runs member '" + id + "'"
                    + (Peers.leads(status) ? ", which leads a group of its own" : ""));
        }
        List<RaftMember> next = new ArrayList<>(voters);
        next.add(member);
        return consensus.configure(voters, next).thenApply(done -> member + " votes");
    }

    /** A leader first makes another member the leader, which then removes it. */
    private CompletableFuture<String> remove(String id, List<RaftMember> voters) {
        if (find(id, voters).isEmpty()) {
            if (table.disk(id).isEmpty() && !consensus.hasVoted(id)) {
                throw unknown(id, voters);
            }
            return CompletableFuture.completedFuture("'" + id + "' is removed"); // the request is repeated
        }
        List<RaftMember> rest =
                voters.stream().filter(member -> !member.id().equals(id)).toList();
        if (rest.isEmpty()) {
            throw new IllegalArgumentException("'" + id + "' is the last member");
        }
        Predicate<List<RaftMember>> isMajority = some -> some.size() > rest.size() / 2;
        List<RaftMember> ready = awaitReady(rest, isMajority);
        if (!isMajority.test(ready)) {
            List<RaftMember> away = new ArrayList<>(rest);
            away.removeAll(ready);
            throw new IllegalArgumentException("'" + id + "' cannot be removed: the other members would have no"
                    + " majority, because " + ids(away) + " are down or not ready. Start or remove those first");
        }
        if (id.equals(peers.self())) {
            String next = ready.get(0).id();
            return consensus.transfer(next, MAX_TRANSFER_TIME).thenApply(done -> {
                throw new NotProposedException("'" + id + "' led, and '" + next + "' leads now and can remove it");
            });
        }
        return consensus.configure(voters, rest).thenApply(done -> "'" + id + "' is removed");
    }

    private List<RaftMember> awaitReady(List<RaftMember> members, Predicate<List<RaftMember>> isEnough) {
        List<RaftMember> ready = ready(members);
        for (int poll = 1; poll < MAX_POLLS && !isEnough.test(ready); poll++) {
            try {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new NotProposedException("this member closes", e);
            }
            ready = ready(members);
        }
        return ready;
    }

    /** Each member is asked now: Ratis's last contact with one may be from just before its crash. */
    private List<RaftMember> ready(List<RaftMember> members) {
        Map<RaftMember, Json> answers = peers.status(members);
        return members.stream()
                .filter(member ->
                        member.id().equals(peers.self()) || isReady(member, answers.getOrDefault(member, Json.MISSING)))
                .toList();
    }

    private static boolean isReady(RaftMember member, Json status) {
        return status.path("ready").asBoolean()
                && status.path("member").asText().equals(member.id());
    }

    private static Optional<RaftMember> find(String id, List<RaftMember> voters) {
        return voters.stream().filter(member -> member.id().equals(id)).findFirst();
    }

    private static IllegalArgumentException unknown(String id, List<RaftMember> voters) {
        return new IllegalArgumentException("'" + id + "' does not vote; the members are " + ids(voters));
    }

    private static List<String> ids(List<RaftMember> members) {
        return members.stream().map(RaftMember::id).sorted().toList();
    }
}
