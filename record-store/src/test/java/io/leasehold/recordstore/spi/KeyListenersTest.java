package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyListenersTest {

    private final KeyListeners listeners = new KeyListeners();
    private final List<String> told = new ArrayList<>();

    @Test
    void aChangeReachesTheListenersOfItsKeyAndAReconnectionAll() {
        Watch unused = listeners.add("a", () -> told.add("a"));
        Watch ofB = listeners.add("b", () -> told.add("b"));
        listeners.mayHaveChanged("a");
        listeners.wrote("b", () -> null);
        listeners.mayHaveChanged("c");
        assertThat(told).containsExactly("a", "b");

        ofB.close();
        listeners.allMayHaveChanged();
        assertThat(told).containsExactly("a", "b", "a");
        assertThat(listeners.keys()).containsExactly("a");
    }

    @Test
    void aWatchThatIsClosedTwiceLeavesAnotherOfTheSameListener() {
        Changes listener = () -> told.add("a");
        Watch first = listeners.add("a", listener);
        Watch unused = listeners.add("a", listener);
        first.close();
        first.close();
        listeners.mayHaveChanged("a");
        assertThat(told).hasSize(1);
    }
}
