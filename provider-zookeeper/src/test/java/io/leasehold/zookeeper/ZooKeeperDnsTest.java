package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.servers.ImitatedDns;
import io.leasehold.tck.ServerProcess;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.SaslServerPrincipal;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reverse lookup can take many seconds, and ZooKeeper's client makes it while the connect timeout runs. */
class ZooKeeperDnsTest {

    private static final String JAAS = """
            Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="test"; };
            Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="app" password="test"; };
            Leases { org.apache.zookeeper.server.auth.DigestLoginModule required username="app" password="test"; };
            Kerberos { com.sun.security.auth.module.Krb5LoginModule required; };
            """;

    @Test
    void onlyKerberosNeedsReverseLookups(@TempDir Path directory) throws Exception {
        Path jaas = Files.writeString(directory.resolve("jaas.conf"), JAAS);
        List<String> sasl = List.of(
                "-Djava.security.auth.login.config=" + jaas,
                "-Dzookeeper.fips-mode=false",
                "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
        try (TestServer server = TestServer.start(directory, ServerProcess.freePort(), sasl, List.of())) {
            ImitatedDns.run(directory, Application.class, Integer.toString(server.port()), jaas.toString());
        }
    }

    static final class Application {
        private Application() {}

        public static void main(String[] arguments) throws Exception {
            Class.forName(
                    "org.apache.zookeeper.ZooKeeper"); // looks up this machine for its log, before any timeout runs
            AtomicInteger lookups = ImitatedDns.countReverseLookups();
            String uri = "zookeeper://127.0.0.1:" + arguments[0];
            ZKClientConfig beforeJaas =
                    ZooKeeperProviderFactory.client(ProviderSettings.parse(uri)).getZkClientConfig();

            acquire(uri);
            acquire("zookeeper://gone.test,store.test:" + arguments[0]);
            assertThat(lookups).as("reverse lookups without SASL").hasValue(0);

            System.setProperty("zookeeper.fips-mode", "false");
            System.setProperty("java.security.auth.login.config", arguments[1]);
            Configuration.setConfiguration(null);
            String needsLogin = uri + "?namespace=closed&acl=creator";
            acquire(needsLogin);
            acquire(needsLogin + "&sasl=Leases");
            System.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, "Leases");
            acquire(needsLogin);
            assertThat(lookups).as("reverse lookups with a password").hasValue(0);

            beforeJaas.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, "Kerberos");
            assertThat(beforeJaas.isSaslClientEnabled()).isTrue();
            assertThat(principal(beforeJaas)).isEqualTo("zookeeper/localhost");
            assertThat(lookups).as("reverse lookups with Kerberos").hasPositiveValue();
            beforeJaas.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, "zk/all");
            assertThat(principal(beforeJaas)).isEqualTo("zk/all");
        }

        private static void acquire(String uri) throws InterruptedException {
            try (LeaseClient leases = LeaseClient.open(uri)) {
                leases.acquire("k").release();
            }
        }

        private static String principal(ZKClientConfig configuration) throws ReflectiveOperationException {
            Method find = SaslServerPrincipal.class.getDeclaredMethod(
                    "getServerPrincipal", InetSocketAddress.class, ZKClientConfig.class);
            find.setAccessible(true);
            return (String) find.invoke(null, new InetSocketAddress("127.0.0.1", 2181), configuration);
        }
    }
}
