package io.leasehold.raft.member;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import java.time.Duration;

/** Asks one member how it is. */
final class Probe {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final JsonMapper JSON = new JsonMapper();

    private Probe() {}

    /** The text of that name in the status of a member; empty if the member does not answer. */
    static String text(RaftMember member, String name) {
        try {
            return status(member).path(name).asText();
        } catch (Exception e) {
            return "";
        }
    }

    /** The number of that name in the status of a member. */
    static long number(RaftMember member, String name) throws Exception {
        return status(member).required(name).asLong();
    }

    static JsonNode status(RaftMember member) throws Exception {
        try (RaftGroup group = RaftGroup.open("raft://" + member.address())) {
            return JSON.readTree(group.status(TIMEOUT).get(member.address()));
        }
    }
}
