package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClock;
import io.leasehold.ProviderSettings;
import io.leasehold.etcd.EtcdProviderFactory.Settings;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
class EtcdQuietStartTest {

    @Test
    void aNewClusterWithTheCompactionFlagGetsNoWarningEvenIfAMemberIsDown(@TempDir Path directory) {
        try (EtcdNode node = EtcdNode.alone(directory, "--auto-compaction-retention=1h")) {
            Settings settings =
                    new Settings(ProviderSettings.parse(node.uri() + ",127.0.0.1:" + ServerProcess.freePort()));
            try (EtcdConnection connection = EtcdConnection.to(settings, LeaseClock.system())) {
                EtcdServer server = new EtcdServer(connection, settings.namespace(), settings.connectTimeout());
                assertThat(server.inspect(settings.targets(), settings.tls())
                                .faults()
                                .warnings())
                        .isEmpty();
            }
        }
    }
}
