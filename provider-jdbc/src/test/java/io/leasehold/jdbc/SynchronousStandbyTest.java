package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** PostgreSQL shows a commit that was cancelled while it waited for its standby. A failover can still lose it. */
@Tag("servers")
class SynchronousStandbyTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final LeaseSpec SPEC = LeaseSpec.of("orders").ttl(Duration.ofHours(1));
    private static final String WAITING = " from pg_stat_activity where wait_event = 'SyncRep'";

    @Test
    void aWaiterUsesNoTurnThatTheStandbyLacks(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.postgres(directory);
                LeaseClient holder = LeaseClient.open(server.url());
                LeaseClient waiter = LeaseClient.open(server.url())) {
            Lease held = holder.acquire(SPEC, LONG);
            CompletableFuture<Lease> turn = waiter.acquireAsync(SPEC, LONG);
            await().atMost(LONG).until(() -> !record(holder).queue().isEmpty());
            requireStandby(server, "absent");
            await().atMost(LONG).until(() -> waitsForStandby(server));
            assertThat(record(holder))
                    .as("what both clients read, with the new setting")
                    .isEqualTo(record(waiter));

            CompletableFuture<Void> release = CompletableFuture.runAsync(held::close);
            await().atMost(LONG)
                    .until(() -> release.isDone()
                            || server.run("select count(pg_cancel_backend(pid))" + WAITING
                                            + " and query like '%commit'")
                                    .equals("1"));
            release.join();

            await("the waiter confirms its turn")
                    .atMost(LONG)
                    .until(() -> turn.isDone()
                            || !server.run("select count(*)" + WAITING + " and query like '%update leasehold%'")
                                    .equals("0"));
            assertThat(turn).isNotDone();
            LeaseRecord granted = record(holder);
            assertThat(granted.claim())
                    .as("the claim, which makes the waiter confirm its grant")
                    .isLessThan(granted.ttl());
            requireStandby(server, "");
            assertThat(turn.join().token()).isGreaterThan(held.token());
        }
    }

    private static LeaseRecord record(LeaseClient client) throws InterruptedException {
        return client.inspect(SPEC.key()).orElseThrow();
    }

    private static void requireStandby(SqlServer server, String name) {
        server.run("alter system set synchronous_standby_names = '" + name + "'");
        server.run("select pg_reload_conf()");
    }

    /** The checkpointer makes the setting effective a moment after the sessions show it. */
    private static boolean waitsForStandby(SqlServer server) {
        CompletableFuture<String> commit = CompletableFuture.supplyAsync(
                () -> server.run("select txid_current(), pg_logical_emit_message(true, 'test', '')"));
        await().atMost(LONG)
                .until(() -> commit.isDone()
                        || server.run("select count(*)" + WAITING + " and query like '%emit%'")
                                .equals("1"));
        boolean waits = !commit.isDone();
        server.run("select pg_cancel_backend(pid)" + WAITING + " union all select true");
        return waits;
    }
}
