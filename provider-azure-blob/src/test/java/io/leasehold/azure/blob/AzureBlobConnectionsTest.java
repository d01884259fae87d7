package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.Tls;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.servers.FullListener;
import io.leasehold.tck.Certificates;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ServerSocketFactory;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the provider's own HTTP client does with its connections. The library and the sockets have no clock of ours, so these tests wait in real time. */
@NullMarked
class AzureBlobConnectionsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofSeconds(2);

    private final Path directory;
    private final SocketAzure azure = new SocketAzure(ServerSocketFactory.getDefault());
    private final ExecutorService threads = Executors.newCachedThreadPool();

    AzureBlobConnectionsTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
    }

    @AfterEach
    void stop() throws IOException {
        threads.shutdownNow();
        azure.close();
    }

    private String uri(String scheme, int port) throws IOException {
        return "azure-blob://local/test/blob?endpoint=" + scheme + "://127.0.0.1:" + port + "&sas-file="
                + Files.writeString(directory.resolve("sas"), "sv=1&sig=" + ScriptedAzure.SIGNATURE);
    }

    private ManifestStore open() throws IOException {
        return AzureBlobManifestStore.open(uri("http", azure.port()));
    }

    private static SocketAzure secureAzure(Certificates certificates) throws Exception {
        String certificate = certificates.issue("server").toString();
        return new SocketAzure(Tls.required(ProviderSettings.of("https")
                        .set("tls-cert", certificate)
                        .set("tls-key", certificate)
                        .build())
                .context()
                .getServerSocketFactory());
    }

    private static Optional<String> write(ManifestStore store) throws Exception {
        return store.replace(ManifestStore.ABSENT, new byte[] {1}, TIMEOUT);
    }

    private void readAtOnce(ManifestStore store, int reads) throws Exception {
        Callable<Optional<ManifestStore.Stored>> read = () -> store.read(TIMEOUT);
        for (Future<?> answer : threads.invokeAll(Collections.nCopies(reads, read))) {
            answer.get();
        }
    }

    @Test
    void aSlowWriteBesideInstantReadsIsNotAbortedAndOpensNoConnection() throws Exception {
        try (LeaseClient leases = LeaseClient.open(uri("http", azure.port()))) {
            leases.acquire("key", TIMEOUT).close();
            int before = azure.connections.size();
            azure.requests.clear();
            azure.script = request -> {
                Thread.sleep(request.isWrite() ? 1300 : 0);
                request.reply(azure.apply(request));
            };
            leases.acquire("key", Duration.ofMillis(200)).close();
            assertThat(azure.requests).filteredOn(SocketAzure.Request::isWrite).hasSize(2);
            assertThat(azure.connections).hasSize(before);
            assertThat(azure.ended.availablePermits()).isZero();
        }
    }

    @Test
    void callsKeepWithinTheirShareOfMaxConnections() throws Exception {
        azure.script = request -> {
            Thread.sleep(50);
            request.reply(azure.apply(request));
        };
        try (ManifestStore store = AzureBlobManifestStore.open(uri("http", azure.port()) + "&max-connections=8")) {
            readAtOnce(store, 30);
        }
        assertThat(azure.connections).hasSizeBetween(2, 6);
        assertThatThrownBy(() -> LeaseClient.open(uri("http", azure.port()) + "&max-connections=2"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("the minimum is 3");
    }

    @Test
    void aConnectionThatTheServerHasClosedGetsNoWrite() throws Exception {
        try (ManifestStore store = open()) {
            store.read(TIMEOUT);
            azure.connections.get(0).close();
            Thread.sleep(200);
            assertThat(write(store)).isPresent();
        }
    }

    @ParameterizedTest
    @CsvSource({"1,50,2", "2,1100,2", "600,1100,1"})
    void aConnectionIsNotUsedInTheLastSecondThatTheServerAllows(int seconds, int idleMillis, int connections)
            throws Exception {
        azure.script = request ->
                request.reply(SocketAzure.with("Keep-Alive: max=100, timeout=" + seconds, azure.apply(request)));
        try (ManifestStore store = open()) {
            store.read(TIMEOUT);
            Thread.sleep(idleMillis);
            assertThat(write(store)).isPresent();
        }
        assertThat(azure.connections).hasSize(connections);
    }

    @Test
    void aConnectionIsClosedIfTheServerSaysSo() throws Exception {
        azure.script = request -> request.reply(SocketAzure.with("Connection: close", azure.apply(request)));
        try (ManifestStore store = open()) {
            store.read(TIMEOUT);
            assertThat(azure.ended.tryAcquire(5, SECONDS)).isTrue();
            assertThat(write(store)).isPresent();
        }
    }

    /** Otherwise each request on a slow network would pay for a handshake, and lose its connection for that. */
    @Test
    void aSlowHandshakeDoesNotCostTheConnection() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("tls"));
        try (SocketAzure secure = secureAzure(certificates);
                ManifestStore store = AzureBlobManifestStore.open(
                        uri("https", secure.port()) + "&tls-ca=" + certificates.authority())) {
            secure.handshakeMillis = 4100;
            secure.script = request -> request.reply(SocketAzure.with("Keep-Alive: timeout=5", secure.apply(request)));
            store.read(TIMEOUT);
            assertThat(write(store)).isPresent();
            assertThat(secure.connections).hasSize(1);
        }
    }

    @Test
    @Tag("slow")
    void aBusyClientClosesTheConnectionsThatWereIdleForTenSeconds() throws Exception {
        CountDownLatch together = new CountDownLatch(4);
        azure.script = request -> {
            together.countDown();
            together.await();
            request.reply(SocketAzure.with("Keep-Alive: timeout=600", azure.apply(request)));
        };
        try (ManifestStore store = open()) {
            readAtOnce(store, 4);
            for (int i = 0; i < 11; i++) {
                Thread.sleep(1000);
                store.read(TIMEOUT);
            }
            assertThat(azure.ended.tryAcquire(3, 5, SECONDS)).isTrue();
            assertThat(azure.connections).hasSize(4);
        }
    }

    /** TLS 1.2 has the side that closes a connection wait for the other side. */
    @Test
    @Tag("slow")
    void idleConnectionsThatHaveGoneSilentHoldUpNoRequest() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("tls"));
        CountDownLatch together = new CountDownLatch(12);
        try (SocketAzure secure = secureAzure(certificates);
                ManifestStore store = AzureBlobManifestStore.open(
                        uri("https", secure.port()) + "&tls-ca=" + certificates.authority())) {
            secure.script = request -> {
                together.countDown();
                together.await();
                request.reply(SocketAzure.with("Keep-Alive: timeout=9", secure.apply(request)));
                new CountDownLatch(1).await();
            };
            readAtOnce(store, 12);
            Thread.sleep(8100);
            assertThat(store.read(Duration.ofSeconds(5))).isEmpty();
        }
    }

    @Test
    void aWriteWhoseConnectionBreaksIsNotSentAgain() throws Exception {
        try (ManifestStore store = open()) {
            store.read(TIMEOUT);
            azure.script = request -> request.connection().close();
            assertThatThrownBy(() -> write(store)).isInstanceOf(RequestException.class);
        }
        assertThat(azure.requests).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"503,Retry-After: 1", "307,Location: /test/other", "401,WWW-Authenticate: Basic realm=x"})
    void noAnswerMakesTheLibraryRepeatAWrite(int status, String header) throws Exception {
        azure.script = request -> request.reply(SocketAzure.answer(status, header, ""));
        try (ManifestStore store = open()) {
            assertThatThrownBy(() -> write(store)).hasMessageContaining("Azure answers " + status);
        }
        assertThat(azure.requests).hasSize(1);
    }

    @Test
    void theLibraryAddsNoCookieAndAsksForNoCompressionOrUpgrade() throws Exception {
        azure.script = request -> request.reply(SocketAzure.with("Set-Cookie: a=b", azure.apply(request)));
        try (ManifestStore store = open()) {
            store.read(TIMEOUT);
            store.read(TIMEOUT);
        }
        assertThat(azure.requests.get(1).head()).doesNotContainIgnoringCase("Cookie", "Accept-Encoding", "Upgrade");
    }

    /** Azure demands it, and Azurite does not. */
    @Test
    void theCreationOfAContainerHasALength() throws Exception {
        azure.script = request -> request.reply(
                azure.requests.size() == 1
                        ? SocketAzure.answer(404, "x-ms-error-code: ContainerNotFound", "")
                        : azure.apply(request));
        LeaseClient.open(uri("http", azure.port()) + "&create=true").close();
        assertThat(azure.requests.get(1).head()).contains("restype=container", "Content-Length: 0");
    }

    @Test
    void aWriteWithoutAConnectionIsUnavailable() throws Exception {
        try (Socket deaf = new Socket()) {
            deaf.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (ManifestStore store = AzureBlobManifestStore.open(uri("http", deaf.getLocalPort()))) {
                assertThatThrownBy(() -> write(store))
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasRootCauseInstanceOf(ConnectException.class);
            }
        }
    }

    @Test
    void anAnswerThatTricklesEndsAtTheTimeout() throws Exception {
        try (ManifestStore store = open()) {
            store.read(TIMEOUT);
            azure.script = request -> {
                request.reply("HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n");
                while (true) {
                    request.reply("x");
                    Thread.sleep(50);
                }
            };
            assertThatThrownBy(() -> store.read(SHORT)).hasMessageContaining("no answer within");
            assertThat(azure.ended.tryAcquire(5, SECONDS)).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void aHandshakeThatTricklesEndsAtTheTimeout() throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                ManifestStore store = AzureBlobManifestStore.open(uri("https", listener.getLocalPort()))) {
            Future<?> read = threads.submit(() -> store.read(Duration.ofSeconds(5)));
            try (Socket connection = listener.accept()) {
                connection.getOutputStream().write(new byte[] {22, 3, 3, 16, 0}); // a record of 4 KiB begins
                assertThatThrownBy(() -> {
                            for (int i = 0; i < 200; i++) {
                                connection.getOutputStream().write(0);
                                Thread.sleep(50);
                            }
                        })
                        .isInstanceOf(IOException.class);
            }
            assertThatThrownBy(read::get).hasMessageContaining("no answer within");
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX)
    void aConnectKeepsItsWholeTimeoutAndNoMore() throws Exception {
        try (FullListener full = new FullListener("127.0.0.1", 0);
                // one call at a time
                ManifestStore store = AzureBlobManifestStore.open(uri("http", full.port()) + "&max-connections=3")) {
            assertThatThrownBy(() -> store.read(SHORT)).hasMessageContaining("cannot read");
            Future<Optional<String>> write = threads.submit(() -> write(store));
            Thread.sleep(2500);
            try (Socket connection = full.acceptNext()) {
                assertThat(connection.getInputStream().readNBytes(3))
                        .asString(ISO_8859_1)
                        .isEqualTo("PUT");
                connection
                        .getOutputStream()
                        .write(SocketAzure.answer(201, "ETag: 1", "").getBytes(ISO_8859_1));
                assertThat(write.get()).contains("1");
            }
        }
    }
}
