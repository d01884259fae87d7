package io.leasehold.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.UnsafeBackendException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** What the kit does not ask: servers that will not do, RedDB's leases, and the application's own client. */
@Tag("servers")
class S3ProviderTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    private static Path directory;

    private static S3Server server;

    @BeforeAll
    static void start() throws IOException {
        server = S3Server.start(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @ParameterizedTest
    @CsvSource({"If-None-Match, If-Match", "If-Match, If-None-Match"})
    void aServerThatIgnoresAConditionIsRefused(String ignored, String kept) throws IOException {
        HttpServer careless = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        careless.createContext("/", request -> {
            request.getRequestBody().readAllBytes();
            request.getResponseHeaders().add("ETag", "\"1\"");
            request.sendResponseHeaders(request.getRequestHeaders().containsKey(kept) ? 412 : 200, -1);
            request.close();
        });
        careless.start();
        try {
            String uri = S3Server.uri(careless.getAddress().getPort());
            assertThatThrownBy(() -> LeaseClient.open(uri))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageStartingWith("the condition " + ignored + " of writes to bucket 'test'");
        } finally {
            careless.stop(0);
        }
    }

    /** The object has the form and the name that RedDB 1 gives it for its usual database. */
    @Test
    void aLeaseOfRedDbIsTakenOverWhenItHasEnded() throws Exception {
        String database = "clusters/dev/data.rdb";
        String object = "leases/" + database + ".lease.json";
        try (S3Client s3 = server.client();
                LeaseClient leases = LeaseClient.open(S3Server.uri(server.port()) + "&reddb-ttl=2s")) {
            s3.putObject(put -> put.bucket("test").key(object), RequestBody.fromString("""
                    {"acquired_at_ms":1700000000000,"database_key":"clusters/dev/data.rdb","expires_at_ms":1700000060000,\
                    "generation":42,"holder_id":"host-17","term":1}"""));
            assertThat(leases.inspect(database).orElseThrow().holder()).contains(HolderId.of("host-17"));
            long began = System.nanoTime();
            try (Lease taken = leases.tryAcquire(database).orElseThrow()) {
                assertThat(Duration.ofNanos(System.nanoTime() - began))
                        .as("the time in which it watches the lease")
                        .isGreaterThan(Duration.ofSeconds(1));
                assertThat(taken.token()).isEqualTo(new FencingToken(1, 43));
            }
            assertThat(s3.getObjectAsBytes(get -> get.bucket("test").key(object))
                            .asUtf8String())
                    .contains("\"schema\":1");
        }
    }

    @Test
    void manyLeasesNeedFewThreads() throws Exception {
        try (LeaseClient leases = LeaseClient.open(S3Server.uri(server.port()))) {
            for (int i = 0; i < 100; i++) {
                leases.acquire("many-" + i, LONG);
            }
            assertThat(leases.admin().list("many-", LONG)).hasSize(100);
            long threads = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals("leasehold-s3"))
                    .count();
            assertThat(threads).as("threads that have read a hundred records").isBetween(2L, 32L);
        }
    }

    @Test
    void theApplicationsClientStaysOpen() throws Exception {
        try (S3Client s3 = server.client()) {
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(S3Leases.using(s3, "s3://test/jobs"))
                    .open()) {
                leases.acquire("report", LONG).close();
            }
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(S3Leases.using(s3, "s3://test/jobs"))
                    .open()) {
                leases.acquire("invoices", LONG).close();
            }
            assertThat(s3.listObjectsV2(list -> list.bucket("test").prefix("jobs/"))
                            .contents())
                    .extracting(found -> found.key())
                    .contains("jobs/report.lease.json", "jobs/invoices.lease.json");
        }
    }
}
