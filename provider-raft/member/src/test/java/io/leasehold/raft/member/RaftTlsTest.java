package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.raft.RaftMember;
import io.leasehold.tck.Certificates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members and clients authenticate each other; whoever has no certificate of the group's authority is refused. */
class RaftTlsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private static Path keys;

    private static Map<String, String> trusted;
    private static Map<String, String> strange;

    @TempDir
    private Path directory;

    private final List<RaftLeaseNode> nodes = new ArrayList<>();
    private final List<RaftMember> members = Ports.members(3);

    @BeforeAll
    static void sign() {
        trusted = settings(Certificates.in(keys.resolve("own")));
        strange = settings(Certificates.in(keys.resolve("other")));
    }

    private static Map<String, String> settings(Certificates certificates) {
        String own = certificates.issue("member").toString();
        return Map.of("tls", "on", "tls-ca", certificates.authority().toString(), "tls-cert", own, "tls-key", own);
    }

    /** A group forms only with all its members, and one that has missed the first election needs both others to enlist. */
    @BeforeEach
    void keepTwoOfThree() throws Exception {
        start(0, trusted);
        start(1, trusted);
        try (RaftLeaseNode third = start(2, trusted)) {
            for (RaftLeaseNode node : nodes) {
                node.awaitReady(PATIENCE);
            }
            nodes.remove(third);
        }
        nodes.get(0).awaitReady(PATIENCE);
        nodes.get(1).awaitReady(PATIENCE);
    }

    @AfterEach
    void close() {
        nodes.forEach(RaftLeaseNode::close);
    }

    private RaftLeaseNode start(int which, Map<String, String> tls) throws Exception {
        Map<String, String> values = new HashMap<>(tls);
        values.put("id", members.get(which).id());
        values.put("peers", members.stream().map(RaftMember::toString).collect(Collectors.joining(",")));
        values.put("directory", directory.resolve(members.get(which).id()).toString());
        RaftLeaseNode node = RaftLeaseNode.start(RaftNodeConfig.of(values));
        nodes.add(node);
        return node;
    }

    private String uri(Map<String, String> tls) {
        return "raft://"
                + members.stream().limit(2).map(RaftMember::address).collect(Collectors.joining(","))
                + "?member-timeout=1s"
                + tls.entrySet().stream()
                        .map(entry -> "&" + entry.getKey() + "=" + entry.getValue())
                        .collect(Collectors.joining());
    }

    @Test
    void whoeverHasACertificateIsServedByLeaderAndFollower() throws Exception {
        try (LeaseClient client = LeaseClient.open(uri(trusted));
                Lease lease = client.acquire("secured", PATIENCE)) {
            assertThat(lease.isHeld()).isTrue();
        }
        for (RaftLeaseNode node : nodes) {
            try (LeaseClient client =
                            LeaseClient.builder().provider(node.client()).open();
                    Lease lease = client.acquire("secured", PATIENCE)) {
                assertThat(lease.isHeld()).isTrue();
            }
        }
    }

    @Test
    void clientsWithoutACertificateOrWithAStrangersAreRefused() {
        for (Map<String, String> tls : List.of(Map.<String, String>of(), strange)) {
            assertThatThrownBy(() -> LeaseClient.open(uri(tls) + "&connect-timeout=2s"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("opening the group got no answer within 2 s");
        }
    }

    /** Neither the members' connections nor the clients' let it in: it never learns who leads. */
    @Test
    @Tag("slow")
    void aMemberWithAStrangersCertificateIsNotLetIn() throws Exception {
        RaftLeaseNode stranger = start(2, strange);
        assertThatThrownBy(() -> stranger.awaitReady(Duration.ofSeconds(5))).isInstanceOf(RaftNotReadyException.class);
        assertThat(stranger.leader()).isEmpty();
        stranger.close();
        nodes.remove(stranger);
        RaftLeaseNode member = start(2, trusted);
        member.awaitReady(PATIENCE);
        await().atMost(PATIENCE).until(() -> member.leader().isPresent());
    }

    @Test
    @Tag("slow")
    void aMemberWithoutTlsIsNotLetIn() throws Exception {
        RaftLeaseNode plain = start(2, Map.of());
        assertThatThrownBy(() -> plain.awaitReady(Duration.ofSeconds(5))).isInstanceOf(RaftNotReadyException.class);
        assertThat(plain.leader()).isEmpty();
    }
}
