package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RecipeStatusTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final LeaseSpec NAME = LeaseSpec.of("name");

    private final TestLeases leases = TestLeases.open();
    private final LeaseClient client = leases.client();

    @AfterEach
    void close() {
        leases.close();
    }

    private String text(Predicate<LeaseRecord> isOverdue) throws InterruptedException {
        return RecipeStatus.of(client.admin().list("name/~", LONG), isOverdue).toString();
    }

    private String text() throws InterruptedException {
        return text(record -> false);
    }

    @Test
    void permitsCountTheirHoldersTheirWaitersAndTheDead() throws Exception {
        Lease first = Permits.of(client, NAME, 2).acquire(LONG);
        assertThat(text()).isEqualTo("name/~permits: 1 of 2 held");
        Lease second = Permits.of(client, NAME, 2).acquire(LONG);
        List<CompletableFuture<Lease>> waiters = List.of(
                Permits.of(leases.another("b"), NAME, 2).acquireAsync(LONG),
                Permits.of(leases.another("c"), NAME, 2).acquireAsync(LONG));
        leases.advance(Duration.ofSeconds(1));
        assertThat(text()).isEqualTo("name/~permits: 2 of 2 held, 2 waiting");
        assertThat(text(record -> record.key().equals(first.key())))
                .isEqualTo("name/~permits: 1 of 2 held, 2 waiting, 1 overdue");

        waiters.forEach(waiter -> waiter.cancel(false));
        leases.advance(Duration.ofSeconds(1));
        first.close();
        second.close();
        try (Lease later = Permits.of(client, NAME, 5).acquire(LONG)) {
            assertThat(text()).isEqualTo("name/~permits: 1 of 5 held");
        }
    }

    @Test
    void aWriterWaitsForAsLongAsThereAreReaders() throws Exception {
        ReadWriteLeases both = ReadWriteLeases.of(client, NAME);
        List<Lease> readers = List.of(both.acquireRead(LONG), both.acquireRead(LONG));
        assertThat(text()).isEqualTo("name/~readwrite: 2 readers");
        try (Lease writer = client.acquire("name/~readwrite/writer-0")) {
            assertThat(text()).isEqualTo("name/~readwrite: 2 readers, 1 waiting");
            readers.forEach(Lease::close);
            assertThat(text()).isEqualTo("name/~readwrite: 1 writer");
        }
        assertThat(text()).isEqualTo("name/~readwrite: no reader or writer");
    }

    @Test
    void aGroupCountsItsMembers() throws Exception {
        try (Lease member = LeaseGroup.of(client, NAME).join()) {
            assertThat(text()).isEqualTo("name/~group: 1 member");
        }
    }

    @Test
    void foreignRecordsAreRefused() {
        LeaseRecord permit = LeaseRecord.neverUsed("a/~permits/permit-0");
        for (String key : List.of("a", "b/~permits/permit-0", "a/~group/seat-0")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> RecipeStatus.of(List.of(permit, LeaseRecord.neverUsed(key)), record -> false))
                    .withMessageContaining("'" + key + "' is no key of");
        }
        assertThatIllegalArgumentException().isThrownBy(() -> RecipeStatus.of(List.of(), record -> false));
    }
}
