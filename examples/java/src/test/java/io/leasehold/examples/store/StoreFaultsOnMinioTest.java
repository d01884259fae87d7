package io.leasehold.examples.store;

import io.leasehold.servers.MinioLauncher;
import io.leasehold.servers.RunningServer;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The faults, with data and leases in one bucket of MinIO. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class StoreFaultsOnMinioTest extends StoreFaults {

    private RunningServer minio;

    @BeforeEach
    void startServer() {
        minio = new MinioLauncher(directory.resolve("minio"), "test").start();
    }

    @AfterEach
    void stopServer() {
        minio.close();
    }

    @Override
    String data() {
        return minio.uri();
    }

    @Override
    String leases() {
        return minio.uri();
    }

    @Override
    Duration ttl() {
        return Duration.ofSeconds(4);
    }
}
