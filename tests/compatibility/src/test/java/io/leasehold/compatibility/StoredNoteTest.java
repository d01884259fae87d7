package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Today's client keeps the grace period that a release has noted. The samples age, so the test replaces the digits of the note's time. */
@Tag("servers")
@NullMarked
class StoredNoteTest {

    /** Each dump escapes the quotes in its own way. */
    private static final Pattern LOST_UNTIL = Pattern.compile("(?<=lostUntilMicros[\\\\\":]{3,5})[1-9][0-9]{15}");

    private static final Duration TTL = Duration.ofMinutes(30);
    private static final LeaseSpec SPEC = LeaseSpec.of("new key").ttl(TTL).latestTerm();

    static List<Sample> samples() throws IOException {
        return Sample.all().stream().filter(Sample::hasEpochNote).toList();
    }

    @ParameterizedTest
    @MethodSource("samples")
    void aNewKeyIsGrantedOneTtlAfterTheNotedTime(Sample sample, @TempDir Path server, @TempDir Path copy)
            throws Exception {
        try (Store store = Store.named(sample.store(), server, Build.TODAY)) {
            try (LeaseClient client = LeaseClient.open(store.startWith(withNoteAged(Duration.ZERO, sample, copy)))) {
                assertThatThrownBy(() -> client.acquire(SPEC, Duration.ofSeconds(1)))
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasMessageContaining("grace period");
            }
            try (LeaseClient client = LeaseClient.open(store.startWith(withNoteAged(TTL, sample, copy)));
                    Lease lease = client.acquire(SPEC, Sample.TIMEOUT)) {
                assertThat(lease.isHeld()).isTrue();
            }
        }
    }

    private static Path withNoteAged(Duration age, Sample sample, Path copy) throws IOException {
        String file = sample.has(SqlServerStore.DUMP) ? SqlServerStore.DUMP : EntryStore.FILE;
        String saved = Files.readString(sample.file(file));
        assertThat(LOST_UNTIL.matcher(saved).results())
                .as("the notes of %s", sample)
                .hasSize(1);
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now().minus(age));
        Files.writeString(copy.resolve(file), LOST_UNTIL.matcher(saved).replaceFirst(Long.toString(micros)));
        return copy;
    }
}
