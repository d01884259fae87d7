package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.options.OptionsUtil;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.ProviderSettings;
import io.leasehold.Tls;
import io.leasehold.Watch;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.KitTime;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, passwords and certificates. */
@Tag("servers")
class EtcdSecurityTest {

    private static final Duration SOON = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    @Test
    void aUserNeedsNoMoreThanItsNamespaceAndGoesOnAfterARestart() throws Exception {
        try (EtcdNode node = EtcdNode.alone(directory)) {
            allowOnly(node, "app", "s@cret", Permission.Type.READWRITE);
            String host = "127.0.0.1:" + node.address().getPort() + "?namespace=team";
            try (LeaseClient client = LeaseClient.open("etcd://app:s%40cret@" + host);
                    Lease lease = client.tryAcquire("k").orElseThrow()) {
                node.process().restart();
                lease.release();
                assertThat(client.tryAcquire("k")).isPresent();
            }
            assertThatThrownBy(() -> LeaseClient.open("etcd://app:wrong@" + host))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("invalid user ID or password")
                    .hasMessageNotContaining("wrong");
            assertThatThrownBy(() -> LeaseClient.open("etcd://app:s%40cret@" + host + "-b"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("permission denied")
                    .hasMessageNotContaining("cret");
        }
    }

    /** The command's export is a list, and its import raises terms. */
    @Test
    @Tag("slow")
    void theRightsThatTheReadmeListsServeEveryFeature() throws Exception {
        try (EtcdNode node = EtcdNode.alone(directory)) {
            allowOnly(node, "app", "secret", Permission.Type.READWRITE);
            try (LeaseClient holder = LeaseClient.open(uriOfApp(node));
                    LeaseClient waiter = LeaseClient.open(uriOfApp(node))) {
                LeaseAdmin admin = waiter.admin();
                requireHandOver(holder, waiter);

                List<Lease> many = new ArrayList<>();
                for (int i = 0; i < 10; i++) {
                    many.add(holder.tryAcquire(LeaseSpec.of("many/" + i).heartbeatPeriod(Duration.ofMillis(200)))
                            .orElseThrow());
                }
                await().atMost(SOON)
                        .untilAsserted(() -> assertThat(admin.list("many/", SOON))
                                .hasSize(10)
                                .noneMatch(record -> record.session().isEmpty()));
                assertThat(admin.advice(SOON)).singleElement().asString().contains("quota of 2 GB");

                admin.revoke("many/0", new RevokeOrder("operator", "test", Urgency.NOW), SOON);
                assertThat(many.get(0).ended()).succeedsWithin(SOON).isEqualTo(LossReason.REVOKED);
                assertThat(admin.publishTerm("imported", 7, SOON).term()).isEqualTo(7);

                many.forEach(Lease::close);
                await().atMost(SOON)
                        .untilAsserted(
                                () -> { // a record stays until its last heartbeat has run out
                                    admin.forget("", Duration.ZERO, SOON);
                                    assertThat(admin.list("many/", SOON)).isEmpty();
                                });
                assertThat(holder.tryAcquire("many/1").orElseThrow().token())
                        .isGreaterThan(many.get(1).token());
            }
            assertThat(Files.readString(directory.resolve("n1.log"))).doesNotContain("permission denied");
        }
    }

    /** With a ttl of a day, neither the waiter nor anybody else polls in time: only the mailbox can wake it. */
    private static void requireHandOver(LeaseClient holder, LeaseClient waiter) throws Exception {
        LeaseSpec spec = LeaseSpec.of("turn").ttl(Duration.ofDays(1));
        List<LeaseRecord> seen = new CopyOnWriteArrayList<>();
        try (Watch unused = waiter.watch("turn", seen::add)) {
            Lease first = holder.tryAcquire(spec).orElseThrow();
            CompletableFuture<Lease> wait = waiter.acquireAsync(spec, Duration.ofDays(1));
            await().atMost(SOON)
                    .until(() -> seen.stream().anyMatch(record -> record.queue().size() == 1));
            first.release();
            try (Lease second = wait.get(SOON.toSeconds(), TimeUnit.SECONDS)) {
                assertThat(second.token()).isGreaterThan(first.token());
            }
        }
    }

    @Test
    @Tag("slow")
    void aTokenThatHasExpiredIsReplaced() throws Exception {
        try (EtcdNode node = EtcdNode.alone(directory, "--auth-token-ttl=1")) {
            allowOnly(node, "app", "secret", Permission.Type.READWRITE);
            try (LeaseClient holder = LeaseClient.open(uriOfApp(node));
                    LeaseClient waiter = LeaseClient.open(uriOfApp(node))) {
                Lease lease = holder.tryAcquire(LeaseSpec.of("k").ttl(Duration.ofHours(1)))
                        .orElseThrow();
                KitTime.real().pass(Duration.ofSeconds(3));
                lease.release();
                requireHandOver(holder, waiter);
            }
            assertThat(Files.readString(directory.resolve("n1.log"))).contains("invalid auth token");
        }
    }

    @Test
    @Tag("slow")
    void aUserThatMayOnlyReadIsToldSo() throws Exception {
        try (EtcdNode node = EtcdNode.alone(directory)) {
            allowOnly(node, "app", "secret", Permission.Type.READ);
            try (LeaseClient client = LeaseClient.open(uriOfApp(node))) {
                assertThat(client.admin().list("", SOON)).isEmpty();
                assertThatThrownBy(() -> client.tryAcquire("k"))
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasMessageContaining("permission denied");
            }
        }
    }

    @Test
    void authenticationIsTurnedOnUnderABusyClientWithOneLogin() throws Exception {
        try (EtcdNode node = EtcdNode.alone(directory);
                LeaseClient client = LeaseClient.open(uriOfApp(node))) {
            Lease early = client.acquire(LeaseSpec.of("early").ttl(Duration.ofMinutes(5)));
            allowOnly(node, "app", "secret", Permission.Type.READWRITE);

            List<CompletableFuture<Lease>> calls = IntStream.range(0, 30)
                    .mapToObj(i -> client.acquireAsync("order/" + i, Duration.ZERO))
                    .toList();

            assertThat(calls).allMatch(call -> call.join().isHeld());
            early.release();
            try (InputStream page = URI.create(EtcdNode.http(node.address().getPort()) + "/metrics")
                    .toURL()
                    .openStream()) {
                assertThat(new String(page.readAllBytes(), StandardCharsets.UTF_8))
                        .as("logins; a slow one makes the client try a second connection")
                        .containsPattern("handled_total\\{grpc_code=\"OK\",grpc_method=\"Authenticate\".* [123]\\n");
            }
        }
    }

    private static String uriOfApp(EtcdNode node) {
        return "etcd://app:secret@127.0.0.1:" + node.address().getPort() + "?namespace=team";
    }

    /** Gives a right on the two prefixes that the README names, for the namespace {@code team}. */
    private static void allowOnly(EtcdNode node, String name, String password, Permission.Type right) throws Exception {
        try (Client root = EtcdData.client(node.address())) {
            Auth auth = root.getAuthClient();
            auth.userAdd(text("root"), text("root")).get(10, TimeUnit.SECONDS);
            auth.roleAdd(text("root")).get(10, TimeUnit.SECONDS);
            auth.userGrantRole(text("root"), text("root")).get(10, TimeUnit.SECONDS);
            auth.userAdd(text(name), text(password)).get(10, TimeUnit.SECONDS);
            auth.roleAdd(text("leases")).get(10, TimeUnit.SECONDS);
            for (ByteSequence prefix : List.of(text("team/rec/"), text("team/mail/"))) {
                auth.roleGrantPermission(text("leases"), prefix, OptionsUtil.prefixEndOf(prefix), right)
                        .get(10, TimeUnit.SECONDS);
            }
            auth.userGrantRole(text(name), text("leases")).get(10, TimeUnit.SECONDS);
            auth.authEnable().get(10, TimeUnit.SECONDS);
        }
    }

    private static ByteSequence text(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Test
    @Tag("slow")
    void tlsChecksBothSides() {
        Certificates certificates = Certificates.in(directory.resolve("certificates"));
        Path own = certificates.issue("server");
        Path client = certificates.issue("client");
        try (EtcdNode node = EtcdNode.alone(
                directory,
                "--cert-file=" + own,
                "--key-file=" + own,
                "--trusted-ca-file=" + certificates.authority(),
                "--client-cert-auth")) {
            String uri = node.uri() + "?tls=on&connect-timeout=20s";
            String trusting = uri + "&tls-ca=" + certificates.authority();
            String identified = trusting + "&tls-cert=" + client + "&tls-key=" + client;
            requireGrant(LeaseClient.builder().uri(identified));
            requireGrant(LeaseClient.builder()
                    .settings(ProviderSettings.of("etcd")
                            .hosts("127.0.0.1:" + node.address().getPort())
                            .sslContext(Tls.of(ProviderSettings.parse(identified))
                                    .orElseThrow()
                                    .context())
                            .build()));
            assertThatThrownBy(() -> LeaseClient.open(trusting)).isInstanceOf(LeaseUnavailableException.class);
            assertThatThrownBy(() -> LeaseClient.open(uri)).isInstanceOf(LeaseUnavailableException.class);
        }
    }

    private static void requireGrant(LeaseClient.Builder builder) {
        try (LeaseClient client = builder.open()) {
            assertThat(client.tryAcquire("k")).isPresent();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
