package io.leasehold.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.cli.Invocation;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PruneCommandTest {

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

    @TempDir
    private Path directory;

    private String provider() {
        return "file://" + directory.resolve("leases");
    }

    /** Returns the fence of the first. */
    private Fence passWithThreeOrdersAndAnInvoice(FencingGate gate) throws Exception {
        List<Fence> fences = new ArrayList<>();
        try (LeaseClient client = LeaseClient.open(provider())) {
            for (String key : List.of("order/1", "order/2", "order/3", "invoice/1")) {
                try (Lease lease = client.acquire(LeaseSpec.of(key).shortLived())) {
                    gate.enter(lease.fence());
                    fences.add(lease.fence());
                }
            }
        }
        return fences.get(0);
    }

    private Invocation prune(String gate, String... more) {
        List<String> args = new ArrayList<>(List.of("prune", "order/", "--provider", provider(), "--gate", gate));
        args.addAll(List.of(more));
        return Invocation.of(args.toArray(String[]::new));
    }

    @Test
    void aFileGateLosesTheEntriesOfThePrefixAndStillRefusesTheirWriters() throws Exception {
        Path file = directory.resolve("orders.gate");
        Fence late = passWithThreeOrdersAndAnInvoice(FencingGate.file(file));

        assertThat(prune(file.toString()).out()).isEqualToIgnoringNewLines("pruned 3 entries");
        assertThat(prune(file.toString(), "--json").out()).isEqualToIgnoringNewLines("{\"pruned\":0}");
        assertThatThrownBy(() -> FencingGate.file(file).enter(late)).isInstanceOf(StaleTokenException.class);
    }

    @Test
    void aTableIsChangedOnlyOnRequest() throws Exception {
        try (Connection database = DriverManager.getConnection(url)) {
            JdbcFencingGate.createTable(database);
            database.setAutoCommit(false);
            Fence late = passWithThreeOrdersAndAnInvoice(JdbcFencingGate.on(database));
            database.commit();

            requireRefused(prune(url), "--enable");
            assertThat(prune(url, "--enable").out()).contains("pruned 3 entries");
            assertThat(prune(url).out()).contains("pruned 0 entries");
            assertThatThrownBy(() -> JdbcFencingGate.on(database).enter(late)).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void whatIsNoGateIsRefusedAndLeftAsItIs() throws Exception {
        Path missing = directory.resolve("missing.gate");
        requireRefused(prune(missing.toString()), "neither a file nor a URL");
        assertThat(missing).doesNotExist();
        requireRefused(prune(url, "--enable"), "leasehold_gate cannot be read");
        requireRefused(prune("jdbc:unknown://db/shop?password=secret"), "no driver");
        requireRefused(prune("postgresql://shop:secret@db/shop"), "starts with jdbc:");
        requireRefused(Invocation.of("prune", "order/", "--gate", url), "name the store");

        passWithThreeOrdersAndAnInvoice(FencingGate.inMemory());
        Path foreign = Files.writeString(directory.resolve("orders.txt"), "a row");
        assertThat(prune(foreign.toString()).exitCode()).isEqualTo(65);
        assertThat(foreign).hasContent("a row");
    }

    private static void requireRefused(Invocation invocation, String reason) {
        assertThat(invocation.err()).contains(reason).doesNotContain("secret");
        assertThat(invocation.exitCode()).isEqualTo(64);
    }
}
