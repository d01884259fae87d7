package io.leasehold.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.StaleTokenException;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class ExamplesTest {

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    private Child start(Class<?> program) throws IOException {
        return children.start(directory, program, directory.toString(), "file:" + directory.resolve("leases"));
    }

    @Test
    void theNextProcessLeadsWhenTheLeaderIsKilled() throws Exception {
        Child first = start(JobLeader.class);
        first.awaitLine("leads with token 1-");
        Child second = start(JobLeader.class);
        second.awaitLine("waits to lead 'job'");
        long generation;
        try (LeaseClient leases = LeaseClient.open("file:" + directory.resolve("leases"))) {
            generation = leases.inspect("job").orElseThrow().generation();
        }
        first.kill();
        second.awaitLine("leads with token 1-" + (generation + 1));
        Child.eventually()
                .untilAsserted(() -> assertThat(directory.resolve("job.log"))
                        .content()
                        .contains("1-%d\n1-%d\n".formatted(generation, generation + 1)));
    }

    @Test
    void theNextProcessWritesWhenTheWriterIsKilled() throws Exception {
        Child first = start(OrderWriter.class);
        first.awaitLine("writes, ");
        Child second = start(OrderWriter.class);
        second.awaitLine("reads, ");
        first.kill();
        second.awaitLine("writes, ");
    }

    @Test
    void aWriterWithAnOlderTokenWritesNothing() throws Exception {
        try (Connection database = OrderWriter.open("jdbc:sqlite:" + directory.resolve("orders.db"));
                LeaseClient leases = LeaseClient.open("local:examples")) {
            Fence before = fence(leases);
            Fence after = fence(leases);
            OrderWriter.add(database, after);
            assertThatThrownBy(() -> OrderWriter.add(database, before)).isInstanceOf(StaleTokenException.class);
            assertThat(OrderWriter.count(database)).isEqualTo(1);
        }
    }

    private static Fence fence(LeaseClient leases) throws InterruptedException {
        try (Lease lease = leases.acquire("orders")) {
            return lease.fence();
        }
    }
}
