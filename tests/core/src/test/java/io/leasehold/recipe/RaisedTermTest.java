package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An operator raises the lowest term while a newcomer holds the record that tells how many seats there are. */
class RaisedTermTest {

    private static final LeaseSpec SPEC = RecipeBench.SPEC.shortLived();

    private final RecipeBench bench =
            new RecipeBench(ProviderTraits.of(Duration.ofMillis(50), Capability.FORGETS_KEYS));
    private final LeaseClient client = bench.client("old");

    /** The last one sits behind the first four seats. */
    private final List<Lease> five = new ArrayList<>();

    private interface Seating {
        Lease take(LeaseClient client) throws InterruptedException;
    }

    @AfterEach
    void close() {
        bench.close();
    }

    @Test
    void aGroupStillShowsItsFifthMember() throws Exception {
        seatFiveAndANewcomer(member -> LeaseGroup.of(member, SPEC).join());
        assertThat(LeaseGroup.of(client, SPEC).members())
                .extracting(LeaseRecord::key)
                .containsAll(five.stream().map(Lease::key).toList());
    }

    @Test
    void aWriterStillFindsTheFifthReader() throws Exception {
        seatFiveAndANewcomer(reader -> ReadWriteLeases.of(reader, SPEC).acquireRead(Duration.ZERO));
        five.subList(0, 4).forEach(Lease::close);
        ReadWriteLeases writer = ReadWriteLeases.of(bench.client("writer"), SPEC.latestTerm());
        assertThatThrownBy(() -> writer.acquireWrite(Duration.ZERO)).isInstanceOf(LeaseHeldByOtherException.class);
        assertThat(five.get(4).isHeld()).isTrue();
    }

    private void seatFiveAndANewcomer(Seating seating) throws InterruptedException {
        for (int i = 0; i < 5; i++) {
            five.add(seating.take(client));
        }
        raiseLowestTerm(2);
        List<Long> raised = new ArrayList<>();
        LeaseClient newcomer = bench.client("new", event -> {
            if (event instanceof LeaseEvent.Granted granted
                    && granted.fence().key().contains("/size-")) {
                raised.add(granted.fence().token().term());
                raiseLowestTerm(granted.fence().token().term());
            }
        });
        seating.take(newcomer).close();
        newcomer.close(); // it deletes the records of its short-lived keys
        assertThat(raised).containsExactly(3L);
    }

    private void raiseLowestTerm(long term) {
        try {
            client.admin().raiseLowestTerm(term, RecipeBench.TTL, damage -> {});
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
