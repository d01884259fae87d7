package io.leasehold.kubernetes;

import static io.leasehold.kubernetes.TestCluster.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.Tls;
import io.leasehold.kubernetes.ApiServer.Request;
import io.leasehold.kubernetes.TestCluster.Namespace;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.Json;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.FaultProxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What applications and operators of a cluster meet, on a real API server and with the Role that we ship. */
@Tag("servers")
class KubernetesProviderTest {

    private static final Duration LONG = Duration.ofSeconds(40);

    /** No poll comes within a test, so only a watch can wake a waiter. */
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private final Namespace namespace = cluster.newNamespace();

    @BeforeAll
    static void start() {
        cluster = new TestCluster(directory);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void eachChangeOfTheHolderCountsAsATransition() throws Exception {
        try (LeaseClient one = LeaseClient.open(namespace.uri());
                LeaseClient other = LeaseClient.open(namespace.uri())) {
            for (LeaseClient leader : List.of(one, other, other, one)) {
                leader.acquire("job", LONG).release();
            }
            assertThat(namespace.lease("job").path("spec", "leaseTransitions").asLong(-1))
                    .isEqualTo(2);

            Lease held = one.acquire(LeaseSpec.of("job").ttl(DAY), LONG);
            CompletableFuture<Lease> waiter = other.acquireAsync("job", LONG);
            await().atMost(LONG)
                    .until(() -> !one.inspect("job").orElseThrow().queue().isEmpty());
            held.release();
            waiter.get().release();
            assertThat(namespace.lease("job").path("spec", "leaseTransitions").asLong(-1))
                    .isEqualTo(3);
        }
    }

    @Test
    void inAPodTheSchemeIsTheWholeConfigurationAndKubectlShowsTheHolder(@TempDir Path account) throws Exception {
        Files.writeString(account.resolve("namespace"), namespace.name);
        Files.copy(namespace.token(), account.resolve("token"));
        Files.copy(cluster.file("ca.crt"), account.resolve("ca.crt"));
        Pod pod = new Pod(
                Map.of(
                        "KUBERNETES_SERVICE_HOST",
                        "127.0.0.1",
                        "KUBERNETES_SERVICE_PORT",
                        "" + cluster.address().getPort()),
                account);
        try (LeaseClient leases = LeaseClient.builder()
                .provider(context ->
                        new KubernetesProviderFactory(pod).create(ProviderSettings.parse("kubernetes:"), context))
                .holder(HolderId.of("pod-1"))
                .open()) {
            assertThat(leases.traits().withdrawn()).isEmpty();
            assertThat(leases.admin().advice(LONG)).isEmpty();
            Lease lease = leases.acquire(LeaseSpec.of("job").ttl(DAY), LONG);
            assertThat(namespace.kubectl("get", "leases")).containsPattern("job +leasehold:pod-1 ");
            LeaseRecord record = leases.inspect("job").orElseThrow();
            Json spec = namespace.lease("job").path("spec");
            assertThat(Instant.parse(spec.path("acquireTime").asText())).isEqualTo(record.acquiredAt());
            assertThat(Instant.parse(spec.path("renewTime").asText()).plus(DAY)).isEqualTo(record.expiresAt());
            lease.release();
            assertThat(namespace.lease("job").path("spec", "holderIdentity").asText())
                    .isEmpty();
        }
    }

    private HttpClient httpClient() {
        return HttpClient.newBuilder()
                .sslContext(
                        Tls.required(ProviderSettings.parse(namespace.uri())).context())
                .build();
    }

    @Test
    void anApplicationBringsItsOwnClientAndToken() throws Exception {
        HttpClient http = httpClient();
        String token = Files.readString(namespace.token());
        for (int i = 0; i < 2; i++) {
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(KubernetesLeases.using(http, namespace.uri().replaceAll("\\?.*", ""))
                            .token(() -> token))
                    .open()) {
                assertThat(leases.tryAcquire("job")).isPresent();
            }
        }
    }

    @Test
    void afterAllLeasesAreDeletedByHandTheHolderNoticesAndTheNextTokenIsHigher() throws Exception {
        try (LeaseClient holder = LeaseClient.open(namespace.uri())) {
            for (int i = 0; i < 5; i++) {
                holder.acquire("job", LONG).release();
            }
            holder.admin().forget("", Duration.ofDays(1), LONG);
            Lease old = holder.acquire(LeaseSpec.of("job").ttl(DAY).heartbeatPeriod(Duration.ofMillis(200)), LONG);
            namespace.kubectl("delete", "leases", "--all", "--wait=false");
            assertThat(old.ended()).succeedsWithin(LONG).hasToString("MISSING");
            try (LeaseClient next = LeaseClient.open(namespace.uri())) {
                assertThat(next.acquire("job", LONG).token()).isGreaterThan(old.token());
            }
        }
    }

    @Test
    void aLeaseThatAnotherElectorCreatesAfterADeletionLowersNoToken() throws Exception {
        try (LeaseClient leases = LeaseClient.open(namespace.uri())) {
            leases.admin().raiseLowestTerm(3, LONG, damage -> {});
            Lease old = leases.acquire(LeaseSpec.of("job").latestTerm(), LONG);
            FencingToken before = old.token();
            old.release();
            cluster.require(Request.of("DELETE", namespace.pathOf("job"), json("{}")));
            cluster.create(
                    namespace.pathOf("job").replace("/job", ""),
                    json(
                            "{'metadata': {'name': 'job', 'labels': {'team': 'a'}}, 'spec': {'holderIdentity': 'old-pod', 'leaseDurationSeconds': 1}}"));
            try (LeaseClient next = LeaseClient.open(namespace.uri())) {
                assertThat(next.inspect("job").orElseThrow().holder()).contains(HolderId.of("old-pod"));
                assertThatThrownBy(() ->
                                next.admin().revoke("job", new RevokeOrder("me", "test", Urgency.AFTER_TTL), LONG))
                        .hasMessageContaining("old-pod, an elector that would not notice");
                assertThat(next.acquire(LeaseSpec.of("job").latestTerm(), LONG).token())
                        .isGreaterThan(before);
            }
            assertThat(namespace.lease("job").path("metadata", "labels", "team").asText())
                    .isEqualTo("a");
        }
    }

    @Test
    void onlyKeysThatNoOtherElectorCanMeetShareTheirHeartbeats() throws Exception {
        try (LeaseClient leases = LeaseClient.builder()
                .uri(namespace.uri())
                .shareHeartbeatsFrom(1)
                .open()) {
            List<Lease> held = new ArrayList<>();
            for (String key : List.of("job", "jobs/1")) {
                held.add(leases.acquire(LeaseSpec.of(key).ttl(DAY).heartbeatPeriod(Duration.ofMillis(100)), LONG));
            }
            await().atMost(LONG)
                    .until(() ->
                            !leases.inspect("jobs/1").orElseThrow().session().isEmpty());
            await().atMost(LONG).until(() -> leases.inspect("job").orElseThrow().beat() > 3);
            assertThat(leases.inspect("job").orElseThrow().session()).isEmpty();
            assertThat(held).allMatch(Lease::isHeld);
        }
    }

    @Test
    void manyWaitersShareOneWatchThatComesBackWhenItBreaks() throws Exception {
        try (FaultProxy proxy = FaultProxy.to(cluster.address());
                LeaseClient holder = LeaseClient.open(namespace.uri());
                LeaseClient waiter = LeaseClient.open(namespace.uriThrough(proxy.address()))) {
            List<LeaseSpec> specs = IntStream.range(0, 20)
                    .mapToObj(i -> LeaseSpec.of("job-" + i).ttl(DAY))
                    .toList();
            List<Lease> held = new ArrayList<>();
            List<CompletableFuture<Lease>> waits = new ArrayList<>();
            for (LeaseSpec spec : specs) {
                held.add(holder.acquire(spec, LONG));
                waits.add(waiter.acquireAsync(spec, DAY));
                await().pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(5))
                        .atMost(LONG)
                        .until(() -> !holder.inspect(spec.key())
                                .orElseThrow()
                                .queue()
                                .isEmpty());
            }
            await("the server's own watch, and ours")
                    .atMost(LONG)
                    .until(KubernetesProviderTest::watchesOfLeases, watches -> watches == 2);
            proxy.reset();
            for (Lease lease : held) {
                lease.release();
            }
            assertThat(waits).allSatisfy(wait -> assertThat(wait).succeedsWithin(LONG));
        }
    }

    @Test
    void moreHeartbeatsThanAConnectionHasStreamsAllGetAnAnswerWithoutAHandshake() throws Exception {
        ExecutorService callers = Executors.newCachedThreadPool();
        try (FaultProxy proxy = FaultProxy.to(cluster.address());
                RecordStore store = new KubernetesProviderFactory(TestCluster.NO_POD)
                        .connect(ProviderSettings.parse(namespace.uriThrough(proxy.address())))) {
            proxy.delay(FaultProxy.Direction.TO_CLIENT, Duration.ofMillis(300), Duration.ofMillis(300));
            long afterOpening = proxy.connections();
            List<Callable<Boolean>> areRefused = IntStream.range(0, 300)
                    .mapToObj(i -> LeaseRecord.neverUsed(LeaseAdmin.SESSIONS + "missing-" + i))
                    .<Callable<Boolean>>map(session ->
                            () -> store.compareAndSet(session.key(), new RecordStore.Version("1"), session, LONG)
                                    .version()
                                    .isEmpty())
                    .toList();
            assertThat(callers.invokeAll(areRefused))
                    .allSatisfy(answer -> assertThat(answer.get()).isTrue());
            assertThat(proxy.connections()).isEqualTo(afterOpening).isEqualTo(2);
        } finally {
            callers.shutdownNow();
        }
    }

    /** As the server counts them. */
    private static long watchesOfLeases() {
        return cluster.send(Request.get("/metrics"))
                .json()
                .asText()
                .lines()
                .filter(line ->
                        line.startsWith("apiserver_longrunning_requests{") && line.contains("resource=\"leases\""))
                .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    @Test
    void missingRightsWithdrawCapabilitiesUntilTheyAreGiven() throws Exception {
        namespace.allow(List.of("get", "create", "patch"));
        try (LeaseClient holder = LeaseClient.open(namespace.uri());
                LeaseClient waiter = LeaseClient.open(namespace.uri())) {
            assertThat(waiter.traits().withdrawn()).containsOnlyKeys(Capability.PUSH_WATCH, Capability.FORGETS_KEYS);
            assertThat(waiter.traits().withdrawn().get(Capability.PUSH_WATCH))
                    .contains("may not watch leases", namespace.name);
            assertThat(waiter.admin().advice(LONG)).singleElement().asString().contains("list, watch, delete");
            assertThatThrownBy(() -> waiter.admin().list("", LONG))
                    .hasMessageContaining("cannot list resource \"leases\"");
            Lease first = holder.acquire("job", LONG);
            CompletableFuture<Lease> second = waiter.acquireAsync("job", LONG);
            first.release();
            assertThat(second.get().token()).isGreaterThan(first.token());

            namespace.allow(TestCluster.ALL_VERBS);
            await().atMost(LONG).until(() -> waiter.traits().withdrawn().isEmpty());
        }
    }

    @Test
    void aRightThatIsTakenAwayLaterIsWithdrawnOrNamed() throws Exception {
        List<LeaseEvent> events = new CopyOnWriteArrayList<>();
        try (LeaseClient leases =
                LeaseClient.builder().uri(namespace.uri()).listener(events::add).open()) {
            namespace.allow(List.of("get", "create", "list", "delete"));
            leases.watch("job", record -> {});
            await().atMost(LONG)
                    .until(() -> events.stream().anyMatch(LeaseEvent.CapabilityWithdrawn.class::isInstance));
            assertThat(leases.traits().withdrawn()).containsOnlyKeys(Capability.PUSH_WATCH);
            assertThatThrownBy(() -> leases.tryAcquire("job"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("cannot patch resource \"leases\"");
        }
    }

    @Test
    void aClientThatTheServerRefusesDoesNotOpen() {
        Deadline patience = new Deadline(Duration.ofSeconds(50), LeaseClock.system());
        String patient = "&connect-timeout=1m";
        assertThatThrownBy(() ->
                        LeaseClient.open(namespace.uri().replace("/" + namespace.name + "?", "/default?") + patient))
                .hasMessageContainingAll("cannot get resource \"leases\"", "in the namespace \"default\"");
        assertThatThrownBy(() -> LeaseClient.open(
                        namespace.uri().replace("//", "//:wrong@").replaceAll("&token-file.*", patient)))
                .hasMessageContaining("HTTP 401");
        assertThatThrownBy(() -> LeaseClient.open(namespace.uri().replaceAll("tls-ca=[^&]*&", "") + patient))
                .hasMessageContaining("certification path");
        assertThat(patience.isOver())
                .as("whether a client has waited for its timeout")
                .isFalse();
    }

    @Test
    void theFlowSchemaThatWeShipGivesHeartbeatsThePriorityOfLeaderElections() throws Exception {
        String flowControl = "/apis/flowcontrol.apiserver.k8s.io/v1/";
        String elections = cluster.require(Request.get(flowControl + "prioritylevelconfigurations/leader-election"))
                .path("metadata", "uid")
                .asText();
        HttpClient http = httpClient();
        HttpRequest patch = HttpRequest.newBuilder(
                        URI.create("https://127.0.0.1:" + cluster.address().getPort() + namespace.pathOf("job")))
                .header("Authorization", "Bearer " + Files.readString(namespace.token()))
                .header("Content-Type", "application/merge-patch+json")
                .method("PATCH", BodyPublishers.ofString("{}"))
                .build();
        Callable<String> level = () -> http.send(patch, BodyHandlers.discarding())
                .headers()
                .firstValue("X-Kubernetes-PF-PriorityLevel-UID")
                .orElseThrow();
        assertThat(level.call()).isNotEqualTo(elections);

        String schema = Files.readString(Path.of("deploy", "flow-schema.yaml"));
        cluster.create(
                flowControl + "flowschemas",
                new Json(new YAMLMapper().readValue(schema.replace("default", namespace.name), Object.class)));

        await().atMost(LONG).until(level, elections::equals);
    }

    @Test
    void aMissingNamespaceIsNamed() {
        String uri = namespace
                .uri()
                .replace("/" + namespace.name + "?", "/nowhere?")
                .replace(namespace.name + ".token", "token");
        try (LeaseClient leases = LeaseClient.open(uri)) {
            assertThatThrownBy(() -> leases.tryAcquire("job")).hasMessageContaining("namespaces \"nowhere\" not found");
        }
    }

    @Test
    @Tag("slow")
    void aRotatedTokenIsUsedOnceTheOldOneIsInvalid() throws Exception {
        String account = "/api/v1/namespaces/" + namespace.name + "/serviceaccounts";
        Path oldToken = Files.copy(namespace.token(), cluster.file("old.token"));
        try (LeaseClient leases = LeaseClient.open(namespace.uri());
                LeaseClient control = LeaseClient.open(
                        namespace.uri().replace(namespace.token().toString(), oldToken.toString()))) {
            Lease lease = leases.acquire(LeaseSpec.of("job").ttl(Duration.ofSeconds(30)), LONG);
            cluster.require(Request.of("DELETE", account + "/leasehold", json("{}")));
            cluster.create(account, json("{'metadata': {'name': 'leasehold'}}"));
            Files.writeString(
                    namespace.token(),
                    cluster.create(account + "/leasehold/token", json("{'spec': {}}"))
                            .path("status", "token")
                            .asText());
            await().atMost(LONG)
                    .untilAsserted(() -> assertThatThrownBy(control::ping).hasMessageContaining("HTTP 401"));
            long beat = leases.inspect("job").orElseThrow().beat();
            await().atMost(LONG).until(() -> leases.inspect("job").orElseThrow().beat() > beat);
            assertThat(lease.isHeld()).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void aLeaseAndAWaiterOutliveRestartsOfTheServer() throws Exception {
        LeaseSpec spec = LeaseSpec.of("job").ttl(DAY).heartbeatPeriod(Duration.ofSeconds(1));
        try (LeaseClient holder = LeaseClient.open(namespace.uri());
                LeaseClient waiter = LeaseClient.open(namespace.uri())) {
            Lease lease = holder.acquire(spec, LONG);
            CompletableFuture<Lease> wait = waiter.acquireAsync(spec, DAY);
            for (Runnable restart : List.<Runnable>of(cluster.process()::restart, cluster.process()::killAndRestart)) {
                restart.run();
                long beat = holder.inspect("job").orElseThrow().beat();
                await().atMost(LONG)
                        .until(() -> holder.inspect("job").orElseThrow().beat() > beat);
            }
            assertThat(lease.isHeld()).isTrue();
            assertThat(wait).isNotDone();
            lease.release();
            assertThat(wait.get(LONG.toSeconds(), TimeUnit.SECONDS).token()).isGreaterThan(lease.token());
            await().atMost(LONG).until(() -> waiter.traits().withdrawn().isEmpty());
        }
    }

    /** The server's own fairness gives this account one seat, which a client that never ends its request takes. */
    @Test
    @Tag("slow")
    void aLeaseOutlivesThrottlingByTheServer() throws Exception {
        String flowControl = "/apis/flowcontrol.apiserver.k8s.io/v1/";
        HttpClient http = httpClient();
        HttpRequest withoutEnd = HttpRequest.newBuilder(
                        URI.create("https://127.0.0.1:" + cluster.address().getPort() + namespace.pathOf("job")))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Authorization", "Bearer " + Files.readString(namespace.token()))
                .header("Content-Type", "application/merge-patch+json")
                .method("PATCH", BodyPublishers.fromPublisher(new SubmissionPublisher<ByteBuffer>(), 100))
                .build();
        List<LeaseEvent> events = new CopyOnWriteArrayList<>();
        try (LeaseClient leases =
                LeaseClient.builder().uri(namespace.uri()).listener(events::add).open()) {
            Lease lease = leases.acquire(
                    LeaseSpec.of("job").ttl(Duration.ofSeconds(30)).heartbeatPeriod(Duration.ofSeconds(1)), LONG);
            cluster.create(flowControl + "prioritylevelconfigurations", json("""
                    {'metadata': {'name': 'jail'}, 'spec': {'type': 'Limited', 'limited':
                     {'nominalConcurrencyShares': 0, 'borrowingLimitPercent': 0, 'limitResponse': {'type': 'Reject'}}}}"""));
            cluster.create(flowControl + "flowschemas", json("""
                    {'metadata': {'name': 'jail'}, 'spec': {'matchingPrecedence': 10, 'priorityLevelConfiguration': {'name': 'jail'}, 'rules': [{
                     'subjects': [{'kind': 'ServiceAccount', 'serviceAccount': {'namespace': '%s', 'name': 'leasehold'}}],
                     'resourceRules': [{'verbs': ['*'], 'apiGroups': ['*'], 'resources': ['*'], 'namespaces': ['*']}]}]}}""", namespace.name));
            List<CompletableFuture<?>> endless = new ArrayList<>();
            await().pollInterval(Duration.ofSeconds(1)).atMost(LONG).until(() -> {
                endless.add(http.sendAsync(withoutEnd, BodyHandlers.discarding()));
                return events.stream()
                        .anyMatch(event -> event instanceof LeaseEvent.BeatMissed missed
                                && missed.cause().toString().contains("HTTP 429"));
            });
            endless.forEach(request -> request.cancel(true));
            cluster.require(Request.of("DELETE", flowControl + "flowschemas/jail", json("{}")));
            events.clear();
            await().atMost(LONG).until(() -> events.stream().anyMatch(LeaseEvent.Extended.class::isInstance));
            assertThat(lease.isHeld()).isTrue();
        }
    }
}
