package io.leasehold.benchmarks;

import io.leasehold.raft.RaftGroup;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;

/** Asks servers how many requests they have got from their clients. */
public final class RequestCounter {

    private RequestCounter() {}

    /** All requests so far, as the server counts them. */
    static long requests(String uri) throws Exception {
        return switch (Contender.scheme(uri)) {
            case "redis" -> redis(uri);
            case "etcd" -> etcd(uri);
            case "zookeeper" -> zooKeeper(uri);
            case "dynamodb", "s3" -> Aws.SENT.get();
            case "raft" -> raft(uri);
            case "jdbc" -> sql(uri);
            default -> throw new IllegalArgumentException("requests to " + uri + " cannot be counted");
        };
    }

    static boolean counts(String uri) {
        return !uri.startsWith("file:") && !uri.startsWith("local:") && !uri.startsWith("mongodb:");
    }

    /** How many keys a Redis server has, of any program. */
    static long redisKeys(String uri) throws IOException {
        return sum(":keys=(\\d+)", askRedis(uri, "keyspace"));
    }

    /** Only the commands that clients send. Redis counts what scripts call together with them. */
    private static long redis(String uri) throws IOException {
        return sum(
                "cmdstat_(?:eval|evalsha|p?(?:un)?subscribe|ping|wait|waitaof):calls=(\\d+)",
                askRedis(uri, "commandstats"));
    }

    /** How often the server has read from a socket so far. Only Redis counts that. */
    static long reads(String uri) throws IOException {
        return uri.startsWith("redis:") ? sum("total_reads_processed:(\\d+)", askRedis(uri, "stats")) : 0;
    }

    private static String askRedis(String uri, String section) throws IOException {
        String user = URI.create(uri).getUserInfo();
        String login = user == null ? "" : "auth " + user.replaceFirst("^:", "").replace(':', ' ') + "\r\n";
        return ask(uri, login + "info " + section + "\r\nquit\r\n");
    }

    /** Sends a text to a server that then closes the connection. */
    private static String ask(String uri, String text) throws IOException {
        URI server = URI.create(uri);
        try (Socket socket = new Socket(server.getHost(), server.getPort())) {
            socket.setSoTimeout(5_000);
            socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    private static long sum(String number, String text) {
        return (long) Pattern.compile(number)
                .matcher(text)
                .results()
                .mapToDouble(match -> Double.parseDouble(match.group(1)))
                .sum();
    }

    /** Messages that all members have received from clients. Each heartbeat on a stream is a message. */
    private static long etcd(String uri) throws IOException, InterruptedException {
        long sum = 0;
        for (String member : uri.substring("etcd://".length()).split(",", -1)) {
            sum += sum("(?m)^grpc_server_msg_received_total\\{.*} ([0-9.e+]+)$", get("http://" + member + "/metrics"));
        }
        return sum;
    }

    static String get(String url) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.ofString())
                .body();
    }

    /** Packets, with the pings of sessions. A server that has just started may never answer. */
    private static long zooKeeper(String uri) throws IOException {
        return sum("zk_packets_received\\t([0-9.]+)", ask(uri, "mntr"));
    }

    /** Entries of the log. Each request of a lone client becomes one. */
    private static long raft(String uri) throws InterruptedException {
        try (RaftGroup group = RaftGroup.open(uri)) {
            return group.status(Duration.ofSeconds(2)).values().stream()
                    .mapToLong(status -> sum("\"appliedIndex\":([0-9]+)", status))
                    .max()
                    .orElseThrow();
        }
    }

    /** Statements, with those that begin and end a transaction. */
    private static long sql(String uri) throws SQLException {
        return Long.parseLong(query(
                uri,
                uri.startsWith("jdbc:postgresql:")
                        ? "select cast(sum(calls) as bigint) from pg_stat_statements"
                        : "show global status like 'Questions'"));
    }

    /** Returns the last column of the first row, or nothing if the statement returns no rows. */
    static String query(String uri, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(uri);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(rows.getMetaData().getColumnCount()) : "";
        }
    }

    /**
     * Counts what the AWS SDK sends from this process, because DynamoDB Local does not count. The SDK finds this class by a file in
     * {@code src/main/resources}.
     */
    public static final class Aws implements ExecutionInterceptor {
        private static final AtomicLong SENT = new AtomicLong();

        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            SENT.incrementAndGet();
        }
    }
}
