package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The TLS settings, against a server that asks clients for a certificate. */
@Tag("integration")
class TlsTest {

    @TempDir
    private static Path keys;

    private static Certificates known;
    private static Certificates strange;
    private static Path client;
    private static Path stranger;

    @TempDir
    private Path directory;

    private SSLServerSocket server;

    @BeforeAll
    static void sign() {
        known = Certificates.in(keys.resolve("known"));
        strange = Certificates.in(keys.resolve("strange"));
        client = known.issue("client");
        stranger = strange.issue("client");
    }

    @BeforeEach
    void listen() throws IOException {
        server = (SSLServerSocket) tls(known.authority(), client, "")
                .context()
                .getServerSocketFactory()
                .createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        server.setNeedClientAuth(true);
        Thread greeting = new Thread(this::greet, "greeting");
        greeting.setDaemon(true);
        greeting.start();
    }

    private void greet() {
        while (!server.isClosed()) {
            try (Socket accepted = server.accept()) {
                accepted.getOutputStream().write('!');
            } catch (IOException e) {
                // The client is refused, or the test is over.
            }
        }
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    private static Tls tls(Path authority, Path identity, String more) {
        return Tls.required(ProviderSettings.parse(
                "x:?tls-ca=" + authority + "&tls-cert=" + identity + "&tls-key=" + identity + more));
    }

    /** Whether the server greets who expects a server of that name. */
    private int connect(SSLContext context, String name) throws IOException {
        Socket plain = new Socket(InetAddress.getLoopbackAddress(), server.getLocalPort());
        try (SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(plain, name, server.getLocalPort(), true)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(parameters);
            return socket.getInputStream().read();
        }
    }

    private void requireGreeting(Tls tls) throws IOException {
        assertThat(connect(tls.context(), "localhost")).isEqualTo('!');
    }

    private void requireRefusal(Tls tls) {
        assertThatThrownBy(() -> connect(tls.context(), "localhost")).isInstanceOf(IOException.class);
    }

    @Test
    void bothSidesShowACertificateThatTheOtherTrusts() throws IOException {
        requireGreeting(tls(known.authority(), client, ""));
        requireRefusal(tls(known.authority(), stranger, ""));
        requireRefusal(tls(strange.authority(), client, ""));
        requireRefusal(Tls.required(ProviderSettings.parse("x:?tls-ca=" + known.authority())));
    }

    @Test
    void verifyCaChecksNoNameAndVerifyNoneChecksNothing() throws IOException {
        assertThatThrownBy(() -> connect(tls(known.authority(), client, "").context(), "other.invalid"))
                .isInstanceOf(SSLException.class);
        assertThat(connect(tls(known.authority(), client, "&tls-verify=ca").context(), "other.invalid"))
                .isEqualTo('!');
        requireRefusal(tls(strange.authority(), client, "&tls-verify=ca"));
        requireGreeting(tls(strange.authority(), client, "&tls-verify=none"));
    }

    @Test
    void renewedFilesCountFromTheNextConnection() throws IOException {
        Path authority = Files.copy(strange.authority(), directory.resolve("ca.pem"));
        Path identity = Files.copy(stranger, directory.resolve("me.pem"));
        Tls tls = tls(authority, identity, "");
        requireRefusal(tls);
        Files.copy(known.authority(), authority, StandardCopyOption.REPLACE_EXISTING);
        requireRefusal(tls);
        Files.copy(client, identity, StandardCopyOption.REPLACE_EXISTING);
        requireGreeting(tls);
        Files.delete(authority);
        Files.writeString(identity, "half a fi");
        requireGreeting(tls);
    }

    @Test
    void anApplicationMayPassAnSslContext() throws IOException {
        SSLContext context = tls(known.authority(), client, "").context();
        ProviderSettings settings = ProviderSettings.of("x").sslContext(context).build();
        requireGreeting(Tls.of(settings).orElseThrow());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.of(ProviderSettings.of("x")
                        .sslContext(context)
                        .set("tls-ca", "ca.pem")
                        .build()))
                .withMessageContaining("'tls-ca' is given, but the application passes an SSLContext");
        List<Setting<?>> withoutTls = List.of();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings.requireOnly(withoutTls))
                .withMessageContaining("'x:' has no TLS");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            tls-ca=/ca.pem                                     | 'tls-ca' is given, but 'tls' is 'off'; needed: tls=on
            tls-verify=none                                    | 'tls-verify' is given, but 'tls' is 'off'; needed: tls=on
            tls=on&tls-cert=/c.pem                             | one is missing; needed: both or none
            tls=on&tls-ca=/no/such.pem                         | 'tls-ca' is '/no/such.pem', which cannot be read
            tls=on&tls-cert=/no/c.pem&tls-key=/no/k.pem        | 'tls-cert' is '/no/c.pem', which cannot be read
            """)
    void whatDoesNotFitTogetherIsRefused(String query, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.of(ProviderSettings.parse("x:?" + query)))
                .withMessageContaining(message);
    }

    @Test
    void aDamagedKeyIsRefusedByName() throws IOException {
        Path key = Files.writeString(
                directory.resolve("old.key"), "-----BEGIN RSA PRIVATE KEY-----\nMIIB\n-----END RSA PRIVATE KEY-----\n");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.of(ProviderSettings.parse("x:?tls=on&tls-cert=" + client + "&tls-key=" + key)))
                .withMessageContaining("'tls-key' is '" + key + "'")
                .withMessageContaining("'BEGIN RSA PRIVATE KEY' is damaged, or is not the EC key of the certificate");
    }
}
