package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A {@link LinkageError} that comes only with a request never tells the caller to try again. */
class ClashAfterOpeningTest {

    private static final LinkageError CLASH = new NoSuchMethodError("com.example.Driver.send()");

    static Stream<Runnable> failures() {
        return Stream.of(
                () -> {
                    throw CLASH;
                },
                () -> {
                    throw new LeaseUnavailableException("not sent", new CompletionException(CLASH));
                },
                () -> {
                    throw new LeaseOutcomeUnknownException("no answer", new CompletionException(CLASH));
                });
    }

    @ParameterizedTest
    @MethodSource("failures")
    void anAcquireFailsAtOnce(Runnable failure) {
        try (Bench bench = new Bench()) {
            bench.provider.before(Verb.ACQUIRE, failure);

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> bench.client.acquire("orders", Duration.ofMinutes(1)))
                    .withCause(CLASH);
        }
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aReleaseTellsTheClashAndACloseStillNeverThrows(Runnable failure) {
        try (Bench bench = new Bench()) {
            Lease lease = bench.acquire("orders");
            bench.provider.before(Verb.RELEASE, failure);
            assertThatIllegalArgumentException().isThrownBy(lease::release).withCause(CLASH);

            bench.provider.before(Verb.RELEASE, failure);
            assertThatCode(lease::close).doesNotThrowAnyException();
        }
    }

    @Test
    void aClientThatConnectsInTheBackgroundDoesNotReportAnOutage() {
        ManualClock clock = new ManualClock();
        AtomicInteger attempts = new AtomicInteger();
        try (LeaseClient client = LeaseClient.builder()
                .provider(context -> {
                    attempts.incrementAndGet();
                    throw CLASH;
                })
                .clock(clock)
                .requestExecutor(Runnable::run)
                .connectInBackground()
                .open()) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> client.tryAcquire("orders"))
                    .withCause(CLASH);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> client.inspect("orders"))
                    .withCause(CLASH);
            clock.advance(Duration.ofMinutes(1));
            assertThat(attempts).hasValue(1);
        }
    }
}
