package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.leasehold.benchmarks.Figure.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("servers")
@Tag("slow")
class ContenderTest {

    private static final Duration TTL = Duration.ofSeconds(30);

    private static void eachLibraryTakesAndReleasesAKeyAgainAndAgain(Callable<Server> start) throws Exception {
        try (Server server = start.call()) {
            List<Contender> contenders = new ArrayList<>(Contender.all(server.uri()));
            contenders.addAll(Contender.keepingAlive(server.uri()));
            for (Contender contender : contenders) {
                long before = RequestCounter.requests(server.uri());
                Contender named = Contender.named(contender.name(), server.uri());
                try (LockClient client = named.open(Duration.ofSeconds(10))) {
                    for (int i = 0; i < 3; i++) {
                        LockClient.Held held = client.acquire("key-of-" + contenders.indexOf(contender));
                        assertThat(held.isHeld()).as(contender.name()).isTrue();
                        held.release();
                    }
                }
                assertThat(RequestCounter.requests(server.uri()) - before)
                        .as(contender.name())
                        .isGreaterThanOrEqualTo(6);
            }
            eachLibraryExcludes(server);
        }
    }

    private static void eachLibraryExcludes(Server server) throws Exception {
        for (Contender contender : Contender.libraries(server.uri())) {
            try (LockClient one = contender.open(TTL);
                    LockClient other = contender.open(TTL)) {
                excludes(contender, one, other);
                excludes(contender, one, one);
            }
        }
    }

    /** The second client runs on another thread, because some locks are reentrant. */
    private static void excludes(Contender contender, LockClient first, LockClient second) throws Exception {
        String key = LockBenchmarks.newKey();
        first.acquire(key).release(); // now the library has something that it could reuse
        Callable<Boolean> takeAndRelease = () -> {
            second.acquire(key).release();
            return true;
        };
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            LockClient.Held held = first.acquire(key);
            if (second.attempt().isPresent()) {
                assertThat(thread.submit(() -> second.attempt().orElseThrow().isGranted(key))
                                .get())
                        .as(contender.name())
                        .isFalse();
            }
            if (contender.waits()) {
                Future<Boolean> waiter = thread.submit(takeAndRelease);
                assertThatExceptionOfType(TimeoutException.class)
                        .as(contender.name())
                        .isThrownBy(() -> waiter.get(200, TimeUnit.MILLISECONDS));
            }
            held.release();
            assertThat(thread.submit(takeAndRelease).get()).isTrue();
        } finally {
            thread.shutdownNow();
        }
    }

    /** The division drops the few requests that open a connection or read the counter. */
    private static long requestsOfALock(Contender contender) throws Exception {
        int locks = 50;
        try (LockClient client = contender.open(TTL)) {
            String key = LockBenchmarks.newKey();
            client.acquire(key).release();
            long before = RequestCounter.requests(contender.uri());
            for (int i = 0; i < locks; i++) {
                client.acquire(key).release();
            }
            return (RequestCounter.requests(contender.uri()) - before) / locks;
        }
    }

    @Test
    void jetcdNeedsTwoRequestsWithALeaseThatItReuses() throws Exception {
        try (Server server = Server.etcd(1)) {
            assertThat(requestsOfALock(Rivals.jetcd(server.uri()))).isEqualTo(4);
            assertThat(requestsOfALock(Rivals.jetcdReusingLeases(server.uri()))).isEqualTo(2);
        }
    }

    @Test
    void autoCommitSavesTheStatementsOfTransactions() throws Exception {
        try (Server server = Server.postgresql()) {
            assertThat(requestsOfALock(Rivals.shedLock(server.uri()))).isGreaterThanOrEqualTo(4);
            assertThat(requestsOfALock(Rivals.shedLockWithAutoCommit(server.uri())))
                    .isEqualTo(2);
            assertThat(requestsOfALock(Rivals.springIntegrationWithAutoCommit(server.uri())))
                    .isEqualTo(3);
        }
    }

    @Test
    void onPostgresql() throws Exception {
        eachLibraryTakesAndReleasesAKeyAgainAndAgain(Server::postgresql);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "mongodb", "dynamodb"})
    void eachLibraryExcludesOn(String store) throws Exception {
        try (Server server = Objects.requireNonNull(Suites.SERVERS.get(store)).call()) {
            eachLibraryExcludes(server);
        }
    }

    @Test
    void onRedis() throws Exception {
        eachLibraryTakesAndReleasesAKeyAgainAndAgain(Server::redis);
    }

    @Test
    void onEtcd() throws Exception {
        eachLibraryTakesAndReleasesAKeyAgainAndAgain(() -> Server.etcd(1));
    }

    @Test
    void onZooKeeper() throws Exception {
        eachLibraryTakesAndReleasesAKeyAgainAndAgain(Server::zooKeeper);
    }

    @Test
    void onOurRaftMembers() throws Exception {
        eachLibraryTakesAndReleasesAKeyAgainAndAgain(() -> Server.raft(1));
    }

    @Test
    void inTheProcessOfARaftLeader() throws Exception {
        for (Contender contender : RaftMembers.contenders(3)) {
            try (LockClient client = contender.open(Duration.ofSeconds(10))) {
                client.acquire("key").release();
                assertThat(contender.role()).isIn(Role.OURS, Role.LIMIT, Role.RIVAL);
            }
        }
    }
}
