package io.leasehold.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.servers.FailureLogs;
import io.leasehold.spi.DaemonThreads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which settings send each store over HTTPS through a proxy, as its README says. The store begins TLS either at its endpoint, or in a tunnel to it. */
@Tag("slow")
class HttpsProxyTest {

    private static final int TLS_HANDSHAKE = 22;

    private static final Map<String, String> URIS = Map.of(
            "s3", "s3://leases?endpoint=https://%s",
            "dynamodb", "dynamodb:leases?endpoint=https://%s",
            "azure", "azure-blob://account/leases?endpoint=https://%s/account",
            "kubernetes", "kubernetes://:token@%s/jobs",
            "etcd", "etcd://%s?tls=on");

    @TempDir
    private Path home;

    private final CompletableFuture<String> route = new CompletableFuture<>();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            s3         | http.proxyHost                                        | true
            s3         | HTTP_PROXY                                            | true
            s3         | HTTP_PROXY NO_PROXY                                   | false
            s3         | http.proxyHost http.nonProxyHosts                     | false
            s3         | https.proxyHost HTTPS_PROXY                           | false
            dynamodb   | http.proxyHost                                        | true
            dynamodb   | HTTP_PROXY                                            | true
            dynamodb   | HTTP_PROXY NO_PROXY                                   | false
            dynamodb   | http.proxyHost http.nonProxyHosts                     | false
            dynamodb   | https.proxyHost HTTPS_PROXY                           | false
            azure      | https.proxyHost                                       | true
            azure      | https.proxyHost http.nonProxyHosts                    | false
            azure      | http.proxyHost HTTP_PROXY HTTPS_PROXY                 | false
            kubernetes | https.proxyHost                                       | true
            kubernetes | https.proxyHost http.nonProxyHosts                    | false
            kubernetes | http.proxyHost HTTP_PROXY HTTPS_PROXY                 | false
            etcd       | http.proxyHost https.proxyHost HTTP_PROXY HTTPS_PROXY | false
            """)
    void theRouteIsThatOfTheReadme(String store, String settings, boolean takesProxy) throws Exception {
        try (ServerSocket endpoint = listen(false);
                ServerSocket proxy = listen(true)) {
            String address = "127.0.0.1:" + endpoint.getLocalPort();
            ProcessBuilder builder = new ProcessBuilder(RunningCommand.commandLine(
                            "inspect", "--provider", URIS.get(store).formatted(address), "k"))
                    .redirectErrorStream(true)
                    .redirectOutput(FailureLogs.newLog("leasehold-inspect").toFile());
            configure(builder.environment(), settings, proxy.getLocalPort());
            Process command = builder.start();
            try {
                var unused = command.onExit().thenRun(() -> route.complete("none"));
                assertThat(route.get(1, TimeUnit.MINUTES))
                        .isEqualTo(takesProxy ? "CONNECT " + address + " HTTP/1.1" : "direct");
            } finally {
                command.destroyForcibly().waitFor();
            }
        }
    }

    private void configure(Map<String, String> environment, String settings, int proxyPort) {
        environment.keySet().removeIf(name -> !name.equals("PATH"));
        environment.putAll(Map.of(
                "HOME", home.toString(),
                "AWS_EC2_METADATA_DISABLED", "true",
                "AWS_REGION", "eu-west-1",
                "AWS_ACCESS_KEY_ID", "test",
                "AWS_SECRET_ACCESS_KEY", "test",
                "AZURE_STORAGE_KEY", "dGVzdA=="));
        StringBuilder options = new StringBuilder("-Dhttp.nonProxyHosts="); // by default, the JDK exempts loopback
        for (String name : settings.split(" ", -1)) {
            switch (name) {
                case "HTTP_PROXY", "HTTPS_PROXY" -> environment.put(name, "http://127.0.0.1:" + proxyPort);
                case "NO_PROXY" -> environment.put(name, "127.0.0.1");
                case "http.nonProxyHosts" -> options.append(" -Dhttp.nonProxyHosts=127.0.0.1");
                default ->
                    options.append(" -D%s=127.0.0.1 -D%s=%d".formatted(name, name.replace("Host", "Port"), proxyPort));
            }
        }
        environment.put("JAVA_TOOL_OPTIONS", options.toString());
    }

    private ServerSocket listen(boolean isProxy) throws IOException {
        ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        DaemonThreads.start("listener", () -> {
            try (Socket client = server.accept()) {
                BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
                String way = "direct";
                if (isProxy) {
                    way = in.lines().takeWhile(line -> !line.isEmpty()).toList().get(0);
                    client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(ISO_8859_1));
                }
                route.complete(in.read() == TLS_HANDSHAKE ? way : way + " without TLS");
            } catch (IOException e) {
                route.completeExceptionally(e);
            }
        });
        return server;
    }
}
