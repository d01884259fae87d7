package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.Tls;
import io.leasehold.servers.AzuriteLauncher;
import io.leasehold.servers.FullListener;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.Certificates;
import java.io.IOException;
import java.net.Authenticator;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Logs in to Azurite over TLS, from a JVM that logs everything but HttpClient's debug log. That JVM knows no host names but those of its own file, and each address for tokens
 * leads to a server of this test.
 */
@Tag("servers")
@Tag("slow")
class AzureBlobLoginTest {

    private static final String PROOF = "proof-of-the-identity";
    private static final String TOKEN = base64("{\"alg\":\"none\"}") + "."
            + base64(
                    "{\"aud\":\"https://storage.azure.com\",\"iss\":\"https://sts.windows.net/t/\",\"iat\":1,\"nbf\":1,\"exp\":9999999999}")
            + ".c2ln";

    @TempDir
    private static Path directory;

    private static Path authority;
    private static String certificate;
    private static RunningServer azurite;

    private final List<String> asked = new CopyOnWriteArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private HttpServer host;
    private HttpsServer entra;
    private volatile boolean isKnown = true;
    private String addresses = "127.0.0.1 localhost other.invalid\n";

    /** Takes a lease, and waits until the client's threads have ended. */
    static final class Program {
        public static void main(String[] uri) throws InterruptedException {
            Set<Thread> before = Thread.getAllStackTraces().keySet();
            if (Boolean.getBoolean("authenticator")) {
                Authenticator.setDefault(new Authenticator() {
                    @Override
                    protected PasswordAuthentication getPasswordAuthentication() {
                        return new PasswordAuthentication("a", new char[] {'b'});
                    }
                });
            }
            System.out.println("loaded settings: "
                    + new AzureBlobProviderFactory().settings().size());
            try (LeaseClient leases = LeaseClient.open(uri[0]);
                    Lease lease = leases.acquire("key", Duration.ofMinutes(1))) {
                System.out.println("holds the lease");
            }
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (!before.contains(thread)) {
                    thread.join(10_000);
                    System.out.println((thread.isAlive() ? "thread left: " : "ended: ") + thread.getName());
                }
            }
        }
    }

    @BeforeAll
    static void start() {
        Certificates certificates = Certificates.in(directory.resolve("tls"));
        authority = certificates.authority();
        certificate = certificates.issue("server").toString();
        azurite = new AzuriteLauncher(directory, "test")
                .options("--cert", certificate, "--key", certificate, "--oauth", "basic")
                .start();
    }

    @AfterAll
    static void stop() {
        azurite.close();
    }

    @BeforeEach
    void startIssuers() throws IOException {
        host = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        entra = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        entra.setHttpsConfigurator(new HttpsConfigurator(Tls.required(ProviderSettings.of("https")
                        .set("tls-cert", certificate)
                        .set("tls-key", certificate)
                        .build())
                .context()));
        for (HttpServer issuer : List.of(host, entra)) {
            issuer.createContext("/", this::issue);
            issuer.start();
        }
        environment.put(
                "AZURE_POD_IDENTITY_AUTHORITY_HOST",
                "http://127.0.0.1:" + host.getAddress().getPort() + "/vm");
        environment.put(
                "AZURE_AUTHORITY_HOST",
                "https://localhost:" + entra.getAddress().getPort());
    }

    @AfterEach
    void stopIssuers() {
        host.stop(0);
        entra.stop(0);
    }

    private void issue(HttpExchange exchange) throws IOException {
        try (exchange) {
            asked.add(exchange.getRequestURI() + " "
                    + exchange.getRequestHeaders().values()
                    + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            byte[] answer = (isKnown
                            ? "{\"access_token\":\"" + TOKEN
                                    + "\",\"token_type\":\"Bearer\",\"expires_in\":3600,\"expires_on\":\"9999999999\"}"
                            : "{\"error\":\"invalid_request\",\"error_description\":\"Identity not found\"}")
                    .getBytes(UTF_8);
            exchange.sendResponseHeaders(isKnown ? 200 : 400, answer.length);
            exchange.getResponseBody().write(answer);
        }
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(UTF_8));
    }

    private static String uri() {
        return "azure-blob://local/test?create=true&connect-timeout=1m&endpoint=https://127.0.0.1:" + azurite.port()
                + "/local&tls-ca=" + authority;
    }

    private String run(String uri, String... options) throws Exception {
        Path log = Files.createTempFile(directory, "program", ".log");
        Path hosts = Files.writeString(directory.resolve("hosts"), addresses);
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                // the runtime of build/package has these, but no java.desktop
                "--limit-modules=java.logging,java.management,java.sql,jdk.crypto.ec,jdk.net,jdk.unsupported",
                "-Djdk.net.hosts.file=" + hosts,
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=trace",
                "-Dorg.slf4j.simpleLogger.log.org.apache.hc=info",
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(List.of(options));
        command.addAll(List.of(Program.class.getName(), uri));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        String output = Files.readString(log);
        assertThat(output).doesNotContain(TOKEN, PROOF, AzuriteLauncher.KEY, ScriptedAzure.SIGNATURE, "thread left");
        return output;
    }

    @Test
    void aVirtualMachineUsesItsManagedIdentity() throws Exception {
        assertThat(run(uri() + "&identity=managed&client-id=chosen")).contains("holds the lease");
        assertThat(asked)
                .singleElement()
                .asString()
                .contains("/metadata/identity/oauth2/token", "client_id=chosen", "storage.azure.com");
    }

    @Test
    void anAppServiceUsesItsManagedIdentity() throws Exception {
        environment.put(
                "IDENTITY_ENDPOINT", "http://127.0.0.1:" + host.getAddress().getPort() + "/app");
        environment.put("IDENTITY_HEADER", PROOF);
        assertThat(run(uri() + "&identity=managed")).contains("holds the lease");
        assertThat(asked).singleElement().asString().startsWith("/app").contains(PROOF);
    }

    @Test
    void aPodUsesItsWorkloadIdentity() throws Exception {
        Path file = Files.writeString(directory.resolve("federated"), PROOF);
        environment.putAll(Map.of(
                "AZURE_FEDERATED_TOKEN_FILE", file.toString(), "AZURE_TENANT_ID", "tenant", "AZURE_CLIENT_ID", "pod"));
        assertThat(run(uri() + "&identity=workload")).contains("holds the lease");
        assertThat(asked)
                .singleElement()
                .asString()
                .contains("/tenant/oauth2/v2.0/token", "client_id=pod", "client_assertion=" + PROOF);
    }

    @Test
    void anUnknownIdentityIsNamed() throws Exception {
        isKnown = false;
        assertThat(run(uri() + "&identity=managed")).containsPattern("LeaseUnavailableException.*Identity not found");
    }

    @Test
    void aTokenIsNeverSentWithoutTls() throws Exception {
        assertThat(run(uri().replace("https:", "http:").replaceFirst("tls-ca=.*", "identity=managed")))
                .contains("needed with an identity");
        assertThat(asked).isEmpty();
    }

    @Test
    void withoutCredentialsNobodyIsAskedAndTheFactoryLoadsNoSdk() throws Exception {
        String output = run(uri(), "-verbose:class");
        assertThat(output).contains("has no credentials");
        assertThat(output.substring(0, output.indexOf("loaded settings"))).doesNotContain(" com.azure.", " reactor.");
        assertThat(asked).isEmpty();
    }

    @Test
    void aConnectionStringComesFromTheEnvironment() throws Exception {
        environment.put(
                "AZURE_STORAGE_CONNECTION_STRING",
                "AccountName=local;AccountKey=" + AzuriteLauncher.KEY + ";BlobEndpoint=https://127.0.0.1:"
                        + azurite.port() + "/local");
        assertThat(run("azure-blob:///test?create=true&tls-ca=" + authority)).contains("holds the lease");
    }

    @Test
    void aRejectedSignatureIsInNoLog() throws Exception {
        environment.put(
                "AZURE_STORAGE_SAS_TOKEN", "sv=2021-12-02&sr=c&sp=rw&se=2100-01-01&sig=" + ScriptedAzure.SIGNATURE);
        assertThat(run(uri())).contains("Azure answers 403");
    }

    @Test
    void theCertificateAndTheNameOfTheServerAreChecked() throws Exception {
        environment.put("AZURE_STORAGE_KEY", AzuriteLauncher.KEY);
        assertThat(run(uri().replaceFirst("&tls-ca=.*", ""))).contains("SSLHandshakeException", "certification path");
        assertThat(run(uri().replace("127.0.0.1", "other.invalid")))
                .contains("SSLHandshakeException", "matching other.invalid");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void addressesThatRefuseOrStaySilentArePassedOver() throws Exception {
        environment.put("AZURE_STORAGE_KEY", AzuriteLauncher.KEY);
        addresses = "127.0.0.2 localhost\n127.0.0.3 localhost\n127.0.0.4 localhost\n127.0.0.1 localhost\n";
        try (FullListener first = new FullListener("127.0.0.2", azurite.port());
                FullListener third = new FullListener("127.0.0.4", azurite.port())) {
            assertThat(run(uri().replace("127.0.0.1", "localhost"))).contains("holds the lease");
        }
    }

    private String runBehind(TunnelProxy proxy, String uri, String... options) throws Exception {
        List<String> all = new ArrayList<>(
                List.of("-Dhttps.proxyHost=127.0.0.1", "-Dhttps.proxyPort=" + proxy.port(), "-Dhttp.nonProxyHosts="));
        all.addAll(List.of(options));
        return run(uri, all.toArray(String[]::new));
    }

    @Test
    void theRefusalOfAProxyIsNoAnswerOfAzure() throws Exception {
        environment.put("AZURE_STORAGE_KEY", AzuriteLauncher.KEY);
        try (TunnelProxy proxy = new TunnelProxy(azurite.port())) {
            proxy.login = "Basic YTpi";
            assertThat(runBehind(proxy, uri().replace("=1m", "=10s"), "-Dhttps.proxyUser=a", "-Dhttps.proxyPassword=c"))
                    .containsPattern("LeaseUnavailableException.*the proxy answers 407; check https.proxyUser");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aProxyGetsThePasswordOfTheAuthenticator(boolean keepsConnection) throws Exception {
        environment.put("AZURE_STORAGE_KEY", AzuriteLauncher.KEY);
        try (TunnelProxy proxy = new TunnelProxy(azurite.port())) {
            proxy.login = "Basic YTpi";
            proxy.keepsConnection = keepsConnection;
            assertThat(runBehind(proxy, uri(), "-Dauthenticator=true", "-Djdk.http.auth.tunneling.disabledSchemes="))
                    .contains("holds the lease");
        }
    }

    @Test
    void theTokensOfTheHostComePastTheProxy() throws Exception {
        try (TunnelProxy proxy = new TunnelProxy(azurite.port())) {
            assertThat(runBehind(
                            proxy,
                            uri() + "&identity=managed",
                            "-Dhttp.proxyHost=127.0.0.1",
                            "-Dhttp.proxyPort=" + proxy.port()))
                    .contains("holds the lease");
            assertThat(proxy.requests).isNotEmpty().allMatch(request -> request.startsWith("CONNECT"));
        }
    }

    @Test
    void aProxyGetsItsPassword() throws Exception {
        environment.put("AZURE_STORAGE_KEY", AzuriteLauncher.KEY);
        try (TunnelProxy proxy = new TunnelProxy(azurite.port())) {
            assertThat(run(
                            uri(),
                            "-Dhttps.proxyHost=127.0.0.1",
                            "-Dhttps.proxyPort=" + proxy.port(),
                            "-Dhttp.nonProxyHosts=",
                            "-Dhttps.proxyUser=a",
                            "-Dhttps.proxyPassword=b"))
                    .contains("holds the lease");
            assertThat(proxy.requests)
                    .first()
                    .asString()
                    .startsWith("CONNECT 127.0.0.1:" + azurite.port())
                    .contains("Proxy-Authorization: Basic YTpi");
        }
    }

    @Test
    void theProxyOfTheJvmIsUsed() throws Exception {
        environment.put("AZURE_STORAGE_KEY", AzuriteLauncher.KEY);
        try (TunnelProxy proxy = new TunnelProxy(azurite.port())) {
            assertThat(run(
                            uri(),
                            "-Dhttps.proxyHost=127.0.0.1",
                            "-Dhttps.proxyPort=" + proxy.port(),
                            "-Dhttp.nonProxyHosts="))
                    .contains("holds the lease");
            assertThat(proxy.requests).first().asString().startsWith("CONNECT 127.0.0.1:" + azurite.port());
        }
    }
}
