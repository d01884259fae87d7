package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.NoAuthException;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS and SASL, on servers that are set up for them. */
class SecureTest {

    private static final String PASSWORD = "only-for-this-test";

    /** On by default, and then DIGEST-MD5 is off; Kerberos needs a server of its own. */
    private static final String FIPS = "zookeeper.fips-mode";

    @TempDir
    Path directory;

    /** The server's options. */
    private static List<String> tls(Certificates certificates, String clientAuth) {
        return List.of(
                "-Dzookeeper.serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
                "-Dzookeeper.ssl.keyStore.location=" + certificates.issue("server"),
                "-Dzookeeper.ssl.trustStore.location=" + certificates.authority(),
                "-Dzookeeper.ssl.clientAuth=" + clientAuth);
    }

    @Test
    void aSecurePortIsReachedOnlyByWhoTrustsItsCertificate() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("certificates"));
        Certificates strange = Certificates.in(directory.resolve("strange"));
        int port = ServerProcess.freePort();
        List<String> secure = List.of("secureClientPort=" + port, "secureClientPortAddress=127.0.0.1");
        String uri = "zookeeper://127.0.0.1:" + port + "?tls=on&connect-timeout=15s&tls-ca=";
        try (TestServer server =
                TestServer.start(directory, ServerProcess.freePort(), tls(certificates, "none"), secure)) {
            requireLease(uri + certificates.authority());
            requireRefusal(uri + strange.authority(), "SSLHandshakeException");
            assertThat(server.process().isRunning()).isTrue();
        }
    }

    private static void requireLease(String uri) throws InterruptedException {
        try (LeaseClient leases = LeaseClient.open(uri);
                Lease lease = leases.acquire("k")) {
            assertThat(lease.isHeld()).isTrue();
        }
    }

    /** The application has set its client up as the URI would. */
    private static void requireOwnSessionsBesideCurator(String uri) throws Exception {
        try (CuratorFramework curator =
                ZooKeeperProviderFactory.client(ProviderSettings.parse(uri)).build()) {
            curator.start();
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(ZooKeeperLeases.using(curator))
                    .open()) {
                curator.getZookeeperClient().getZooKeeper().close();
                leases.tryAcquire("beside-curator").orElseThrow().release();
            }
        }
    }

    private static void requireRefusal(String uri, String cause) {
        assertThatThrownBy(() -> LeaseClient.open(uri.replace("15s", "2s")))
                .as(uri)
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining(cause);
    }

    @Test
    @Tag("slow")
    void aServerThatAsksForCertificatesIsReachedOnlyWithOneThatItTrusts() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("certificates"));
        Path client = certificates.issue("client");
        Path stranger = Certificates.in(directory.resolve("strange")).issue("client");
        int port = ServerProcess.freePort();
        List<String> secure = List.of("secureClientPort=" + port, "secureClientPortAddress=127.0.0.1");
        String anonymous =
                "zookeeper://127.0.0.1:" + port + "?tls=on&connect-timeout=15s&tls-ca=" + certificates.authority();
        try (TestServer server =
                TestServer.start(directory, ServerProcess.freePort(), tls(certificates, "need"), secure)) {
            requireLease(anonymous + "&tls-cert=" + client + "&tls-key=" + client);
            requireOwnSessionsBesideCurator(anonymous + "&tls-cert=" + client + "&tls-key=" + client);
            requireRefusal(anonymous, "cert");
            requireRefusal(anonymous + "&tls-cert=" + stranger + "&tls-key=" + stranger, "cert");
            assertThat(server.process().isRunning()).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void hostsWithACertificateEachShareTheirKeys() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("certificates"));
        int port = ServerProcess.freePort();
        List<String> secure = List.of("secureClientPort=" + port, "secureClientPortAddress=127.0.0.1");
        Map<String, String> uris = new HashMap<>();
        for (String host : List.of("one", "two", "three")) {
            uris.put(
                    host,
                    "zookeeper://127.0.0.1:%d?tls=on&connect-timeout=15s&tls-ca=%s&tls-cert=%3$s&tls-key=%3$s"
                            .formatted(port, certificates.authority(), certificates.issue(host)));
        }
        try (TestServer server =
                        TestServer.start(directory, ServerProcess.freePort(), tls(certificates, "need"), secure);
                ZooKeeper operator = Opened.admin(server)) {
            requireLease(uris.get("one"));
            requireLease(uris.get("two"));

            List<ACL> two = new ArrayList<>();
            Stream.of("one", "two").forEach(host -> two.add(new ACL(Perms.ALL, new Id("x509", "CN=" + host))));
            operator.create("/named", new byte[0], two, CreateMode.PERSISTENT);
            requireLease(uris.get("one") + "&namespace=named");
            requireLease(uris.get("two") + "&namespace=named");
            requireRefusal(uris.get("three") + "&namespace=named", "NoAuth");
            requireClosedRecord(operator, "/named", "k");

            requireLease(uris.get("one") + "&namespace=earlier&acl=creator"); // protects the namespace
            try (LeaseClient leases = LeaseClient.open(uris.get("one") + "&namespace=earlier")) {
                leases.acquire("new").release();
            }
            requireClosedRecord(operator, "/earlier", "new");
        }
    }

    private static void requireClosedRecord(ZooKeeper stranger, String root, String key) {
        assertThatThrownBy(() -> stranger.getData(new Layout(root).pathOf(key), false, null))
                .isInstanceOf(NoAuthException.class);
    }

    @Test
    void saslAuthenticatesWithTheNamedSection() throws Exception {
        Path jaas = Files.writeString(
                directory.resolve("jaas.conf"),
                "Server { " + DigestLoginModule.class.getName() + " required user_app=\"" + PASSWORD + "\"; };\n");
        List<String> sasl = List.of(
                "-Djava.security.auth.login.config=" + jaas,
                "-D" + FIPS + "=false",
                "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
        Configuration before = Configuration.getConfiguration();
        try (TestServer server = TestServer.start(directory, ServerProcess.freePort(), sasl, List.of())) {
            Configuration.setConfiguration(new Sections());
            System.setProperty(FIPS, "false");
            String address = "zookeeper://127.0.0.1:" + server.port() + "?connect-timeout=15s";
            try (LeaseClient leases = LeaseClient.open(address + "&sasl=Leases");
                    Lease lease = leases.acquire("k")) {
                assertThat(lease.isHeld()).isTrue();
            }
            requireOwnSessionsBesideCurator(address + "&sasl=Leases");
            assertThatThrownBy(() -> LeaseClient.open(address))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("ACL");
            assertThatThrownBy(() -> LeaseClient.open(address + "&sasl=Wrong"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("refused to authenticate");
        } finally {
            Configuration.setConfiguration(before);
            System.clearProperty(FIPS);
        }
    }

    /** The JAAS configuration of a client. */
    private static final class Sections extends Configuration {
        @Override
        public AppConfigurationEntry[] getAppConfigurationEntry(String name) {
            Map<String, String> user = Map.of("username", "app", "password", name.equals("Wrong") ? "wrong" : PASSWORD);
            return name.equals("Leases") || name.equals("Wrong")
                    ? new AppConfigurationEntry[] {
                        new AppConfigurationEntry(
                                DigestLoginModule.class.getName(), LoginModuleControlFlag.REQUIRED, user)
                    }
                    : null;
        }
    }
}
