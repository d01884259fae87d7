package io.leasehold.cli.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import io.leasehold.cli.Invocation;
import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.servers.ZooKeeperLauncher;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code doctor} asks for on real servers, with the defaults of Leasehold. */
@Tag("servers")
@Tag("slow")
class HealthyServersTest {

    @TempDir
    private Path directory;

    private static void assertHealthy(Launcher launcher) throws InterruptedException {
        try (RunningServer server = launcher.start()) {
            assertHealthy(server.uri());
        }
    }

    /** Leaves out the measurement, whose result depends on this machine. */
    private static void assertHealthy(String uri) throws InterruptedException {
        try (LeaseClient leases = LeaseClient.open(uri)) {
            assertThat(leases.traits().withdrawn()).isNotEmpty();
            assertThat(DoctorCommand.faults(leases.traits()))
                    .as("%s", leases.traits().withdrawn())
                    .isEmpty();
            assertThat(leases.admin().advice(Duration.ofSeconds(30))).isEmpty();
        }
    }

    private Launcher etcd(String option) {
        return new EtcdLauncher(directory, "n1", ServerProcess.freePort()).options(option);
    }

    @Test
    void postgresNeedsNoChange() throws Exception {
        assertHealthy(new PostgresLauncher(directory));
    }

    @Test
    void mariaDbNeedsNoChange() throws Exception {
        assertHealthy(new InnoDbLauncher(directory, "mariadb"));
    }

    @Test
    void h2NeedsNoChange() throws Exception {
        assertHealthy("jdbc:h2:" + directory + "/leases");
    }

    @Test
    void aDurableRedisNeedsNoChange() throws Exception {
        assertHealthy(new RedisLauncher(directory).options("--appendonly", "yes", "--appendfsync", "always"));
    }

    @Test
    void aSingleEtcdThatCompactsNeedsNoChange() throws Exception {
        assertHealthy(etcd("--auto-compaction-retention=1h"));
    }

    @Test
    void aSingleZooKeeperNeedsNoChange() throws Exception {
        assertHealthy(new ZooKeeperLauncher(directory));
    }

    @Test
    void aSingleMongoDbNeedsNoChange() throws Exception {
        assertHealthy(new MongoLauncher(directory));
    }

    @Test
    void aRedisThatForgetsGrantsNeedsOne() {
        try (RunningServer redis = new RedisLauncher(directory)
                        .options("--appendonly", "no")
                        .start();
                LeaseClient leases = LeaseClient.open(redis.uri())) {
            assertThat(DoctorCommand.faults(leases.traits()))
                    .containsExactlyInAnyOrder(Capability.SURVIVES_RESTART, Capability.SURVIVES_POWER_LOSS);
        }
    }

    @Test
    void anEtcdThatRefusesWritesGetsItsCure() {
        try (RunningServer full = etcd("--quota-backend-bytes=1").start()) {
            Invocation doctor = Invocation.of("doctor", full.uri());
            assertThat(doctor.out())
                    .as(doctor.err())
                    .contains("CHANGE  etcd has reached its quota", "etcdctl alarm disarm");
            assertThat(doctor.err()).contains("database space exceeded");
            assertThat(doctor.exitCode()).isEqualTo(69);
        }
    }
}
