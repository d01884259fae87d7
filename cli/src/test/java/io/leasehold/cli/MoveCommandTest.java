package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MoveCommandTest {

    @TempDir
    private Path directory;

    private String store(String name) {
        return directory.resolve(name).toUri().toString();
    }

    private Invocation move(String... options) {
        return Invocation.of(Stream.concat(
                        Stream.of("move", "--provider", store("old"), "--moving-to", store("new")), Stream.of(options))
                .toArray(String[]::new));
    }

    @Test
    void itNamesTheHoldersThatKeepTheSwitchBack() throws InterruptedException {
        assertThat(move().out()).contains("phase: old-store", "--begin");
        try (LeaseClient old = LeaseClient.open(store("old"));
                Lease lease = old.acquire(LeaseSpec.of("orders").holder(HolderId.of("billing-2")))) {
            assertThat(move("--begin").exitCode()).isZero();

            Invocation refused = move("--switch");
            assertThat(refused.exitCode()).isEqualTo(75);
            assertThat(refused.out()).contains("phase: both-stores", "orders  billing-2");
            assertThat(move("--json").out()).contains("\"phase\":\"both-stores\"", "\"holder\":\"billing-2\"");
            assertThat(lease.isHeld()).isTrue();
        }
        assertThat(move().exitCode()).isZero();
    }

    @Test
    void wrongUseChangesNothing() {
        assertThat(List.of(
                        move("--switch"),
                        move("--begin", "--switch"),
                        Invocation.of("move", "--provider", store("old")),
                        Invocation.of("move", "--begin", "--provider", store("old"), "--moving-to", store("old"))))
                .allSatisfy(
                        wrong -> assertThat(wrong.exitCode()).as(wrong.err()).isEqualTo(64));
        assertThat(move().out()).contains("phase: old-store");
    }
}
