package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Opens no client, so it needs no server. */
class LineupTest {

    private static final String POOL = "leasehold with a DataSource";
    private static final String TURNS = "leasehold for speed: localTurns(16)";

    private static List<String> names(List<Contender> contenders, Role role) {
        return contenders.stream()
                .filter(one -> one.role() == role)
                .map(Contender::name)
                .toList();
    }

    @Test
    void localTurnsRunOnlyWhereThreadsOfAClientShareAKey() {
        Lineup lineup = new Lineup(Contender.libraries("jdbc:postgresql://db.example/shop"));
        assertThat(names(lineup.freeKeys(), Role.VARIANT)).containsExactly(POOL);
        assertThat(names(lineup.waitingClients(), Role.VARIANT)).isEmpty();
        assertThat(names(lineup.waitingThreads(), Role.VARIANT)).containsExactly(TURNS);
        assertThat(names(lineup.webService(), Role.VARIANT)).containsExactly(POOL, TURNS);
    }

    @Test
    void theDriversSettingGoesToTheFastestSetUpOfEachLibrary() {
        Lineup lineup = new Lineup(Contender.libraries("jdbc:mariadb://db.example/shop"));
        assertThat(names(lineup.freeKeys(), Role.VARIANT)).containsExactly(POOL, TURNS + ", useServerPrepStmts");
        assertThat(names(lineup.freeKeys(), Role.RIVAL))
                .hasSize(2)
                .allMatch(name -> name.endsWith("useServerPrepStmts"));
        assertThat(lineup.freeKeys()).extracting(Contender::library).containsOnly("leasehold", "ShedLock", "Spring");
        assertThat(lineup.coldStart())
                .hasSize(3)
                .allMatch(one -> Contender.named(one.name(), one.uri()).role() == one.role());
    }
}
