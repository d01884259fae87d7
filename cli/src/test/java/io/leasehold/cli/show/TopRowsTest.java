package io.leasehold.cli.show;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TopRowsTest {

    private static final Instant START = Instant.parse("2026-01-02T03:00:00Z");
    private static final int FREE_KEYS = TopRows.REMEMBERED + 100;

    private final TopRows top = new TopRows(3, START);

    private static LeaseRecord.Builder free(String key) {
        return new LeaseRecord.Builder(key).generation(1).acquiredAt(START.minusSeconds(60));
    }

    private void poll(Instant now, LeaseRecord.Builder last) {
        for (int i = 0; i < FREE_KEYS; i++) {
            top.add(new RecordView(free("a/" + i).build(), now));
        }
        top.add(new RecordView(free("dead").leaseId(new LeaseId(0, 1)).build(), now));
        RecordView held = new RecordView(
                free("held")
                        .leaseId(new LeaseId(0, 2))
                        .expiresAt(now.plusSeconds(1))
                        .build(),
                now);
        top.add(held);
        top.add(held); // a store may give a key twice
        top.add(new RecordView(last.build(), now));
    }

    @Test
    void heldKeysComeFirstAndThenWhatChangedAlsoAmongMoreKeysThanAreRemembered() {
        poll(START, free("z"));
        assertThat(top.first(3)).map(row -> row.view().key()).containsExactly("held", "dead", "a/0");
        assertThat(top.first(Integer.MAX_VALUE)).hasSize(TopRows.REMEMBERED);

        top.beginNextPoll(START.plusSeconds(2));
        poll(START.plusSeconds(2), free("z").generation(2).acquiredAt(START.plusSeconds(1)));

        assertThat(top.first(4)).map(row -> row.view().key()).containsExactly("held", "dead", "z", "a/0");
        assertThat(top.keys()).isEqualTo(FREE_KEYS + 3);
        assertThat(top.held()).isOne();
    }
}
