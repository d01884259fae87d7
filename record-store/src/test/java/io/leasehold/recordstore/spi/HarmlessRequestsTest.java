package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.spi.WriteLeaseProvider;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A store that repeats nothing itself, opened as the guide says. */
class HarmlessRequestsTest {

    /** Runs as the system's clock does, but lets keys begin at 1, so that a generation counts the grants. */
    private static final LeaseClock CLOCK = (LeaseClock) Proxy.newProxyInstance(
            LeaseClock.class.getClassLoader(),
            new Class<?>[] {LeaseClock.class},
            (proxy, method, arguments) -> method.invoke(LeaseClock.system(), arguments));

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final FailingStore store = new FailingStore();
    private final StoreFeatures.Builder features = StoreFeatures.builder().capabilities(Capability.FORGETS_KEYS);

    /** Fails chosen requests. */
    private static final class FailingStore implements RecordStore {
        private final RecordStore records =
                new InMemoryRecordStore(new InMemoryRecordStore.Table(), LeaseClock.system());
        private final AtomicInteger requests = new AtomicInteger();
        private int first;
        private int last;
        private boolean isApplied;
        private Exception error = new IOException("503");

        void fail(int nth, int times) {
            first = requests.get() + nth;
            last = first + times - 1;
        }

        private <T> T send(Callable<T> request) throws Exception {
            int number = requests.incrementAndGet();
            boolean fails = number >= first && number <= last;
            T answer = !fails || isApplied ? request.call() : null;
            if (fails) {
                throw error;
            }
            return answer;
        }

        @Override
        public Optional<Stored> read(String key, Duration timeout) throws Exception {
            return send(() -> records.read(key, timeout));
        }

        @Override
        public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                throws Exception {
            return send(() -> records.compareAndSet(key, expected, record, timeout));
        }

        @Override
        public Iterable<String> keys(String prefix, Duration timeout) throws Exception {
            return send(() -> records.keys(prefix, timeout));
        }

        @Override
        public void close() {}
    }

    private WriteLeaseProvider provider() {
        return new RecordStoreFactory("test", features.build()) {}.open(context -> store, ProviderContext.system());
    }

    private LeaseClient client() {
        RecordStoreFactory factory = new RecordStoreFactory("test", features.build()) {};
        return LeaseClient.builder()
                .clock(CLOCK)
                .provider(context -> factory.open(unused -> store, context))
                .open();
    }

    /** The first three requests are the read, the empty record, and the read of the cleanup's record. The fourth grants. */
    @ParameterizedTest
    @CsvSource({"1,false", "2,false", "2,true", "3,false", "4,true"})
    void aTryForANewKeySurvivesTwoErrorsInARow(int nth, boolean isApplied) throws InterruptedException {
        try (LeaseClient client = client()) {
            store.isApplied = isApplied;
            store.fail(nth, 2);
            try (Lease lease = client.tryAcquire(LeaseSpec.of("job")).orElseThrow()) {
                assertThat(lease.token().generation()).isEqualTo(1);
            }
            assertThat(store.requests).hasValueGreaterThan(store.last);
        }
    }

    @Test
    void aGrantIsNeverRepeated() {
        try (WriteLeaseProvider provider = provider()) {
            store.fail(4, 1);
            var request = new WriteLeaseProvider.AcquireRequest(
                    "job",
                    LeaseId.random(),
                    0,
                    HolderId.of("me"),
                    TIMEOUT,
                    1,
                    WriteLeaseProvider.AcquireRequest.Reclaim.NEVER,
                    Map.of());
            assertThatThrownBy(() -> provider.acquire(request, TIMEOUT))
                    .isInstanceOf(LeaseOutcomeUnknownException.class);
            assertThat(store.requests)
                    .as("four requests, and the read that looks for the grant")
                    .hasValue(5);
        }
    }

    @ParameterizedTest
    @CsvSource({"1", "2", "3"})
    void aListSurvivesAnErrorOfAnyRequest(int nth) throws InterruptedException {
        try (LeaseClient client = client()) {
            client.acquire("a", TIMEOUT).close();
            client.acquire("b", TIMEOUT).close();
            store.fail(nth, 2);
            assertThat(client.admin().list("", TIMEOUT)).map(LeaseRecord::key).containsExactly("a", "b");
        }
    }

    @Test
    void theLastErrorIsReportedWhenTheTimeIsOver() {
        try (WriteLeaseProvider provider = provider()) {
            store.fail(1, 1_000_000);
            assertThatThrownBy(() -> provider.inspect("job", Duration.ofMillis(300)))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasCause(store.error);
        }
    }

    @Test
    void whatWillNotPassIsReportedAtOnce() {
        features.repeatAfter(error -> !"403".equals(error.getMessage()));
        try (WriteLeaseProvider provider = provider()) {
            for (Exception error : List.of(
                    new IOException("403"),
                    new IOException(new ConnectException("refused")),
                    new InvalidLeaseRecordException("job", "term", "x", "a number"),
                    new IllegalStateException("closed"))) {
                store.error = error;
                store.fail(1, 1);
                assertThatThrownBy(() -> provider.inspect("job", TIMEOUT), "%s", error)
                        .matches(thrown -> error.equals(thrown) || error.equals(thrown.getCause()));
            }
        }
    }
}
