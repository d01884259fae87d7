package io.leasehold.cli.raft;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.leasehold.cli.base.Console;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Collects and shows the state of a group for {@code raft status}.
 *
 * @param serves whether a majority has confirmed a read
 * @param members what each said after that, with its address
 */
record GroupStatus(boolean serves, List<ObjectNode> members) {

    /** Under load, no member has applied every entry. */
    private static final long MAX_BEHIND = 1_000;

    private static final int MAX_ROUNDS = 3;

    /** Gives the answer of each member by its address. */
    interface Members {
        Map<String, String> answers() throws InterruptedException;
    }

    /** A leader can come or go between the read and the members' answers. So this asks again while the two disagree. */
    static GroupStatus ask(BooleanSupplier serves, Members members) throws InterruptedException {
        for (int round = 1; ; round++) {
            GroupStatus status = of(serves.getAsBoolean(), members.answers());
            if (status.serves() == status.showsLeaderWithMajority() || round == MAX_ROUNDS) {
                return status;
            }
        }
    }

    private static GroupStatus of(boolean serves, Map<String, String> answers) {
        List<ObjectNode> members = answers.entrySet().stream()
                .map(answer -> read(answer.getValue()).put("address", answer.getKey()))
                .toList();
        GroupStatus status = new GroupStatus(serves, members);
        // a field of its own, because scripts can tell by "member" who has answered
        members.forEach(member -> status.idOf(member).ifPresent(id -> member.put("id", id)));
        return status;
    }

    /** Takes the id of a silent member from the leader's list, or without a leader from that of any member. */
    private Optional<String> idOf(JsonNode member) {
        if (member.has("member")) {
            return Optional.of(text(member, "member"));
        }
        Stream<String> known = voters().isEmpty()
                ? members.stream()
                        .flatMap(other -> other.path("voters").valueStream())
                        .map(JsonNode::asText)
                : voters().stream();
        return known.filter(voter -> voter.endsWith("=" + text(member, "address")))
                .map(voter -> voter.replaceFirst("=.*", ""))
                .findFirst();
    }

    private static ObjectNode read(String answer) {
        return answer.startsWith("{")
                ? (ObjectNode) Console.parseJson(answer)
                : JsonNodeFactory.instance.objectNode().put("state", "away").put("reason", answer);
    }

    /** Why the group does not serve, in words that agree with the table. */
    String obstacle() {
        if (voters().isEmpty()) {
            return "no leader with a majority answers";
        }
        return showsLeaderWithMajority()
                ? "a member says that it leads, but no majority confirms a read; check the network between the members, and their disks"
                : "a member says that it leads, but most of the members that vote do not answer";
    }

    private boolean showsLeaderWithMajority() {
        List<String> voters = voters().stream().distinct().toList();
        List<String> alive = members.stream()
                .filter(member -> List.of("leading", "following")
                        .contains(member.path("state").asText()))
                .map(member -> member.path("member").asText())
                .toList();
        return 2
                        * voters.stream()
                                .filter(voter -> alive.contains(voter.replaceFirst("=.*", "")))
                                .count()
                > voters.size();
    }

    /** Whether there is a leader, and all members that vote are ready. */
    boolean isWhole() {
        List<String> ready = members.stream()
                .filter(member -> member.path("ready").asBoolean(member.has("member"))) // 0.1.0 began to tell it
                .filter(member -> behind(member) <= MAX_BEHIND)
                .map(GroupStatus::voter)
                .toList();
        return !voters().isEmpty() && ready.containsAll(voters());
    }

    private static String voter(JsonNode member) {
        return member.path("member").asText() + "=" + member.path("address").asText();
    }

    /** As the leader says; empty if there is none. */
    private List<String> voters() {
        return members.stream()
                .filter(member -> member.path("state").asText().equals("leading"))
                .flatMap(leader -> StreamSupport.stream(leader.path("voters").spliterator(), false))
                .map(JsonNode::asText)
                .toList();
    }

    private long behind(JsonNode member) {
        long newest = members.stream()
                .mapToLong(other -> other.path("appliedIndex").asLong())
                .max()
                .orElse(0);
        return newest - member.path("appliedIndex").asLong();
    }

    List<List<String>> table() {
        List<List<String>> table = new ArrayList<>();
        table.add(List.of("MEMBER", "ADDRESS", "STATE", "BEHIND", "KEYS", "CERTIFICATE", "VERSION", ""));
        List<String> voters = voters();
        for (ObjectNode member : members) {
            boolean answers = member.has("member");
            boolean votes = voters.isEmpty()
                    || voters.stream()
                            .anyMatch(voter ->
                                    voter.endsWith("=" + member.path("address").asText()));
            table.add(List.of(
                    text(member, "id"),
                    text(member, "address"),
                    votes ? text(member, "state") : "no member",
                    answers ? Long.toString(behind(member)) : "-",
                    text(member, "keys"),
                    text(member, "certificateExpires").replaceFirst("T.*", ""),
                    text(member, "version"),
                    member.path("reason").asText()));
        }
        return table;
    }

    private static String text(JsonNode member, String field) {
        return member.path(field).asText("-");
    }
}
