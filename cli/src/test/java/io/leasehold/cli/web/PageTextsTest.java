package io.leasehold.cli.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.show.RecordView;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the page searches, sorts and words what it gets from the store. */
@NullMarked
class PageTextsTest {

    private static final Instant NOW = Instant.parse("2026-01-02T03:00:00Z");

    private static LeaseRecord.Builder held(String key, String holder) {
        return new LeaseRecord.Builder(key)
                .generation(1)
                .leaseId(new LeaseId(0, 1))
                .holder(HolderId.of(holder))
                .expiresAt(NOW.plusSeconds(1));
    }

    private static PageRow row(LeaseRecord.Builder record) {
        return PageRow.of(new RecordView(record.build(), NOW), NOW);
    }

    @ParameterizedTest
    @CsvSource({"Cafe\u0301, Caf\u00e9", "Caf\u00e9, cafe\u0301", "ΟΔΟΣ, οδος", "ΟΔΟΣΤΡΩΜΑ, οδος"})
    void theSearchIgnoresCaseAndComposition(String key, String typed) {
        assertThat(row(held(key, "ann")).has(PageRow.forSearch(typed))).isTrue();
    }

    @Test
    void theSortByHolderPutsKeysWithoutOneLast() {
        assertThat(Stream.of(row(held("free", "ann").free()), row(held("eves", "eve")), row(held("bobs", "bob")))
                        .sorted(PageRow.order("holder")))
                .map(PageRow::key)
                .containsExactly("bobs", "eves", "free");
    }

    @ParameterizedTest
    @CsvSource({
        "no list: io.leasehold.redis.Failure: no connection, no list: no connection",
        "no list: java.nio.channels.ClosedChannelException, no list: closed channel",
        "db1.example.com:5432 refuses, db1.example.com:5432 refuses"
    })
    void anErrorHasNoNamesOfClasses(String message, String shown) {
        assertThat(ClassNames.removeFrom(message)).isEqualTo(shown);
    }
}
