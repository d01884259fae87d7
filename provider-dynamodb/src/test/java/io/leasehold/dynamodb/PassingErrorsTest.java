package io.leasehold.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Version;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.dynamodb.model.ThrottlingException;

/** A service that says "try again" for a while. */
class PassingErrorsTest {

    private static final String THROTTLED = "400 ThrottlingException";
    private static final Duration LONG = Duration.ofSeconds(60);

    private final ServiceProxy service = new ServiceProxy();
    private final String table = "table-" + UUID.randomUUID();

    @AfterEach
    void close() {
        service.close();
    }

    private LeaseClient open() {
        return LeaseClient.builder().provider(service.leases(table)).open();
    }

    @ParameterizedTest
    @ValueSource(strings = {THROTTLED, "500 InternalServerError", "503 ServiceUnavailable"})
    void openingAndReadingAreRepeated(String error) throws InterruptedException {
        for (String operation : List.of("DescribeTable", "CreateTable", "GetItem", "Scan")) {
            service.failNext(operation, error, error);
        }
        try (LeaseClient leases = open()) {
            assertThat(leases.inspect("job")).isEmpty();
            assertThat(leases.admin().list("", LONG)).isEmpty();
        }
        assertThat(service.hasFailedAll()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                THROTTLED,
                "400 ProvisionedThroughputExceededException",
                "400 RequestLimitExceeded",
                "400 TransactionConflictException",
                "409 ReplicatedWriteConflictException"
            })
    void aWriteThatWasTurnedAwayIsRepeated(String error) throws Exception {
        try (LeaseClient leases = open()) {
            service.failNext("UpdateItem", error, error);
            leases.tryAcquire("job").orElseThrow().release();
        }
        try (RecordStore store = service.store(table)) {
            Version version = store.read("job", LONG).orElseThrow().version();
            service.failNext("DeleteItem", error);
            assertThat(store.delete("job", version, LONG)).isTrue();
        }
        assertThat(service.hasFailedAll()).isTrue();
    }

    @Test
    void r1_2_aCreationThatEndsInAServerErrorIsReadAndNotRepeated() throws Exception {
        try (LeaseClient earlier = open();
                LeaseClient leases = open();
                RecordStore store = service.store(table)) {
            earlier.tryAcquire("used").orElseThrow().release();
            long first = earlier.inspect("used").orElseThrow().generation();
            service.failNext("UpdateItem", "500 InternalServerError");
            assertThat(leases.tryAcquire("used").orElseThrow().token().generation())
                    .isEqualTo(first + 1);

            service.failNext("UpdateItem", "500 InternalServerError");
            assertThatThrownBy(() -> store.compareAndSet("new", Version.ABSENT, LeaseRecord.neverUsed("new"), LONG))
                    .isInstanceOf(LeaseOutcomeUnknownException.class);
            assertThat(store.read("new", LONG)).isEmpty();
        }
    }

    @Test
    void throttlingThatStaysIsUnavailableWithItsCause() throws InterruptedException {
        try (LeaseClient leases = open()) {
            assertThat(leases.inspect("job")).isEmpty();
            service.failNext("UpdateItem", Collections.nCopies(100, THROTTLED).toArray(String[]::new));
            assertThatThrownBy(() -> leases.admin().publishTerm("job", 2, Duration.ofSeconds(1)))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasCauseInstanceOf(ThrottlingException.class);
        }
    }
}
