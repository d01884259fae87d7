package io.leasehold.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderSettings;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.RunningCommand;
import io.leasehold.move.StoreMove;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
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
    void aBeginningThatLooksSwappedNeedsForceAndCanBeAborted() throws InterruptedException {
        try (LeaseClient service = LeaseClient.open(store("new"))) {
            service.acquire("orders").close();
            Invocation refused = move("--begin");
            assertThat(refused.exitCode()).isEqualTo(64);
            assertThat(refused.out()).contains("old store: file:", "no keys", "1 key, 0 held, last used");
            assertThat(refused.err()).contains("swapped", "--force");

            assertThat(move("--begin", "--force").out()).contains("phase: both-stores");
            assertThat(move("--abort").out()).contains("phase: old-store");
            assertThat(service.tryAcquire("orders")).isPresent();
        }
    }

    @Test
    void aMoveAndAnImportWarnOfAStoreThatCanLoseItsTerm() {
        String file = directory.resolve("leases.jsonl").toString();
        assertThat(Invocation.of("export", file, "--provider", store("old")).exitCode())
                .isZero();
        assertThat(List.of(
                        Invocation.of("move", "--begin", "--provider", store("old"), "--moving-to", "local:moved"),
                        Invocation.of("import", file, "--term", "2", "--provider", "local:imported")))
                .allSatisfy(run -> {
                    assertThat(run.exitCode()).isZero();
                    assertThat(run.err()).contains("can lose its lowest term");
                });
    }

    @Test
    @Tag("integration")
    void aSwitchWithoutAnOldStoreOfUnknownAddressNeedsForce() throws Exception {
        try (LeaseClient old = withoutUri();
                LeaseClient next = LeaseClient.open(store("new"))) {
            StoreMove.between(old, next).begin();
        }
        Invocation refused = move("--switch", "--without-old-store", "1s");
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.err()).contains("a store of unknown address, and the old store here is file:", "--force");
        assertThat(move("--switch", "--without-old-store", "1s", "--force").out())
                .contains("phase: new-store");
    }

    @Test
    @Tag("integration")
    void noJobRunsWhileNothingShowsThatTheMoveIsItsOwn() throws Exception {
        try (LeaseClient old = withoutUri();
                LeaseClient next = LeaseClient.open(store("new"))) {
            StoreMove.between(old, next).begin();
            StoreMove.between(old, next).switchOver();
        }
        Files.writeString(directory.resolve("old"), "no directory, so this store cannot be opened");
        Map<String, String> stores = Map.of("LEASEHOLD_PROVIDER", store("old"), "LEASEHOLD_MOVING_TO", store("new"));
        try (RunningCommand job = RunningCommand.start(
                directory, Path.of("/dev/null"), stores, "exec", "--wait=0", "orders", "--", "true")) {
            assertThat(job.exitCode()).as(job.err()).isEqualTo(69);
            assertThat(job.err()).containsOnlyOnce("a store of unknown address, and the old store here is file:");
        }
    }

    private LeaseClient withoutUri() {
        ProviderSettings settings = ProviderSettings.parse(store("opened-by-the-application"));
        return LeaseClient.builder()
                .provider(context -> WriteLeaseProviderFactory.open(settings, context))
                .open();
    }

    @Test
    void wrongUseChangesNothing() {
        assertThat(List.of(
                        move("--switch"),
                        move("--begin", "--switch"),
                        move("--begin", "--abort"),
                        move("--force"),
                        move("--without-old-store", "1s"),
                        move("--switch", "--without-old-store", "1s"),
                        Invocation.of("move", "--provider", store("old")),
                        Invocation.of("move", "--begin", "--provider", store("old"), "--moving-to", store("old"))))
                .allSatisfy(
                        wrong -> assertThat(wrong.exitCode()).as(wrong.err()).isEqualTo(64));
        assertThat(move().out()).contains("phase: old-store");
    }
}
