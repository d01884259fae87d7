package io.leasehold.raft.member.internal.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.Ports;
import io.leasehold.raft.member.RaftLeaseNode;
import io.leasehold.raft.member.RaftNodeConfig;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page {@code /metrics} of real members, as Prometheus and its tools see it. They are in Debian's package {@code prometheus}. */
class MemberMetricsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Path ALERTS = Path.of("../../integrations/micrometer/monitoring/leasehold-raft-alerts.yml");

    private final List<RaftMember> members = Ports.members(2);
    private final List<Integer> health = Ports.free(2);
    private final List<RaftLeaseNode> nodes = new ArrayList<>();

    @TempDir
    private Path directory;

    @BeforeEach
    void start() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("keys"));
        String own = certificates.issue("member").toString();
        for (int i = 0; i < members.size(); i++) {
            nodes.add(RaftLeaseNode.start(RaftNodeConfig.of(Map.of(
                    "id",
                    members.get(i).id(),
                    "peers",
                    members.stream().map(RaftMember::toString).collect(Collectors.joining(",")),
                    "directory",
                    directory.resolve(members.get(i).id()).toString(),
                    "health",
                    "127.0.0.1:" + health.get(i),
                    "tls",
                    "on",
                    "tls-ca",
                    certificates.authority().toString(),
                    "tls-cert",
                    own,
                    "tls-key",
                    own))));
        }
        for (RaftLeaseNode node : nodes) {
            node.awaitReady(TIMEOUT);
        }
    }

    @AfterEach
    void close() {
        nodes.forEach(RaftLeaseNode::close);
    }

    /** The page of the member that leads. */
    private String page() throws Exception {
        int leader = await().atMost(TIMEOUT)
                .until(() -> nodes.get(0).isLeader() ? 0 : nodes.get(1).isLeader() ? 1 : -1, which -> which >= 0);
        return page(leader);
    }

    private String page(int member) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + health.get(member) + "/metrics");
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static double value(String page, String series) {
        Matcher line = Pattern.compile("^" + Pattern.quote(series) + " (\\S+)$", Pattern.MULTILINE)
                .matcher(page);
        assertThat(line.find()).as("%s in%n%s", series, page).isTrue();
        return Double.parseDouble(line.group(1));
    }

    @Test
    void theValuesAreTrue() throws Exception {
        Instant begin = Instant.now().minusSeconds(1);
        try (WriteLeaseProvider provider = nodes.get(0).client()) { // it sends no heartbeats
            AcquireRequest request = new AcquireRequest(
                    "private-key",
                    LeaseId.random(),
                    0,
                    HolderId.of("holder"),
                    Duration.ofSeconds(2),
                    1,
                    AcquireRequest.Reclaim.NEVER,
                    Map.of());
            assertThat(provider.acquire(request, TIMEOUT)).isInstanceOf(AcquireResult.Granted.class);
            assertThat(nodes.get(0).group().snapshot(TIMEOUT)).startsWith("snapshot");
        }
        String page = page();
        assertThat(page).doesNotContain("private-key");
        assertThat(value(page, "leasehold_raft_leading")).isEqualTo(1);
        assertThat(value(page, "leasehold_raft_ready")).isEqualTo(1);
        assertThat(value(page, "leasehold_raft_voters")).isEqualTo(2);
        assertThat(value(page, "leasehold_raft_keys"))
                .as("the key, and the record of the cleanup")
                .isEqualTo(2);
        assertThat(page).doesNotContain("kind=\"create\"");
        assertThat(value(page(0), "leasehold_raft_connections") + value(page(1), "leasehold_raft_connections"))
                .as("connections between the members")
                .isPositive();
        assertThat(value(page, "leasehold_raft_leader_changes_total")).isPositive();
        assertThat(value(page, "leasehold_raft_applied_index")).isPositive();
        assertThat(value(page, "leasehold_raft_committed_index"))
                .isGreaterThanOrEqualTo(value(page, "leasehold_raft_applied_index"));
        assertThat(value(page, "leasehold_raft_log_size_bytes")).isPositive();
        assertThat(value(page, "leasehold_raft_snapshot_size_bytes")).isPositive();
        assertThat(value(page, "leasehold_raft_snapshot_duration_seconds")).isPositive();
        assertThat(value(page, "leasehold_raft_snapshot_timestamp_seconds"))
                .isBetween((double) begin.getEpochSecond(), Instant.now().getEpochSecond() + 1.0);
        assertThat(value(page, "leasehold_raft_request_duration_seconds_count{kind=\"put\",result=\"ok\"}"))
                .isPositive();
        double daysOfCertificate = (value(page, "leasehold_raft_certificate_expiry_timestamp_seconds")
                        - Instant.now().getEpochSecond())
                / Duration.ofDays(1).toSeconds();
        assertThat(daysOfCertificate).isBetween(1.9, 2.0);
        await().atMost(TIMEOUT).until(() -> value(page(), "leasehold_raft_expiries_total") > 0);
    }

    @Test
    @Tag("servers")
    @Tag("slow")
    void prometheusReadsTheMembersAndKnowsWhatTheAlertsName() throws Exception {
        String page = page();
        assertThat(promtool(page, "check", "metrics")).isEmpty();

        // The interval is also the timeout, and on a busy machine a scrape takes more than half a second.
        Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 5s}
                scrape_configs:
                  - job_name: members
                    static_configs: [{targets: ['127.0.0.1:%d', '127.0.0.1:%d']}]
                """.formatted(health.get(0), health.get(1)));
        String address = "127.0.0.1:" + ServerProcess.freePort();
        try (ServerProcess unused = ServerProcess.builder(
                        "prometheus",
                        directory,
                        List.of(
                                "prometheus",
                                "--config.file=prometheus.yml",
                                "--storage.tsdb.path=prometheus",
                                "--web.listen-address=" + address))
                .ready(ServerProcess.Readiness.prints("Server is ready to receive web requests"), TIMEOUT)
                .start()) {
            String targets = "{__name__=~'up|scrape_duration_seconds|leasehold_raft_leading'}";
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(promtool(
                                    "", "query", "instant", "http://" + address, "sum(leasehold_raft_leading)"))
                            .as("with %s", promtool("", "query", "instant", "http://" + address, targets))
                            .startsWith("{} => 1 "));
            List<String> named = Pattern.compile("\\b(leasehold_raft|jvm)_\\w+")
                    .matcher(Files.readString(ALERTS))
                    .results()
                    .map(name -> name.group())
                    .distinct()
                    .toList();
            // A scrape that takes longer than its interval makes all series stale for a query of the present.
            assertThat(named)
                    .hasSizeGreaterThan(8)
                    .allSatisfy(name -> assertThat(promtool(
                                    "", "query", "instant", "http://" + address, "last_over_time(" + name + "[1h])"))
                            .contains(name));
        }
    }

    private String promtool(String input, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("promtool"));
        command.addAll(List.of(arguments));
        Path in = Files.writeString(directory.resolve("promtool.in"), input);
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectInput(in.toFile())
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
        return said;
    }
}
