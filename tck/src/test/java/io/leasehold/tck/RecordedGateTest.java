package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.history.Actor;
import io.leasehold.history.Entry;
import io.leasehold.history.HistoryRecorder;
import io.leasehold.history.LeaseHistory.Event;
import io.leasehold.history.RecordedGate;
import io.leasehold.tck.internal.harness.ForgettingStore;
import io.leasehold.testing.ManualClock;
import org.junit.jupiter.api.Test;

class RecordedGateTest {

    @Test
    void r3_6_aRecordedGateIsPrunedAndRecordsEachRefusalOnce() throws Exception {
        HistoryRecorder recorder = HistoryRecorder.inMemory("m", new ManualClock());
        FencingGate gate = RecordedGate.of(FencingGate.inMemory(), "g", recorder, new Actor("p", "resource"));
        try (ForgettingStore store = new ForgettingStore()) {
            Fence old = store.use("order/1");
            gate.enter(old);
            store.forget("order/");
            assertThat(gate.prune(store.client(), "order/")).isOne();

            assertThatThrownBy(() -> gate.enter(old)).isInstanceOf(StaleTokenException.class);
            Fence floor = StaleTokenException.belowFloor(old, old.token()).highest();
            assertThat(recorder.history().events())
                    .extracting(Event::entry)
                    .containsExactly(new Entry.GatePassed("g", old), new Entry.GateRefused("g", old, floor));
        }
    }
}
