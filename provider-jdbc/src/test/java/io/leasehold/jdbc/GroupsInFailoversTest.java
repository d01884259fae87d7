package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** PostgreSQL fails over while two clients lock the same keys, each with so many threads that their requests go in groups. */
@Tag("servers")
@Tag("slow")
class GroupsInFailoversTest {

    private static final Duration LONG = Duration.ofSeconds(90);
    private static final int KEYS = 1_000;
    private static final String WAITING = "select count(*) from pg_stat_activity where wait_event = 'SyncRep'";

    @TempDir
    private Path first;

    @TempDir
    private Path second;

    @Test
    void r3_5_aFailoverThatLosesGroupsGivesNoKeyTwoHolders() throws Exception {
        try (SqlServer primary = SqlServer.postgres(first);
                SqlServer standby = SqlServer.standby(second, primary);
                Load load = new Load(primary, standby)) {
            load.awaitGroupedLocks();
            standby.run("alter system set primary_conninfo = ''", "select pg_reload_conf()");
            await().atMost(LONG)
                    .until(() -> standby.run("select count(*) from pg_stat_wal_receiver")
                            .equals("0"));
            load.awaitGroupedLocks();

            primary.process().kill();
            Map<String, FencingToken> given = Map.copyOf(load.tokens);
            standby.run("select pg_promote()");
            assertThat(lostOf(given, standby)).as("lost grants").isGreaterThan(KEYS / 10);
            load.awaitGroupedLocks();
        }
    }

    /** The client cancels a commit that waits too long, and the primary then shows it although the standby lacks it. */
    @Test
    void r3_5_noMemberGetsAGrantThatTheSynchronousStandbyLacks() throws Exception {
        try (SqlServer primary = SqlServer.postgres(first);
                SqlServer standby = SqlServer.standby(second, primary)) {
            primary.run("alter system set synchronous_standby_names = '*'", "select pg_reload_conf()");
            await().atMost(LONG)
                    .until(() -> primary.run("select sync_state from pg_stat_replication")
                            .equals("sync"));
            try (Load load = new Load(primary, standby)) {
                load.awaitGroupedLocks();
                standby.process().stop();
                await().atMost(LONG).until(() -> !primary.run(WAITING).equals("0"));
                await().atMost(LONG).until(() -> load.failures.get() > 600);
                assertThat(primary.process().logTail()).contains("canceling wait for synchronous replication");

                primary.process().kill();
                Map<String, FencingToken> given = Map.copyOf(load.tokens);
                standby.process().start();
                standby.run("select pg_promote()");
                assertThat(lostOf(given, standby)).as("lost grants").isZero();
                load.awaitGroupedLocks();
            }
        }
    }

    /** The clients may have begun to write again, which can only hide a loss in the grace period's first moments. */
    private static long lostOf(Map<String, FencingToken> given, SqlServer server) {
        Map<String, Long> stored = new ConcurrentHashMap<>();
        for (String row : server.run(
                        "select string_agg(name || ' ' || split_part(version, '/', 1), ',') from leasehold where name like 'key%'")
                .split(",", -1)) {
            stored.put(row.substring(0, row.indexOf(' ')), Long.parseLong(row.substring(row.indexOf(' ') + 1)));
        }
        return given.entrySet().stream()
                .filter(grant -> stored.getOrDefault(grant.getKey(), 0L)
                        < grant.getValue().generation())
                .count();
    }

    /** Checks with each lock that the holder before has ended, and that the token has grown. */
    private static final class Load implements AutoCloseable {
        private final Map<String, Lease> holders = new ConcurrentHashMap<>();
        private final Map<String, FencingToken> tokens = new ConcurrentHashMap<>();
        private final Queue<String> faults = new ConcurrentLinkedQueue<>();
        private final AtomicLong locks = new AtomicLong();
        private final AtomicLong failures = new AtomicLong();
        private final WatchedConnections connections;
        private final List<LeaseClient> clients = new ArrayList<>();
        private final List<Future<?>> callers = new ArrayList<>();
        private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        private volatile boolean isOver;

        Load(SqlServer primary, SqlServer standby) {
            String url = "jdbc:postgresql://127.0.0.1:" + primary.port() + ",127.0.0.1:" + standby.port()
                    + "/postgres?user=leases&targetServerType=primary&hostRecheckSeconds=1";
            connections = new WatchedConnections(() -> DriverManager.getConnection(url));
            for (int i = 0; i < 2; i++) {
                LeaseClient client = LeaseClient.builder()
                        .provider(JdbcLeases.at(connections, 2))
                        .open();
                clients.add(client);
                for (int thread = 0; thread < 150; thread++) {
                    callers.add(threads.submit(() -> {
                        while (!isOver) {
                            lock(client);
                        }
                        return client;
                    }));
                }
            }
        }

        private void lock(LeaseClient client) throws InterruptedException {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            String key = "key" + random.nextInt(KEYS);
            try {
                Optional<Lease> lease = client.tryAcquire(LeaseSpec.of(key));
                if (lease.isPresent()) {
                    check(lease.get());
                    Thread.sleep(random.nextInt(200) == 0 ? 8_000 : 1); // so some leases outlast the failover
                    lease.get().release();
                }
            } catch (LeaseException e) {
                failures.incrementAndGet();
                Thread.sleep(200);
            }
        }

        private synchronized void check(Lease lease) {
            if (lease.isHeld()) {
                Lease before = holders.put(lease.key(), lease);
                if (before != null && (before.isHeld() || before.token().compareTo(lease.token()) >= 0)) {
                    faults.add(lease.fence() + " follows " + before.fence() + ", held: " + before.isHeld());
                }
                tokens.put(lease.key(), lease.token());
                locks.incrementAndGet();
            }
        }

        void awaitGroupedLocks() {
            long before = locks.get();
            connections.takeStatements();
            await().atMost(LONG).until(() -> locks.get() > before + 2 * KEYS);
            assertThat(connections.takeStatements())
                    .filteredOn(WatchedConnections::isOfGroup)
                    .hasSizeGreaterThan(20);
        }

        @Override
        public void close() {
            isOver = true;
            threads.close();
            clients.forEach(LeaseClient::close);
            assertThat(callers).allMatch(caller -> caller.state() == Future.State.SUCCESS);
            assertThat(faults).isEmpty();
        }
    }
}
