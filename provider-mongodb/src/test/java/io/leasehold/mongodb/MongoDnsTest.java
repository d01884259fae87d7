package io.leasehold.mongodb;

import static org.awaitility.Awaitility.await;

import com.mongodb.spi.dns.InetAddressResolver;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.servers.ImitatedDns;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.Certificates;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With TLS, the driver wants the name of an IP address for each connection. */
@Tag("servers")
class MongoDnsTest {

    @Test
    void aReverseLookupIsUsedButNotAwaited(@TempDir Path directory) throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("tls"));
        try (RunningServer server = new MongoLauncher(directory)
                .options(
                        "--tlsMode=requireTLS",
                        "--tlsCertificateKeyFile=" + certificates.issue("server"),
                        "--tlsCAFile=" + certificates.authority(),
                        "--tlsAllowConnectionsWithoutCertificates")
                .start()) {
            ImitatedDns.run(directory, Application.class, server.uri() + "?tls-ca=" + certificates.authority());
        }
    }

    /** Hides the resolver that these tests register with the driver. */
    private static final class WithoutLoopbackDns extends ClassLoader {
        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return name.endsWith("InetAddressResolverProvider")
                    ? Collections.emptyEnumeration()
                    : super.getResources(name);
        }
    }

    static final class Application {
        private Application() {}

        public static void main(String[] uri) throws Exception {
            Thread.currentThread().setContextClassLoader(new WithoutLoopbackDns());
            Runnable answer = ImitatedDns.holdReverseLookups();
            try (LeaseClient leases = LeaseClient.open(uri[0])) {
                leases.acquire("k").release();
            }

            InetAddressResolver names = new MongoUri(ProviderSettings.parse(uri[0]))
                    .clientSettings()
                    .getInetAddressResolver();
            names.lookupByName("127.0.0.1");
            answer.run();
            await("the name, which a certificate may need")
                    .until(() ->
                            names.lookupByName("127.0.0.1").get(0).getHostName().equals("localhost"));
        }
    }
}
