package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class LockBenchmarksTest {

    private final LockBenchmarks locks = new LockBenchmarks(new Sampler("test", false));
    private final AtomicInteger opened = new AtomicInteger();

    /** For each key, the numbers of the clients that have had it, in their order. */
    private final Map<String, List<Integer>> holders = new HashMap<>();

    /** A library whose acquire takes so long. */
    private List<Contender> recording(long nanos) {
        return List.of(new Contender("recording", Role.OURS, "local:", true, ttl -> {
            int client = opened.getAndIncrement();
            return new LockClient(
                    key -> {
                        LockSupport.parkNanos(nanos);
                        return () -> holders.computeIfAbsent(key, any -> new ArrayList<>())
                                .add(client);
                    },
                    () -> {});
        }));
    }

    @Test
    void anUnseenKeyIsOneThatOnlyTheOtherClientHasHadAlsoInLaterRounds() throws Exception {
        List<Figure> figures = locks.unseenKeys(recording(0));
        assertThat(figures)
                .extracting(Figure::work)
                .containsExactly(Workload.UNSEEN_KEY.title, LockBenchmarks.KEPT_NEW_KEY);
        assertThat(figures.get(0).samples()).hasSizeGreaterThan(1);
        assertThat(holders.values()).isNotEmpty().containsOnly(List.of(1, 0));
    }

    @Test
    void aPassOfTheWarmUpCountsTheLocksThatItTakes() throws Exception {
        Contender library = recording(0).get(0);
        long counted = LockBenchmarks.passOfOneThread(
                library, List.of(library.open(Rounds.TTL), library.open(Rounds.TTL)), "key");
        assertThat(counted)
                .isPositive()
                .isEqualTo(holders.values().stream().mapToLong(List::size).sum());
    }

    /** An acquire outlasts a round, so each round measures one, which is the first client's. */
    @Test
    void noRoundOfAnotherClientsKeyBeginsWithTheClientThatHadItLast() throws Exception {
        List<Figure> unused = locks.otherClientsKey(recording(110_000_000));
        List<Integer> turns = holders.values().iterator().next();
        assertThat(turns).contains(0).doesNotContainSequence(0, 0);
    }
}
