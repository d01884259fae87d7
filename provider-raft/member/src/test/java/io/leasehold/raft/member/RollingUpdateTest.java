package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.raft.Access;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.servers.FullListener;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A deployment as in Kubernetes: each member returns under its name with a new address, its old address drops packets, and the applications restart. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class RollingUpdateTest {

    private static final Duration BETWEEN_PODS = Duration.ofSeconds(8);

    private final int port = ServerProcess.freePort();
    private final List<RaftMember> peers = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> new RaftMember("n" + n, "pod" + n + ".test", port))
            .toList();
    private final List<String> names = peers.stream().map(RaftMember::address).toList();
    private final Map<String, String> addresses = new ConcurrentHashMap<>();
    private final Map<Integer, ServerProcess> members = new HashMap<>();
    private final List<AutoCloseable> started = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : started) {
            each.close();
        }
    }

    @Test
    @Timeout(value = 6, unit = TimeUnit.MINUTES)
    void aDeploymentCostsNoLeaseNoRunAndNoWrite() throws Exception {
        for (String file : List.of("rounds", "orders", "times", "runs")) {
            Files.createFile(directory.resolve(file));
        }
        for (int n = 1; n <= 3; n++) {
            assign(n, "127.0.10." + n);
        }
        IntStream.rangeClosed(1, 3).forEach(this::startMember);
        IntStream.rangeClosed(1, 3).forEach(this::awaitReady);
        transfer(1);
        List<ServerProcess> services = List.of(startService("a"), startService("b"));
        runCronOnTwoHosts();
        assertThat(numbers("runs")).hasSize(1);
        long endOfHold = numbers("runs").get(0) + DeployedApplication.HOLD.toMillis();
        workFor(BETWEEN_PODS);

        replace(2);
        transfer(3); // this follower may still know the former address of the other
        replace(1);
        replace(3);
        assertThat(numbers("rounds").stream().distinct())
                .as("the leader's leases")
                .hasSize(1);

        for (ServerProcess service : services) {
            assertThat(service.isRunning()).as(service.logTail()).isTrue();
            service.restart();
            workFor(Duration.ofSeconds(2));
        }
        runCronOnTwoHosts();
        workFor(Duration.ofMillis(endOfHold + 1_000 - System.currentTimeMillis()));
        runCronOnTwoHosts();
        assertThat(services).allMatch(ServerProcess::isRunning);
        List<Long> rounds = numbers("rounds");
        services.forEach(ServerProcess::stop);

        assertThat(numbers("runs")).as("the job's runs").hasSize(2);
        assertThat(numbers("runs").get(1)).isGreaterThan(endOfHold - 2_000);
        assertThat(rounds).as("no round of a former leader").isSorted();
        assertThat(rounds.stream().distinct()).as("the leaders").hasSizeBetween(2, 3);
        assertThat(numbers("orders")).isSorted().doesNotHaveDuplicates();
        List<Long> times = numbers("times");
        long pause = IntStream.range(1, times.size())
                .mapToLong(i -> times.get(i) - times.get(i - 1))
                .max()
                .orElseThrow();
        System.out.printf("%d rounds, %d orders, longest pause %d ms%n", rounds.size(), times.size(), pause);
        assertThat(Duration.ofMillis(pause))
                .as("no order has waited for an expiry")
                .isLessThan(LeaseSpec.DEFAULT_TTL);
    }

    private void replace(int n) throws Exception {
        members.get(n).stop();
        started.add(new FullListener("127.0.10." + n, port));
        assign(n, "127.0.11." + n);
        startMember(n);
        awaitReady(n);
        workFor(BETWEEN_PODS);
    }

    private void assign(int n, String address) throws IOException {
        addresses.put("pod" + n + ".test", address);
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        addresses.forEach((name, ip) -> hosts.append(ip + " " + name + "\n"));
        Files.move(
                Files.writeString(directory.resolve("hosts.new"), hosts),
                directory.resolve("hosts"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** The short DNS cache is the one that the manual asks of applications. */
    private String jvmOptions() {
        return "-Dsun.net.inetaddr.ttl=5 -Djdk.net.hosts.file=" + directory.resolve("hosts");
    }

    private void startMember(int n) {
        MemberProcess.Place place = new MemberProcess.Place(
                directory.resolve("n" + n), List.of(), Map.of("JAVA_TOOL_OPTIONS", jvmOptions()));
        ServerProcess member = MemberProcess.untilStarted(MemberProcess.of(peers.get(n - 1), peers, place, Map.of()))
                .start();
        started.add(member);
        members.put(n, member);
    }

    /** A member is ready only when the leader has reached it. With gRPC's own DNS cache, that would take up to 30 s. */
    private void awaitReady(int n) {
        Path log = directory.resolve("n" + n).resolve("n" + n + ".log");
        await().atMost(Duration.ofSeconds(20)).until(() -> Files.readString(log).contains("member is ready"));
    }

    private void transfer(int n) throws InterruptedException {
        RaftGroup.Channels plain = Access.channels(Optional.empty(), () -> "");
        RaftGroup.Channels resolving =
                name -> plain.open(addresses.get(name.substring(0, name.indexOf(':'))) + ":" + port);
        try (RaftGroup group = new RaftGroup(resolving, names, LeaseClock.system(), Duration.ofSeconds(1))) {
            group.transfer("n" + n, Cluster.PATIENCE);
        }
    }

    private ServerProcess startService(String name) {
        ServerProcess service = ServerProcess.builder(name, directory, application("service"))
                .environment("JAVA_TOOL_OPTIONS", jvmOptions())
                .ready(ServerProcess.Readiness.prints("serves"), Cluster.PATIENCE)
                .start();
        started.add(0, service);
        return service;
    }

    private void runCronOnTwoHosts() throws Exception {
        Path log = directory.resolve("cron.log");
        ProcessBuilder cron = new ProcessBuilder(application("cron"))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        cron.environment().put("JAVA_TOOL_OPTIONS", jvmOptions());
        for (Process host : List.of(cron.start(), cron.start())) {
            assertThat(host.waitFor()).as(Files.readString(log)).isZero();
        }
    }

    private List<String> application(String kind) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                DeployedApplication.class.getName(),
                "raft://" + String.join(",", names),
                directory.toString(),
                kind);
    }

    /** Returns when an order has been booked after that time. */
    private void workFor(Duration time) {
        long end = System.currentTimeMillis() + time.toMillis();
        await().atMost(Duration.ofMinutes(2))
                .until(() -> numbers("times").stream().anyMatch(booked -> booked > end));
    }

    private List<Long> numbers(String file) throws IOException {
        return Files.readAllLines(directory.resolve(file)).stream()
                .map(Long::valueOf)
                .toList();
    }
}
