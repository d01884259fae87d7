package io.leasehold.cli.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.RunningCommand;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A rolling upgrade of three members from the previous release to this commit, and back. {@code ./verify release upgrade}
 * runs this with the class path of that release.
 */
@Tag("upgrade")
@Tag("slow")
class RaftUpgradeTest {

    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final List<String> peers = List.of(peer(1), peer(2), peer(3));
    private final ServerProcess[] members = new ServerProcess[peers.size()];
    private final CountDownLatch upgraded = new CountDownLatch(1);

    @TempDir
    private Path directory;

    private static String peer(int number) {
        return "n" + number + "=127.0.0.1:" + ServerProcess.freePort();
    }

    @AfterEach
    void endAll() {
        upgraded.countDown();
        for (ServerProcess member : members) {
            if (member != null) {
                member.close();
            }
        }
    }

    @Test
    void noLeaseIsLostAndNoTokenIsRepeated() throws Exception {
        String previous = System.getProperty("leasehold.previous", "");
        assertThat(previous).as("system property leasehold.previous").isNotEmpty();
        for (int i = 0; i < members.length; i++) {
            start(i, previous);
        }
        String uri = "raft://" + String.join(",", peers).replaceAll("n[0-9]=", "");
        String[] job = {"exec", "--provider", uri, "--ttl", "10s", "a-job", "--", "sleep", "600"};
        try (LeaseClient client = LeaseClient.builder().uri(uri).open();
                ServerProcess older = command("older-client", previous, job).start()) {
            List<Lease> held = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                held.add(client.acquire(LeaseSpec.of("held/" + i).ttl(TTL), PATIENCE));
            }
            CompletableFuture<Integer> turns = CompletableFuture.supplyAsync(() -> takeTurns(client));
            for (String next : List.of(System.getProperty("java.class.path"), previous)) {
                for (int i = 0; i < members.length; i++) {
                    members[i].close();
                    start(i, next);
                }
            }
            upgraded.countDown();
            assertThat(turns.get()).isGreaterThan(2 * members.length);
            assertThat(held).allMatch(Lease::isHeld);
            assertThat(older.isRunning()).as(older.logTail()).isTrue();
        }
    }

    private void start(int i, String classPath) {
        String id = "n" + (i + 1);
        String[] start = {
            "raft", "start", "--id", id, "--peers", String.join(",", peers), "--directory", directory.resolve(id) + ""
        };
        // the first members wait for a majority
        ServerProcess.Readiness ready =
                ServerProcess.Readiness.prints(members[2] == null ? " runs, " : id + " is ready");
        members[i] = command(id, classPath, start).ready(ready, PATIENCE).start();
    }

    private ServerProcess.Builder command(String name, String classPath, String... arguments) {
        return ServerProcess.builder(name, directory, RunningCommand.commandLineOf(classPath, arguments));
    }

    /** Takes one key again and again; returns how often. */
    private int takeTurns(LeaseClient client) {
        int turns = 0;
        FencingToken last = new FencingToken(1, 1);
        try {
            while (!upgraded.await(10, TimeUnit.MILLISECONDS)) {
                try (Lease lease = client.acquire(LeaseSpec.of("turns").ttl(TTL), PATIENCE)) {
                    assertThat(lease.token()).isGreaterThanOrEqualTo(last);
                    last = new FencingToken(1, lease.token().generation() + 1);
                    turns++;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return turns;
    }
}
