package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user who has the rights of the README on one znode, and none above it. */
class ZooKeeperRightsTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final TestServer SERVER = Opened.sharedServer();
    private static final Map<String, Integer> PERMISSIONS = Map.of(
            "CREATE",
            Perms.CREATE,
            "READ",
            Perms.READ,
            "WRITE",
            Perms.WRITE,
            "DELETE",
            Perms.DELETE,
            "ADMIN",
            Perms.ADMIN);

    private final String path = "/" + Opened.namespace() + "/team";
    private ZooKeeper operator;

    @BeforeEach
    void closeTheParent() throws Exception {
        operator = Opened.admin(SERVER);
        operator.addAuthInfo("digest", "operator:secret".getBytes(StandardCharsets.UTF_8));
        operator.create(path.replace("/team", ""), new byte[0], Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
    }

    @AfterEach
    void close() throws InterruptedException {
        operator.close();
    }

    private void grant(String znode, int rights, String... users) throws Exception {
        List<ACL> acl = new ArrayList<>();
        for (String user : users) {
            acl.add(new ACL(rights, new Id("digest", DigestAuthenticationProvider.generateDigest(user + ":secret"))));
        }
        operator.create(znode, new byte[0], acl, CreateMode.PERSISTENT);
    }

    private LeaseClient open(String user, String settings) {
        return LeaseClient.builder()
                .uri("zookeeper://" + user + ":secret@127.0.0.1:" + SERVER.port() + path + settings)
                .shareHeartbeatsFrom(1)
                .open();
    }

    /** The first sentence of the section lists them. */
    private static int rightsOfTheReadme() throws IOException {
        String sentence =
                Files.readString(Path.of("README.md")).replaceAll("(?s).*\\n## Permissions\\n([^.]*).*", "$1");
        return PERMISSIONS.entrySet().stream()
                .filter(right -> sentence.contains("`" + right.getKey() + "`"))
                .mapToInt(Map.Entry::getValue)
                .sum();
    }

    /** Every znode gets these rights and no more. */
    @Test
    @Tag("slow")
    void theRightsOfTheReadmeServeEveryFeature() throws Exception {
        int rights = rightsOfTheReadme();
        grant(path, rights, "app");
        List<ACL> acl = List.of(new ACL(rights, Ids.AUTH_IDS));
        try (ZooKeeper one = Opened.admin(SERVER);
                ZooKeeper two = Opened.admin(SERVER);
                ZooKeeper three = Opened.admin(SERVER);
                LeaseClient leases = over(one, acl);
                LeaseClient other = over(two, acl);
                LeaseClient third = over(three, acl)) {
            useEveryFeature(leases, other, third);
            assertThat(leases.traits().withdrawn()).containsOnlyKeys(Capability.SURVIVES_FAILOVER);
        }
    }

    private LeaseClient over(ZooKeeper zk, List<ACL> acl) {
        zk.addAuthInfo("digest", "app:secret".getBytes(StandardCharsets.UTF_8));
        return LeaseClient.builder()
                .provider(ZooKeeperLeases.using(zk)
                        .namespace(path.substring(1) + "/leases")
                        .acl(acl))
                .shareHeartbeatsFrom(1)
                .open();
    }

    private static void useEveryFeature(LeaseClient leases, LeaseClient other, LeaseClient third) throws Exception {
        LeaseSpec job = LeaseSpec.of("job").ttl(LONG);
        Lease first = leases.acquire(job, LONG);
        assertThat(other.tryAcquire(job)).isEmpty();
        List<CompletableFuture<Lease>> waiters = new ArrayList<>();
        for (LeaseClient waiting : List.of(other, third)) {
            waiters.add(waiting.acquireAsync(job, LONG));
            await().atMost(LONG)
                    .until(() -> leases.inspect("job").orElseThrow().queue().size() == waiters.size());
        }
        first.release();
        for (CompletableFuture<Lease> waiter : waiters) {
            try (Lease next = waiter.get()) {
                assertThat(next.token()).isGreaterThan(first.token());
            }
        }

        Lease shared = leases.acquire(LeaseSpec.of("shared").ttl(Duration.ofSeconds(5)), LONG);
        await().atMost(LONG)
                .until(() -> !other.inspect("shared").orElseThrow().session().isEmpty());
        RevokeOrder order = new RevokeOrder("operator", "a test", Urgency.NOW);
        assertThat(other.admin().revoke("shared", order, LONG)).isPresent();
        await().atMost(LONG).until(() -> !shared.isHeld());

        List<LeaseRecord> exported = other.admin().list("", LONG);
        assertThat(exported).extracting(LeaseRecord::key).contains("job", "shared");
        for (String key : List.of("shared", "imported")) { // an import raises the term of each key
            assertThat(other.admin().publishTerm(key, 2, LONG).term()).isEqualTo(2);
        }
        leases.acquire(LeaseSpec.of("once").ttl(Duration.ofMillis(500)), LONG).release();
        await().atMost(LONG)
                .until(() -> other.admin().forget("once", Duration.ZERO, LONG).keys() == 1);
    }

    @Test
    void r14_2_aUserWhoMayNotDeleteKeepsLeasesAndForgetsNothing() throws Exception {
        int rights = rightsOfTheReadme() & ~Perms.DELETE;
        grant(path, rights, "app");
        try (ZooKeeper zk = Opened.admin(SERVER);
                LeaseClient leases = over(zk, List.of(new ACL(rights, Ids.AUTH_IDS)))) {
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS))
                    .contains("deleting a znode", "a permission is missing");
            leases.tryAcquire("job").orElseThrow().release();
        }
    }

    @Test
    void r14_2_aUserWhoMayNotWriteTheRootKeepsLeasesAndForgetsNothing() throws Exception {
        Layout layout = namespaceWithAJob("?forget-keys=off");
        restrict(List.of(layout.root()), Perms.ALL & ~Perms.WRITE);
        try (LeaseClient leases = open("app", "")) {
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS)).contains(layout.root(), "WRITE");
            leases.tryAcquire(LeaseSpec.of("new").shortLived()).orElseThrow().release();
        }
        assertThat(operator.getData(layout.root(), false, null)).isEqualTo(Layout.MARKER);
        assertThat(operator.getChildren(layout.pathOf("new"), false)).isEmpty();
    }

    @Test
    void aMarkedRootNeedsNoRightToWrite() throws Exception {
        restrict(List.of(namespaceWithAJob("").root()), Perms.ALL & ~Perms.WRITE);
        try (LeaseClient leases = open("app", "")) {
            assertThat(leases.traits().capabilities()).contains(Capability.FORGETS_KEYS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "?forget-keys=off"})
    void aUserWhoMayOnlyReadListsAndInspects(String settingsOfTheApplication) throws Exception {
        Layout layout = namespaceWithAJob(settingsOfTheApplication);
        restrict(ZKUtil.listSubTreeBFS(operator, layout.root()), Perms.READ);
        try (LeaseClient leases = open("app", "")) {
            assertThat(leases.admin().list("", LONG))
                    .extracting(LeaseRecord::key)
                    .containsExactly("job");
            assertThat(leases.inspect("job")).isPresent();
            assertThat(leases.traits().withdrawn()).containsKey(Capability.FORGETS_KEYS);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {Perms.CREATE, Perms.DELETE})
    void r14_2_aUserWithoutARightThatDeletionsNeedLocksAKeyOfOthers(int missing) throws Exception {
        Layout layout = namespaceWithAJob("");
        restrict(ZKUtil.listSubTreeBFS(operator, layout.root()), Perms.ALL & ~missing);
        try (LeaseClient leases = open("app", "")) {
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS)).contains("a permission is missing");
            long ofOthers = leases.inspect("job").orElseThrow().generation();
            assertThat(leases.tryAcquire("job").orElseThrow().token().generation())
                    .isEqualTo(ofOthers + 1);
        }
    }

    /** The operator makes the namespace, and uses one key in it. */
    private Layout namespaceWithAJob(String settings) throws Exception {
        grant(path, Perms.ALL, "operator");
        grant(path + "/leasehold", Perms.ALL, "operator", "app");
        try (LeaseClient leases = open("operator", settings)) {
            leases.tryAcquire("job").orElseThrow().release();
        }
        return new Layout(path + "/leasehold");
    }

    /** Leaves the user {@code app} only these rights. */
    private void restrict(List<String> znodes, int rights) throws Exception {
        List<ACL> acl = new ArrayList<>(Ids.CREATOR_ALL_ACL);
        acl.add(new ACL(rights, new Id("digest", DigestAuthenticationProvider.generateDigest("app:secret"))));
        for (String znode : znodes) {
            operator.setACL(znode, acl, -1);
        }
    }

    @Test
    void aUserCreatesTheNamespaceBelowItsZnode() throws Exception {
        grant(path, rightsOfTheReadme(), "app");
        try (LeaseClient leases = open("app", "/more/levels")) {
            assertThat(leases.tryAcquire("job")).isPresent();
        }
    }

    /** The server hides the hash of the password from this user. */
    @Test
    void aUserWhoMayNotAdministerAdoptsItsNamespace() throws Exception {
        grant(path, Perms.ALL, "operator");
        grant(path + "/leasehold", rightsOfTheReadme(), "app");
        try (LeaseClient leases = open("app", "")) {
            leases.tryAcquire("job").orElseThrow().release();
            assertThat(leases.tryAcquire("job")).isPresent();
        }
    }

    @Test
    void usersThatTheNamespaceNamesShareTheirKeys() throws Exception {
        grant(path, Perms.ALL, "operator");
        grant(path + "/leasehold", Perms.ALL, "one", "two");
        List<Long> generations = new ArrayList<>();
        for (String user : List.of("one", "two", "one")) {
            try (LeaseClient leases = open(user, "")) {
                generations.add(leases.tryAcquire("job").orElseThrow().token().generation());
            }
        }
        long first = generations.get(0);
        assertThat(generations).containsExactly(first, first + 1, first + 2);
    }

    @Test
    void aPassedClientKeepsTheProtectionOfItsNamespace() throws Exception {
        grant(path, Perms.ALL, "operator", "app");
        try (ZooKeeper zk = Opened.admin(SERVER)) {
            zk.addAuthInfo("digest", "app:secret".getBytes(StandardCharsets.UTF_8));
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(ZooKeeperLeases.using(zk).namespace(path.substring(1)))
                    .open()) {
                assertThat(leases.tryAcquire("job")).isPresent();
            }
        }
        assertThat(operator.getACL(new Layout(path).pathOf("job"), null)).isEqualTo(operator.getACL(path, null));
    }

    @Test
    void aMissingRightIsNamedWithItsZnode() throws Exception {
        grant(path, Perms.READ, "app");
        assertThatThrownBy(() -> open("app", ""))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContainingAll("NoAuth for " + path + "/leasehold", "a permission is missing");
    }
}
