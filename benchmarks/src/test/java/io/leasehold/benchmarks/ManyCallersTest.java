package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.DistantClient.Keys;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.ManyCallers.Load;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** The libraries of this test only record their calls, so nothing connects to the server. */
class ManyCallersTest {

    private static final Server SERVER = new Server("redis://127.0.0.1:1", Map.of(), List.of(), Path.of("unused"));

    private final AtomicInteger opened = new AtomicInteger();

    /** For each key, the numbers of the clients that have had it, in their order. */
    private final Map<String, List<Integer>> holders = new ConcurrentHashMap<>();

    private Function<String, Contender> recording(String name, Role role) {
        return uri -> new Contender(name, role, uri, true, _ -> {
            int client = opened.getAndIncrement();
            return new LockClient(
                    key -> () -> holders.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>())
                            .add(client),
                    () -> {});
        });
    }

    @Test
    void anUnseenKeyIsTakenOnceAfterTheOtherInstanceAndANewKeyOnlyOnce() throws Exception {
        Function<String, Contender> library = recording("leasehold", Role.OURS);
        try (UnseenKeys keys = new UnseenKeys(library.apply(SERVER.uri()).open(Rounds.TTL));
                DistantClient client = new DistantClient(SERVER, library, keys)) {
            client.prepareUnseenKeys(40);
            for (int round = 0; round < 2; round++) {
                assertThat(client.round(Keys.UNSEEN, 7, 31).locksPerSecond()).isPositive();
            }
            assertThat(holders.values()).hasSize(62).containsOnly(List.of(0, 1));

            holders.clear();
            for (int round = 0; round < 2; round++) {
                assertThat(client.round(Keys.NEW, 7, 31).locksPerSecond()).isPositive();
            }
            assertThat(holders.values()).hasSize(62).containsOnly(List.of(1));
        }
    }

    @Test
    void aLibraryIsMeasuredWithItsUsualPoolAndWithOneOfTheOthers() throws Exception {
        PooledLibrary peer = new PooledLibrary(
                recording("One 1.0, pool of 2", Role.USUAL),
                List.of(recording("One 1.0, pool of 4", Role.RIVAL), recording("One 1.0, pool of 8", Role.RIVAL)));
        SuiteRun run = new SuiteRun("redis", true, false, Duration.ofMinutes(1));
        Load load = new Load(Duration.ZERO, ManyCallers.cellsOf(5), 1, OptionalInt.of(11));
        ManyCallers.measure(run, SERVER, List.of(PooledLibrary.of(recording("leasehold", Role.OURS)), peer), load);

        Run result = run.result();
        assertThat(run.hasFailed()).isFalse();
        assertThat(result.figures())
                .extracting(Figure::work)
                .containsOnly("unseen keys, 5 threads", "new keys, 5 threads", ManyCallers.CONNECTIONS);
        assertThat(result.figures())
                .filteredOn(figure -> figure.work().equals(ManyCallers.CONNECTIONS))
                .extracting(Figure::role)
                .containsExactly(Role.OURS, Role.USUAL, Role.RIVAL);
        assertThat(result.setting().get("trial of One, in locks a second")).contains("pool of 4", "pool of 8");
    }

    @Test
    void eachLibraryWithAPoolHasItsUsualSizeAndThreeOthers() {
        String uri = "jdbc:mariadb://db.example/shop";
        assertThat(PooledLibrary.on(uri).stream().skip(1)).hasSize(2).allSatisfy(library -> {
            assertThat(library.usual().apply(uri).name()).endsWith("useServerPrepStmts, pool of 16");
            assertThat(library.others())
                    .extracting(setUp -> setUp.apply(uri).role())
                    .containsExactly(Role.RIVAL, Role.RIVAL, Role.RIVAL);
        });
    }
}
