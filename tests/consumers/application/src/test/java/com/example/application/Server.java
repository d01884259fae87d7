package com.example.application;

import io.leasehold.LeaseClient;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The server that a provider needs. It is started here, unless a variable such as {@code LEASEHOLD_REDIS_URI} names one that runs already. */
final class Server implements AutoCloseable {

    private final String provider;
    private final Path directory;
    private final String uri;
    private Optional<ServerProcess> server = Optional.empty();

    Server(String provider, Path directory) {
        this.provider = provider;
        this.directory = directory;
        String running = System.getenv("LEASEHOLD_" + provider.toUpperCase(Locale.ROOT).replace('-', '_') + "_URI");
        this.uri = running == null ? start(ServerProcess.freePort()) : running;
    }

    String uri() {
        return uri;
    }

    private String start(int port) {
        String address = "127.0.0.1:" + port;
        switch (provider) {
            case "azure-blob" -> {
                start(
                        port,
                        List.of(
                                "env",
                                "AZURITE_ACCOUNTS=local:c2VjcmV0",
                                "azurite-blob",
                                "--disableTelemetry",
                                "--skipApiVersionCheck",
                                "--inMemoryPersistence",
                                "--blobHost=127.0.0.1",
                                "--blobPort=" + port));
                String secret = "DefaultEndpointsProtocol=http;AccountName=local;AccountKey=c2VjcmV0;BlobEndpoint=http://" + address + "/local";
                return "azure-blob:///leases?create=true&connection-string-file=" + write("connection-string", secret);
            }
            case "dynamodb" -> {
                startJava(
                        port,
                        System.getProperty("dynamodb-local"),
                        "software.amazon.dynamodb.services.local.main.ServerRunner",
                        "-inMemory",
                        "-sharedDb",
                        "-disableTelemetry",
                        "-port",
                        "" + port);
                return "dynamodb:leases?region=eu-west-1&create=true&endpoint=http://" + address;
            }
            case "etcd" -> {
                String clients = "http://" + address;
                String peers = "http://127.0.0.1:" + ServerProcess.freePort();
                start(
                        port,
                        List.of(
                                "etcd",
                                "--data-dir=data",
                                "--listen-client-urls=" + clients,
                                "--advertise-client-urls=" + clients,
                                "--listen-peer-urls=" + peers,
                                "--initial-advertise-peer-urls=" + peers,
                                "--initial-cluster=default=" + peers));
                return "etcd://" + address;
            }
            case "jdbc" -> {
                return "jdbc:h2:mem:application;DB_CLOSE_DELAY=-1";
            }
            case "kubernetes" -> {
                String script = Path.of("../../../../provider-kubernetes/api-server").toAbsolutePath().toString();
                List<String> command =
                        List.of(script, ".", "" + port, "" + ServerProcess.freePort(), "" + ServerProcess.freePort());
                server = Optional.of(ServerProcess.builder(provider, directory, command)
                        .ready(ServerProcess.Readiness.prints("ready: "), Duration.ofMinutes(3))
                        .start());
                return "kubernetes://%s?tls-ca=%s/ca.crt&token-file=%2$s/token".formatted(address, directory);
            }
            case "local" -> {
                return "file://" + directory;
            }
            case "mongodb" -> {
                start(port, List.of("sh", "-c", "mkdir -p data && exec mongod --dbpath data --nounixsocket --bind_ip 127.0.0.1 --port " + port));
                return "mongodb://" + address + "/db";
            }
            case "raft" -> {
                String settings = "?smallest-ttl=1s";
                startJava(
                        port,
                        System.getProperty("java.class.path"),
                        Server.class.getName(),
                        "raft-member:" + settings + "&id=n1&peers=n1%3D" + address + "&directory=data");
                return "raft://" + address + settings;
            }
            case "redis" -> {
                start(port, List.of("redis-server", "--port", "" + port, "--requirepass", "secret"));
                return "redis://:secret@" + address;
            }
            case "s3" -> {
                start(port, List.of("sh", "-c", "mkdir -p data/leases && exec minio server --address=" + address + " data"));
                return "s3://leases?endpoint=http://" + address;
            }
            case "zookeeper" -> {
                startJava(
                        port,
                        System.getProperty("zookeeper-server"),
                        "org.apache.zookeeper.server.ZooKeeperServerMain",
                        "" + port,
                        "data");
                return "zookeeper://" + address;
            }
            default -> throw new IllegalArgumentException("the provider is '" + provider + "'; this test knows no server for it");
        }
    }

    /** Runs a member of a Raft group inside this process, until the process is killed. */
    public static void main(String[] uri) throws InterruptedException {
        try (LeaseClient member = LeaseClient.open(uri[0])) {
            Thread.currentThread().join();
        }
    }

    private Path write(String file, String text) {
        try {
            return Files.writeString(directory.resolve(file), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void startJava(int port, String classPath, String... mainAndArguments) {
        List<String> command = new ArrayList<>(List.of("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath));
        command.addAll(List.of(mainAndArguments));
        start(port, command);
    }

    private void start(int port, List<String> command) {
        server = Optional.of(ServerProcess.builder(provider, directory, command)
                .ready(ServerProcess.Readiness.port(port), Duration.ofSeconds(60))
                .start());
    }

    @Override
    public void close() {
        server.ifPresent(ServerProcess::close);
    }
}
