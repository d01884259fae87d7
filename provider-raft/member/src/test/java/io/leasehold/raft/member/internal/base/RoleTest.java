package io.leasehold.raft.member.internal.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.Ports;
import io.leasehold.raft.member.RaftLeaseNode;
import io.leasehold.raft.member.RaftNodeConfig;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.EveryFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who may do what. */
class RoleTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final List<RaftMember> members = Ports.members(1);

    private RaftLeaseNode start(Map<String, String> more) throws Exception {
        Map<String, String> values = new HashMap<>(more);
        values.put("id", "n1");
        values.put("peers", members.get(0).toString());
        values.put("directory", directory.resolve("n1").toString());
        RaftLeaseNode node = RaftLeaseNode.start(RaftNodeConfig.of(values));
        node.awaitReady(TIMEOUT);
        return node;
    }

    private Path write(String name, String content) throws IOException {
        return Files.writeString(directory.resolve(name), content);
    }

    @Test
    void theSecretSaysWhatAClientMayDo() throws Exception {
        Path secrets = write("secrets", "reader=r\nclient=c\noperator=o\nmember=m\n");
        try (RaftLeaseNode node = start(Map.of("secrets-file", secrets.toString()))) {
            for (String secret : List.of("r", "c", "o", "m", "x")) {
                Path unused = write(secret, secret + "\n");
            }
            requireRoles(
                    secret -> "?secret-file=" + directory.resolve(secret),
                    Map.of("reader", "r", "client", "c", "operator", "o"));
            refused("?secret-file=" + directory.resolve("x"), "shows no secret that this member knows");
            refused("", "shows no secret that this member knows");
            write("secrets", "client=x\nmember=m\n");
            acquire("?secret-file=" + directory.resolve("x"));
            refused("?secret-file=" + directory.resolve("c"), "shows no secret that this member knows");
            assertThat(node.isLeader()).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void theRoleOfTheReadmeServesEveryFeature() throws Exception {
        Path secrets = write("secrets", "client=c\nmember=m\n");
        try (RaftLeaseNode node = start(Map.of("secrets-file", secrets.toString()))) {
            EveryFeature.use(uri("?secret-file=" + write("c", "c\n")));
            assertThat(node.isLeader()).isTrue();
        }
    }

    @Test
    void theCertificateSaysWhatAClientMayDo() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("keys"));
        Function<String, String> tls = name -> {
            String file = certificates.issue(name).toString();
            return "?tls=on&tls-ca=" + certificates.authority() + "&tls-cert=" + file + "&tls-key=" + file;
        };
        String own = certificates.issue("member.n1").toString();
        try (RaftLeaseNode node = start(
                Map.of("tls", "on", "tls-ca", certificates.authority().toString(), "tls-cert", own, "tls-key", own))) {
            requireRoles(tls, Map.of("reader", "reader", "client", "client.billing", "operator", "operator.ann"));
            refused(tls.apply("billing"), "the common name of the certificate is 'billing'");
            assertThat(node.isLeader()).isTrue();
        }
    }

    private void requireRoles(Function<String, String> settings, Map<String, String> names) throws Exception {
        String reader = settings.apply(names.get("reader"));
        String client = settings.apply(names.get("client"));
        String operator = settings.apply(names.get("operator"));
        acquire(client);
        acquire(operator);
        refused(reader, "this needs the role client; the caller has the role reader");
        try (LeaseClient reading = LeaseClient.open(uri(reader))) {
            assertThat(reading.inspect("k")).isPresent();
        }
        try (RaftGroup group = RaftGroup.open(uri(client))) {
            assertThatThrownBy(() -> group.snapshot(TIMEOUT))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("this needs the role operator; the caller has the role client");
        }
        try (RaftGroup group = RaftGroup.open(uri(operator))) {
            assertThat(group.snapshot(TIMEOUT)).startsWith("snapshot at log index");
        }
    }

    private String uri(String settings) {
        return "raft://" + members.get(0).address() + settings;
    }

    private void acquire(String settings) throws InterruptedException {
        try (LeaseClient client = LeaseClient.open(uri(settings));
                Lease lease = client.acquire("k", TIMEOUT)) {
            assertThat(lease.isHeld()).isTrue();
        }
    }

    private void refused(String settings, String why) {
        assertThatThrownBy(() -> {
                    try (LeaseClient client = LeaseClient.open(uri(settings))) {
                        client.tryAcquire("k");
                    }
                })
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining(why);
    }

    @Test
    void aMemberThatAnybodyCouldUseDoesNotStartBeyondThisMachine() throws Exception {
        Map<String, String> open = Map.of(
                "id",
                "n1",
                "peers",
                members.get(0).toString(),
                "directory",
                "data",
                "listen",
                "0.0.0.0:" + members.get(0).port());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RaftNodeConfig.of(open))
                .withMessageContaining("needed: 'tls', 'secrets-file', or 'unprotected=allowed'");
        Map<String, String> allowed = new HashMap<>(open);
        allowed.put("unprotected", "allowed");
        assertThat(RaftNodeConfig.of(allowed).self()).isEqualTo(members.get(0));
        Path wrong = write("wrong", "admin=x\n");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(Map.of("secrets-file", wrong.toString())))
                .withMessageContaining("has a line 'admin'");
    }

    @Test
    void secretsAreReadAsEditorsSaveThem() throws Exception {
        Path secrets = write("secrets", "\uFEFFclient=\"c\"\r\n\r\noperator=o # Ann\r\nmember=m\r\n");
        try (RaftLeaseNode node = start(Map.of("secrets-file", secrets.toString()))) {
            acquire("?secret-file=" + write("bare", "\uFEFFc\r\n\r\n"));
            acquire("?secret-file=" + write("quoted", "\"c\""));
            refused("?secret-file=" + write("o", "o"), "a comment behind a secret is part of the secret");
            assertThat(node.isLeader()).isTrue();
        }
    }

    @Test
    void aClientsSecretInPlaceOfAnotherFileIsNotShown() throws Exception {
        for (String secret : List.of("hunter2", "hunter==", "hunter horse staple", "hunter:2")) {
            Path file = write("secret", secret + "\n");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Role.read(file))
                    .withMessageContaining("has a line without a role")
                    .withMessageNotContaining("hunter");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> RaftNodeConfig.fromFile(file))
                    .withMessageContaining("has a line that is no setting")
                    .withMessageNotContaining("hunter");
        }
    }
}
