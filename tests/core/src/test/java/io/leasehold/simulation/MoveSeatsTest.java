package io.leasehold.simulation;

import static io.leasehold.simulation.MoveWorld.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.move.StoreMove;
import io.leasehold.recipe.ReadWriteLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** While the switch of a move is under way, a reader beyond the first four seats meets a writer. */
@Tag("integration")
class MoveSeatsTest {

    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final String SIZE = "data/~readwrite/size-1";

    private final MoveWorld moves = new MoveWorld(1);
    private final World old = moves.first;
    private final World next = moves.second;

    @Test
    void aWriterFindsAnOverlookedReaderInABlockThatWasClosedDuringTheSwitch() {
        play(() -> {
            move().begin();
            fifthReader(only(old)).close();
            closeIdleSeats(both());
            switchUntil("closing");
            closeIdleSeats(both());
            closeIdleSeats(both());
            assertThat(next.server.record(SIZE).attributes()).containsEntry("leasehold.closed", "1000");

            Lease reader = fifthReader(only(old));
            requireNoWriter(both());
            reader.close();
            data(both()).acquireWrite(WAIT).close();
        });
    }

    /** Another reader has opened the block in the new store, and died before it got to the old one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOverlookedWriterFindsAReaderInABlockThatOnlyTheNewStoreHasOpen(boolean wasClosed) {
        play(() -> {
            move().begin();
            if (wasClosed) {
                fifthReader(only(old)).close();
                closeIdleSeats(both());
                assertThat(old.server.record(SIZE).attributes()).containsEntry("leasehold.closed", "2");
            }
            switchUntil("closing");
            only(next).admin().publishTerm(SIZE, 1_001, WAIT);

            Lease reader = fifthReader(both());
            assertThatThrownBy(() -> data(only(old)).acquireWrite(Duration.ZERO))
                    .isInstanceOf(UnsafeBackendException.class);
            assertThat(reader.isHeld()).isTrue();
        });
    }

    @Test
    void readersOfTheSwitchAreFoundAfterIt() {
        play(() -> {
            move().begin();
            fifthReader(only(old)).close();
            switchUntil("closing");
            closeIdleSeats(both());
            closeIdleSeats(both());
            Lease reader = fifthReader(both());
            move().switchOver();

            requireNoWriter(only(next));
            reader.close();
            data(only(next)).acquireWrite(WAIT).close();
        });
    }

    @Test
    void aCleanupDuringAnInterruptedSwitchHidesNoReader() {
        play(() -> {
            fifthReader(only(old)).close();
            move().begin();
            Lease reader = fifthReader(both());
            switchUntil("copying");
            moves.time.pass(300);
            both().admin().forget("", Duration.ofMinutes(2), WAIT);

            requireNoWriter(both());
            move().switchOver();
            requireNoWriter(only(next));
            assertThat(reader.isHeld()).isTrue();
        });
    }

    private static void requireNoWriter(LeaseClient client) {
        assertThatThrownBy(() -> data(client).acquireWrite(Duration.ZERO))
                .isInstanceOf(LeaseHeldByOtherException.class);
    }

    /** The four readers in front have left again. */
    private static Lease fifthReader(LeaseClient client) throws InterruptedException {
        ReadWriteLeases data = data(client);
        List<Lease> front = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            front.add(data.acquireRead(Duration.ZERO));
        }
        Lease fifth = data.acquireRead(Duration.ZERO);
        assertThat(fifth.key()).matches(".*/seat-[4-7]");
        front.forEach(Lease::close);
        return fifth;
    }

    /** The first write of a process does that. */
    private void closeIdleSeats(LeaseClient client) throws InterruptedException {
        moves.time.pass(2 * MoveWorld.TTL);
        data(client).acquireWrite(WAIT).close();
    }

    private void switchUntil(String step) {
        StoreMove killed = move().onProgress(line -> {
            if (line.startsWith(step)) {
                throw new IllegalStateException("killed");
            }
        });
        assertThatThrownBy(killed::switchOver).hasMessage("killed");
    }

    private static ReadWriteLeases data(LeaseClient client) {
        return ReadWriteLeases.of(client, spec("data"));
    }

    private void play(MoveProcess.Task script) {
        assertThat(moves.play(script).failures).isEmpty();
    }

    private LeaseClient only(World store) {
        return moves.process().open(store);
    }

    private LeaseClient both() {
        return moves.process().open(old, next);
    }

    private StoreMove move() {
        return StoreMove.between(only(old), only(next));
    }
}
