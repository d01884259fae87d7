package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.UnsafeBackendException;
import io.leasehold.compatibility.MoveScenario.State;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Phase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Today's build finishes a move that a release has left in any phase or has aborted, and writes what the clients of that release look for. */
class StoredMovesTest {

    private static final Sample RECENT = new Sample("a97dba53", "file");

    @TempDir
    Path work;

    static Stream<Arguments> moves() throws IOException {
        return Sample.all().stream()
                .filter(sample -> sample.store().equals("file") && sample.isOfThirdScenarioOrLater())
                .flatMap(sample -> Stream.of(State.values())
                        .filter(state -> state != State.ABORTED || sample.isOfFourthScenarioOrLater())
                        .map(state -> Arguments.of(sample, state)));
    }

    private MoveScenario load(Sample sample, State state) throws IOException {
        Zip.load(sample.file(Sample.MOVES), work.resolve("released"));
        return new MoveScenario(work.resolve("released"), state);
    }

    static Stream<Arguments> recentMoves() throws IOException {
        return moves().filter(move -> move.get()[0].equals(RECENT));
    }

    static Stream<Arguments> otherMoves() throws IOException {
        return moves().filter(move -> !move.get()[0].equals(RECENT));
    }

    @ParameterizedTest
    @MethodSource("otherMoves")
    @Tag("slow")
    void theMovesOfOtherReleasesAreFinishedToo(Sample sample, State state) throws Exception {
        aMoveIsFinishedAndTokensGrow(sample, state);
    }

    @ParameterizedTest
    @MethodSource("recentMoves")
    void aMoveIsFinishedAndTokensGrow(Sample sample, State state) throws Exception {
        MoveScenario released = load(sample, state);
        try (LeaseClient old = LeaseClient.open(released.oldStore());
                LeaseClient next = LeaseClient.open(released.newStore())) {
            StoreMove move = StoreMove.between(old, next);
            assertThat(move.status()).isEqualTo(new StoreMove.Status(state.phase(), List.of()));
            if (state == State.BOTH_STORES || state == State.SWITCHING) {
                requireRefused(released.newStore());
            }
            List<Fence> meanwhile;
            try (LeaseClient application = released.application()) {
                meanwhile = requireHigherTokens(application, released.fences());
            }

            move.begin();
            assertThat(move.switchOver().phase()).isEqualTo(Phase.NEW_STORE);

            requireHigherTokens(next, meanwhile);
            requireRefused(released.oldStore());
        }
    }

    static Stream<Sample> abortedMoves() throws IOException {
        return Sample.all().stream()
                .filter(sample -> sample.store().equals("file") && sample.isOfFourthScenarioOrLater());
    }

    @ParameterizedTest
    @MethodSource("abortedMoves")
    void anAbortedMoveCannotBeSwitchedAndLeavesBothStoresOpen(Sample sample) throws Exception {
        MoveScenario released = load(sample, State.ABORTED);
        try (LeaseClient old = LeaseClient.open(released.oldStore());
                LeaseClient next = LeaseClient.open(released.newStore())) {
            assertThatThrownBy(StoreMove.between(old, next)::switchOver)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("aborted");

            requireHigherTokens(next, requireHigherTokens(old, released.fences()));
        }
    }

    private static List<Fence> requireHigherTokens(LeaseClient client, List<Fence> last) throws InterruptedException {
        assertThat(last).map(Fence::key).containsExactly(MoveScenario.HELD, MoveScenario.FREE);
        List<Fence> next = new ArrayList<>();
        for (Fence fence : last) {
            try (Lease lease = client.acquire(fence.key(), Sample.TIMEOUT)) {
                assertThat(lease.token()).as(fence.key()).isGreaterThan(fence.token());
                next.add(lease.fence());
            }
        }
        return next;
    }

    private static void requireRefused(String store) {
        try (LeaseClient alone = LeaseClient.open(store)) {
            assertThatThrownBy(() -> alone.acquire(MoveScenario.FREE, Sample.TIMEOUT))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("leasehold move");
        }
    }

    @ParameterizedTest
    @MethodSource("moves")
    void todaysMoveWritesWhatReleasedClientsLookFor(Sample sample, State state) throws Exception {
        MoveScenario released = load(sample, state);
        MoveScenario today = new MoveScenario(work.resolve("today"), state);
        try (AutoCloseable application = today.play()) {
            assertThat(facts(today, MoveScenario.RECORD)).containsAll(facts(released, MoveScenario.RECORD));
            if (state == State.BOTH_STORES) { // later, the holder's records depend on when it has learnt of the switch
                assertThat(facts(today, MoveScenario.HELD))
                        .isNotEmpty()
                        .containsAll(facts(released, MoveScenario.HELD));
            }
        }
    }

    /** The term and the attributes of a key in both stores. */
    private static List<String> facts(MoveScenario move, String key) throws InterruptedException {
        List<String> facts = new ArrayList<>();
        for (Map.Entry<String, String> store :
                Map.of("old", move.oldStore(), "new", move.newStore()).entrySet()) {
            try (LeaseClient client = LeaseClient.open(store.getValue())) {
                client.inspect(key).ifPresent(record -> {
                    facts.add(store.getKey() + " has the term " + record.term());
                    record.attributes()
                            .forEach((name, value) ->
                                    facts.add(store.getKey() + " has " + name + "=" + withoutIds(value)));
                });
            }
        }
        return facts;
    }

    /** The ids are random, and the old store is named by its directory and by a hash of that. */
    private static String withoutIds(String value) {
        return value.replaceAll("[0-9a-f]{32}", "ID")
                .replaceAll("[0-9a-f]{8}-[0-9a-f-]{27}", "ADDRESS")
                .replaceAll("^file:/.*/old$", "file:OLD");
    }
}
