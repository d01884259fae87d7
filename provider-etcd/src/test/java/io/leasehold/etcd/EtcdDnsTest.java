package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.servers.ImitatedDns;
import io.leasehold.tck.FaultProxy;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The name of a member does not resolve, as that of a pod that is down. */
@Tag("servers")
class EtcdDnsTest {

    @Test
    void openingGivesUpEarlyOnlyIfNoNameResolves(@TempDir Path directory) throws Exception {
        try (EtcdNode node = EtcdNode.alone(directory)) {
            ImitatedDns.run(
                    directory,
                    Application.class,
                    Integer.toString(node.address().getPort()));
        }
    }

    static final class Application {

        /** Longer than the test waits. */
        private static final String TIMEOUT = "?connect-timeout=10m";

        private Application() {}

        public static void main(String[] port) throws Exception {
            assertThatThrownBy(() -> LeaseClient.open("etcd://typo-1.test,typo-2.test" + TIMEOUT))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasRootCauseInstanceOf(UnknownHostException.class);

            ImitatedDns.neverAnswer("silent.test");
            open("silent.test", Integer.parseInt(port[0]));

            try (FaultProxy late = FaultProxy.to(new InetSocketAddress("127.0.0.1", Integer.parseInt(port[0])))) {
                late.refuseConnections();
                CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS).execute(late::heal);
                open("gone.test", late.address().getPort());
            }
        }

        /** Repeats the absent member, because the client begins with a random one. */
        private static void open(String absent, int port) {
            LeaseClient.open("etcd://" + (absent + ",").repeat(100) + "store.test:" + port + TIMEOUT)
                    .close();
        }
    }
}
