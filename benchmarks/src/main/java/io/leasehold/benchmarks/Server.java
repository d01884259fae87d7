package io.leasehold.benchmarks;

import static java.util.stream.Collectors.joining;

import io.leasehold.servers.DynamoDbLauncher;
import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.KubernetesLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.MinioLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.servers.ZooKeeperLauncher;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.zookeeper.Version;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;

/**
 * A server, or a cluster of them, that runs on this machine for a benchmark. Each method starts one kind. {@link #close} ends the
 * processes and deletes their data.
 *
 * @param setting for the report: versions, and what the servers force to the disk
 */
record Server(String uri, Map<String, String> setting, List<ServerProcess> processes, Path directory)
        implements AutoCloseable {

    private static final Duration START = Duration.ofMinutes(2);
    private static final Path TARGET = (Files.isDirectory(Path.of("benchmarks"))
                    ? Path.of("benchmarks", "target")
                    : Path.of("target"))
            .toAbsolutePath();

    private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:(\\d+)");

    /** Where the clients connect, if this is one server on this machine. */
    InetSocketAddress address() {
        List<String> ports =
                ADDRESS.matcher(uri).results().map(found -> found.group(1)).toList();
        if (ports.size() != 1) {
            throw new IllegalArgumentException("a proxy needs one server on 127.0.0.1; the URI names " + ports.size());
        }
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(ports.get(0)));
    }

    /** The URI for clients that reach this server through a proxy. */
    String uriAt(InetSocketAddress proxy) {
        return ADDRESS.matcher(uri).replaceFirst("127.0.0.1:" + proxy.getPort());
    }

    /** Uses the server that an environment variable names. Starts one if the variable is not set. */
    static Server given(String variable, Callable<Server> start) throws Exception {
        String uri = System.getenv(variable);
        return uri == null
                ? start.call()
                : new Server(uri, Map.of("servers", "the one that " + variable + " names"), List.of(), newDirectory());
    }

    /** Writes nothing to the disk, as most installations. The clients' own work shows most clearly then. */
    static Server redis() throws IOException {
        return redis("appendonly no", "--appendonly", "no");
    }

    static Server redisWithFsync() throws IOException {
        return redis("appendonly yes, appendfsync always", "--appendonly", "yes", "--appendfsync", "always");
    }

    private static Server redis(String durability, String... options) throws IOException {
        Path directory = newDirectory();
        RunningServer server = start(new RedisLauncher(directory).options(options));
        return started(
                server.uri(),
                firstLineOf(RedisLauncher.redis(), "--version").replaceFirst(" sha=.*", ""),
                durability,
                List.of(server.process()),
                directory);
    }

    static Server etcd(int members) throws IOException {
        Path directory = newDirectory();
        List<Integer> peers =
                Stream.generate(ServerProcess::freePort).limit(members).toList();
        String cluster = IntStream.range(0, members)
                .mapToObj(i -> "n" + i + "=http://127.0.0.1:" + peers.get(i))
                .collect(joining(","));
        List<String> clients = new ArrayList<>();
        List<ServerProcess> servers = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            RunningServer member = start(new EtcdLauncher(directory, "n" + i, peers.get(i))
                    .options("--initial-cluster=" + cluster)
                    .readyWhen(any -> true));
            clients.add("127.0.0.1:" + member.port());
            servers.add(member.process());
        }
        Awaitility.await("etcd has a leader").atMost(START).ignoreExceptions().until(() -> {
            for (String client : clients) {
                if (!RequestCounter.get("http://" + client + "/health").contains("true")) {
                    return false;
                }
            }
            return true;
        });
        return started(
                "etcd://" + String.join(",", clients),
                firstLineOf("etcd", "--version"),
                "each member forces its log, which is the default",
                servers,
                directory);
    }

    static Server zooKeeper() throws IOException {
        Path directory = newDirectory();
        RunningServer server = start(new ZooKeeperLauncher(directory, ChildJvm.options()));
        return started(
                server.uri(),
                "ZooKeeper " + Version.getVersion() + ", -Xmx512m",
                "forceSync yes, which is the default",
                List.of(server.process()),
                directory);
    }

    /** Starts DynamoDB Local. It shows what requests cost the client. It shows nothing about Amazon's service. */
    static Server dynamoDb() throws IOException {
        String version = DynamoDbLauncher.version();
        System.setProperty("aws.accessKeyId", "local"); // DynamoDB Local accepts any
        System.setProperty("aws.secretAccessKey", "local");
        Path directory = newDirectory();
        RunningServer server = start(new DynamoDbLauncher(directory, List.of("-Xmx512m")).options("-inMemory"));
        return started(
                "dynamodb:bench?region=eu-west-1&endpoint=http://127.0.0.1:" + server.port() + "&create=true",
                "DynamoDB Local " + version + ", -Xmx512m",
                "none, the data are in memory",
                List.of(server.process()),
                directory);
    }

    /** Starts MinIO. It shows nothing about Amazon's service. */
    static Server s3() throws IOException {
        String version = firstLineOf("minio", "--version").replaceFirst(" \\(.*", "");
        System.setProperty("aws.accessKeyId", MinioLauncher.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", MinioLauncher.SECRET_KEY);
        Path directory = newDirectory();
        RunningServer server = start(new MinioLauncher(directory, "bench"));
        return started(
                server.uri() + "&region=eu-west-1", version, "MinIO's default", List.of(server.process()), directory);
    }

    static Server kubernetes() throws IOException {
        Path directory = newDirectory();
        RunningServer server = start(new KubernetesLauncher(directory));
        return started(
                kubernetesUri(server.port(), directory),
                "API server of " + firstLineOf("kube-apiserver", "--version"),
                "its etcd forces its log",
                List.of(server.process()),
                directory);
    }

    static String kubernetesUri(int port, Path directory) {
        return "kubernetes://127.0.0.1:%d?tls-ca=%s&token-file=%s"
                .formatted(port, directory.resolve("ca.crt"), directory.resolve("token"));
    }

    /** A directory for {@code file:}. It needs no process. */
    static Server files() throws IOException {
        Path directory = newDirectory();
        return new Server("file://" + directory.resolve("leases"), Map.of(), List.of(), directory);
    }

    /** Stands for {@code local:}, which lives in the JVM of its clients. */
    static Server local() throws IOException {
        return new Server("local:bench", Map.of(), List.of(), newDirectory());
    }

    static Server postgresql() throws IOException, SQLException {
        Path directory = newDirectory();
        RunningServer server = start(new PostgresLauncher(directory)
                .options("-c", "max_connections=800", "-c", "shared_preload_libraries=pg_stat_statements"));
        RequestCounter.query(server.uri(), "create extension pg_stat_statements"); // it counts the statements
        return database(server.uri(), "fsync and synchronous_commit are on", server, directory);
    }

    static Server mariaDb() throws IOException, SQLException {
        Path directory = newDirectory();
        RunningServer server = start(new InnoDbLauncher(directory, "mariadb").options("--max-connections=800"));
        // With the launcher's URL, each new connection would send further statements, which are counted.
        String uri = "jdbc:mariadb://127.0.0.1:" + server.port() + "/mysql?user=root";
        return database(uri, "innodb_flush_log_at_trx_commit is 1", server, directory);
    }

    private static Server database(String uri, String durability, RunningServer server, Path directory)
            throws SQLException {
        String version = RequestCounter.query(uri, "select version()").replaceFirst(" \\(.*", "");
        return started(uri, version, durability, List.of(server.process()), directory);
    }

    /** Starts members of Leasehold's own group, each in a process of its own. */
    static Server raft(int members) throws IOException {
        Path directory = newDirectory();
        List<Integer> ports =
                Stream.generate(ServerProcess::freePort).limit(members).toList();
        List<ServerProcess> servers = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            servers.add(startRaftMember("leasehold", i, directory, ports));
        }
        String uri = ports.stream().map(port -> "127.0.0.1:" + port).collect(joining(",", "raft://", ""));
        return started(
                uri, "Leasehold's own member", "each entry is forced to the disks of a majority", servers, directory);
    }

    /** Starts a process that runs {@link RaftMembers#run}. */
    static ServerProcess startRaftMember(String library, int number, Path directory, List<Integer> ports) {
        List<String> arguments = new ArrayList<>(List.of("raft-member", library, "" + number, directory.toString()));
        ports.forEach(port -> arguments.add("" + port));
        List<String> command = ChildJvm.command(Benchmarks.class.getName(), arguments);
        return ServerProcess.builder(library + "-" + number, directory, ChildJvm.endingWithThisJvm(command))
                .ready(Readiness.prints(RaftMembers.STARTED), START)
                .start();
    }

    static RunningServer start(Launcher launcher) {
        return launcher.prefix(ChildJvm.endingWithThisJvm(List.of())).start();
    }

    static Server started(
            String uri, String version, String durability, List<ServerProcess> processes, Path directory) {
        Map<String, String> setting = Map.of(
                "servers", processes.size() + " x " + version, "durability", durability + ", for all contenders");
        Server server = new Server(uri, setting, processes, directory);
        Runtime.getRuntime().addShutdownHook(new Thread(server::close));
        return server;
    }

    private static String firstLineOf(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var output = process.inputReader(StandardCharsets.UTF_8)) {
            return output.lines().findFirst().orElse("unknown version");
        }
    }

    /** Creates a directory on the disk of the checkout. The one for temporary files may be in memory, where forcing a write costs nothing. */
    static Path newDirectory() throws IOException {
        return Files.createTempDirectory(Files.createDirectories(TARGET.resolve("servers")), "run-");
    }

    static void delete(Path directory) {
        boolean unused = FileSystemUtils.deleteRecursively(directory.toFile());
    }

    /** May be called again. */
    @Override
    public void close() {
        for (ServerProcess process : processes) {
            if (process.isRunning()) {
                process.kill();
            }
            process.close();
        }
        delete(directory);
    }
}
