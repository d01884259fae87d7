package io.leasehold.cli.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The verdict of {@code raft status} agrees with its table. */
class GroupStatusTest {

    private static final String AWAY = "connection refused";
    private static final Map<String, String> HEALTHY =
            Map.of("a:1", member("n1", "leading"), "b:1", member("n2", "following"), "c:1", AWAY);
    private static final Map<String, String> LONELY = Map.of("a:1", member("n1", "leading"), "b:1", AWAY, "c:1", AWAY);
    private static final Map<String, String> DOWN = Map.of("a:1", AWAY, "b:1", AWAY, "c:1", AWAY);

    private static String member(String id, String state) {
        return "{'member': '%s', 'state': '%s', 'voters': ['n1=a:1', 'n2=b:1', 'n3=c:1']}"
                .formatted(id, state)
                .replace('\'', '"');
    }

    /** Fails unless exactly these reads are made. */
    private static GroupStatus ask(Map<String, String> answers, Boolean... reads) throws InterruptedException {
        Iterator<Boolean> served = List.of(reads).iterator();
        GroupStatus status = GroupStatus.ask(served::next, () -> answers);
        assertThat(served).isExhausted();
        return status;
    }

    @Test
    void aGroupThatElectsItsLeaderAfterTheReadServes() throws Exception {
        assertThat(ask(HEALTHY, false, true).serves()).isTrue();
    }

    @Test
    void aGroupThatEndsAfterTheReadDoesNotServe() throws Exception {
        GroupStatus status = ask(DOWN, true, false);
        assertThat(status.serves()).isFalse();
        assertThat(status.obstacle()).isEqualTo("no leader with a majority answers");
    }

    @Test
    void aGroupWhoseTableAgreesIsAskedOnce() throws Exception {
        assertThat(ask(HEALTHY, true).serves()).isTrue();
        assertThat(ask(LONELY, false).obstacle()).contains("says that it leads", "do not answer");
    }

    @Test
    void aDeadMemberIsNamedIfAnybodyKnowsIt() throws Exception {
        Map<String, String> leaderless = Map.of("a:1", member("n1", "following"), "b:1", AWAY, "c:1", AWAY);
        List<String> named = List.of("n3", "c:1", "away", "-");
        assertThat(ask(HEALTHY, true).table()).map(row -> row.subList(0, 4)).contains(named);
        assertThat(ask(leaderless, false).table()).map(row -> row.subList(0, 4)).contains(named);
        assertThat(ask(DOWN, false).table()).map(row -> row.get(0)).containsOnly("MEMBER", "-");
        assertThat(ask(HEALTHY, true).isWhole()).isFalse();
        assertThat(ask(HEALTHY, true).members())
                .filteredOn(member -> !member.has("member"))
                .map(member -> member.path("id").asText())
                .containsExactly("n3");
    }

    @Test
    void aLeaderThatIsCutFromItsPeersIsExplained() throws Exception {
        assertThat(ask(HEALTHY, false, false, false).obstacle())
                .contains("says that it leads", "network between the members");
    }
}
