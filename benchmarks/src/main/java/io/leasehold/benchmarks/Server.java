package io.leasehold.benchmarks;

import static java.util.stream.Collectors.joining;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.zookeeper.Version;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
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

    /** Uses the server that an environment variable names. Starts one if the variable is not set. */
    static Server given(String variable, Callable<Server> start) throws Exception {
        String uri = System.getenv(variable);
        return uri == null
                ? start.call()
                : new Server(uri, Map.of("servers", "the one that " + variable + " names"), List.of(), newDirectory());
    }

    /** Writes nothing to the disk, as most installations. The clients' own work shows most clearly then. */
    static Server redis() throws IOException {
        return redis("appendonly no");
    }

    static Server redisWithFsync() throws IOException {
        return redis("appendonly yes\nappendfsync always");
    }

    private static Server redis(String durability) throws IOException {
        Path directory = newDirectory();
        int port = ServerProcess.freePort();
        Files.writeString(directory.resolve("redis.conf"), """
                port %d
                bind 127.0.0.1
                %s
                save ""
                """.formatted(port, durability));
        ServerProcess server =
                start("redis", directory, Readiness.prints("Ready to accept connections"), "redis-server redis.conf");
        return started(
                "redis://127.0.0.1:" + port,
                firstLineOf("redis-server", "--version").replaceFirst(" sha=.*", ""),
                durability.replace("\n", ", "),
                List.of(server),
                directory);
    }

    static Server etcd(int members) throws IOException {
        Path directory = newDirectory();
        List<String> clients = new ArrayList<>();
        List<String> peers = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            clients.add("127.0.0.1:" + ServerProcess.freePort());
            peers.add("n" + i + "=http://127.0.0.1:" + ServerProcess.freePort());
        }
        List<ServerProcess> servers = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            String client = "http://" + clients.get(i);
            String peer = peers.get(i).replaceFirst(".*=", "");
            servers.add(start("n" + i, directory, server -> true, """
                    etcd --name=n%d --data-dir=data-%d --logger=zap --log-outputs=stdout
                    --listen-client-urls=%s --advertise-client-urls=%s
                    --listen-peer-urls=%s --initial-advertise-peer-urls=%s --initial-cluster=%s
                    """.formatted(
                            i, i, client, client, peer, peer, String.join(",", peers))));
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
        int port = ServerProcess.freePort();
        String uri = "zookeeper://127.0.0.1:" + port;
        // With a short tick, the session of a killed client ends soon after its timeout.
        Path configuration = Files.writeString(directory.resolve("zoo.cfg"), """
                tickTime=500
                initLimit=20
                syncLimit=10
                minSessionTimeout=1000
                maxSessionTimeout=60000
                clientPortAddress=127.0.0.1
                maxClientCnxns=0
                admin.enableServer=false
                4lw.commands.whitelist=mntr
                dataDir=data
                clientPort=%d
                """.formatted(port));
        ServerProcess server = start(
                "zookeeper",
                directory,
                any -> RequestCounter.isZooKeeperReady(uri),
                ChildJvm.command(QuorumPeerMain.class.getName(), List.of(configuration.toString())));
        return started(
                uri,
                "ZooKeeper " + Version.getVersion() + ", -Xmx512m",
                "forceSync yes, which is the default",
                List.of(server),
                directory);
    }

    /** Starts DynamoDB Local. It shows what requests cost the client. It shows nothing about Amazon's service. */
    static Server dynamoDb() throws IOException {
        Path jars = Path.of("provider-dynamodb", "target", "dynamodb-local").toAbsolutePath();
        if (Files.notExists(jars)) {
            throw new IllegalStateException("DynamoDB Local is not here. Fetch it (Amazon's licence applies, see"
                    + " provider-dynamodb/README.md) with: mvn -f provider-dynamodb/dynamodb-local/pom.xml validate"
                    + "; or set LEASEHOLD_DYNAMODB_URI to a table");
        }
        System.setProperty("aws.accessKeyId", "local"); // DynamoDB Local accepts any
        System.setProperty("aws.secretAccessKey", "local");
        Path directory = newDirectory();
        int port = ServerProcess.freePort();
        ServerProcess server = start("dynamodb-local", directory, Readiness.port(port), """
                %s/bin/java -Xmx512m -cp %s/* software.amazon.dynamodb.services.local.main.ServerRunner
                -inMemory -disableTelemetry -port %d
                """.formatted(
                        System.getProperty("java.home"), jars, port));
        return started(
                "dynamodb:bench?region=eu-west-1&endpoint=http://127.0.0.1:" + port + "&create=true",
                "DynamoDB Local 3.3.1, -Xmx512m",
                "none, the data are in memory",
                List.of(server),
                directory);
    }

    /** Starts MinIO. It shows nothing about Amazon's service. */
    static Server s3() throws IOException {
        String version = firstLineOf("minio", "--version").replaceFirst(" \\(.*", "");
        System.setProperty("aws.accessKeyId", "local");
        System.setProperty("aws.secretAccessKey", "localsecret");
        Path directory = newDirectory();
        Files.createDirectories(directory.resolve("data/bench")); // each directory is a bucket
        int port = ServerProcess.freePort();
        ServerProcess server = start("minio", directory, Readiness.prints("API: "), """
                env MINIO_ROOT_USER=local MINIO_ROOT_PASSWORD=localsecret MINIO_UPDATE=off MINIO_BROWSER=off
                minio server --address=127.0.0.1:%d data
                """.formatted(port));
        return started(
                "s3://bench?region=eu-west-1&endpoint=http://127.0.0.1:" + port,
                version,
                "MinIO's default",
                List.of(server),
                directory);
    }

    /** Starts an API server by the script that the tests of the provider use. */
    static Server kubernetes() throws IOException {
        Path directory = newDirectory();
        int port = ServerProcess.freePort();
        List<String> command = Stream.of(
                        Path.of("provider-kubernetes", "api-server").toAbsolutePath(),
                        directory,
                        port,
                        ServerProcess.freePort(),
                        ServerProcess.freePort())
                .map(Object::toString)
                .toList();
        ServerProcess server = start("kubernetes", directory, Readiness.prints("ready: "), command);
        return started(
                kubernetesUri(port, directory),
                "API server of " + firstLineOf("kube-apiserver", "--version"),
                "its etcd forces its log",
                List.of(server),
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
        int port = ServerProcess.freePort();
        Server server = database(
                "postgres",
                "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=leases",
                "fsync and synchronous_commit are on",
                "-p " + port + " -c max_connections=300 -c shared_preload_libraries=pg_stat_statements");
        RequestCounter.query(server.uri(), "create extension pg_stat_statements"); // it counts the statements
        return server;
    }

    static Server mariaDb() throws IOException, SQLException {
        int port = ServerProcess.freePort();
        return database(
                "mariadb",
                "jdbc:mariadb://127.0.0.1:" + port + "/mysql?user=root",
                "innodb_flush_log_at_trx_commit is 1",
                "--port=" + port + " --max-connections=300");
    }

    /** Starts a database by the script that the tests of the provider use. */
    private static Server database(String name, String uri, String durability, String options)
            throws IOException, SQLException {
        Path directory = newDirectory();
        Path script =
                Path.of("provider-jdbc/src/test/resources/io/leasehold/jdbc").resolve(name + ".sh");
        List<String> command = new ArrayList<>(List.of("sh", "-c", Files.readString(script)));
        command.add(directory.resolve("data").toString());
        command.addAll(List.of(options.split(" ", -1)));
        ServerProcess server = start(name, directory, process -> RequestCounter.answers(uri), command);
        String version = RequestCounter.query(uri, "select version()").replaceFirst(" \\(.*", "");
        return started(uri, version, durability, List.of(server), directory);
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
        return start(
                library + "-" + number,
                directory,
                Readiness.prints(RaftMembers.STARTED),
                ChildJvm.command(Benchmarks.class.getName(), arguments));
    }

    private static ServerProcess start(String name, Path directory, Readiness readiness, String command) {
        return start(name, directory, readiness, List.of(command.strip().split("\\s+", -1)));
    }

    private static ServerProcess start(String name, Path directory, Readiness readiness, List<String> command) {
        return ServerProcess.builder(name, directory, ChildJvm.endingWithThisJvm(command))
                .ready(readiness, START)
                .start();
    }

    private static Server started(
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
