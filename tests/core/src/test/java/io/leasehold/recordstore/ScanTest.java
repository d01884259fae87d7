package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static io.leasehold.recordstore.Bench.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reading all records, a page at a time. */
class ScanTest {

    private final Bench bench = new Bench();
    private final LeaseAdmin admin = bench.admin(bench.b);
    private final List<LeaseRecord> records = new ArrayList<>();
    private final List<String> unreadable = new ArrayList<>();

    @Test
    @Tag("integration")
    void aPageIsReadWhenTheVisitorHasHadTheOneBeforeHoweverLongThatTakes() throws Exception {
        for (int i = 0; i < 2_500; i++) {
            admin.publishTerm("job/" + i, 2, TIMEOUT);
        }
        admin.publishTerm("other", 2, TIMEOUT);
        List<Integer> pagesRead = new ArrayList<>();

        admin.scan("job/", TIMEOUT, (page, damaged) -> {
            records.addAll(page);
            pagesRead.add(bench.store.pages.size());
            bench.clock.advance(TIMEOUT.multipliedBy(10));
        });

        assertThat(pagesRead).containsExactly(1, 2, 3);
        assertThat(records).hasSize(2_500).containsAll(admin.list("job/", TIMEOUT));
    }

    @Test
    void r13_4_aDamagedSessionHidesNoLease() throws Exception {
        LeaseGuard guard = bench.grant(bench.a, "a");
        bench.a.heartbeat(new Heartbeat(guard, 1, true), TIMEOUT);
        String session = Session.keyOf(bench.record().orElseThrow());
        bench.store.put(session, "damaged".getBytes(UTF_8));

        admin.scan("", TIMEOUT, (page, damaged) -> {
            records.addAll(page);
            damaged.forEach(damage -> unreadable.add(damage.key()));
        });

        assertThat(records).map(LeaseRecord::key).containsExactly(KEY);
        assertThat(unreadable).containsExactly(session);
    }
}
