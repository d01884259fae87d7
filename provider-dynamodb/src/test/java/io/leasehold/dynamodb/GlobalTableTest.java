package io.leasehold.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.UnsafeBackendException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One table of DynamoDB Local is described as each replica of a global table, and as copies of it. */
class GlobalTableTest {

    private static final LeaseSpec JOB = LeaseSpec.of("job").ttl(Duration.ofSeconds(60));
    private static final Duration LONG = Duration.ofSeconds(60);

    private final ServiceProxy service = new ServiceProxy();
    private final String table = "table-" + UUID.randomUUID();

    @AfterEach
    void close() {
        service.close();
    }

    private LeaseClient open(String id, String region, String name, String consistency) {
        String told = "\"TableId\":\"%s\",\"TableArn\":\"arn:aws:dynamodb:%s:1:table/%s\"%s"
                .formatted(id, region, name, consistency);
        service.description =
                json -> json.replaceAll("\"TableId\":\"[^\"]*\",", "").replaceFirst("\"TableArn\":\"[^\"]*\"", told);
        return LeaseClient.builder().provider(service.leases(table)).open();
    }

    private LeaseClient replica(String id, String region, String name) {
        return open(id, region, name, ",\"GlobalTableVersion\":\"2019.11.21\",\"MultiRegionConsistency\":\"STRONG\"");
    }

    private LeaseClient east() {
        return replica("east", "us-east-1", "leases");
    }

    private LeaseClient west() {
        return replica("west", "us-west-2", "leases");
    }

    /** It writes and checks only the id in the record. */
    private LeaseClient ofOneRegion(String id) {
        return open(id, "us-east-1", "leases", "");
    }

    private static long generation(LeaseClient client, LeaseSpec spec) throws InterruptedException {
        try (client;
                Lease lease = client.acquire(spec, LONG)) {
            return lease.token().generation();
        }
    }

    @Test
    void regionsExcludeEachOtherAndHandOver() throws Exception {
        try (LeaseClient east = east();
                LeaseClient west = west()) {
            Lease first = east.acquire(JOB, LONG);
            assertThat(west.tryAcquire(JOB)).isEmpty();
            CompletableFuture<Lease> waiter = west.acquireAsync(JOB, LONG);
            await().atMost(LONG)
                    .until(() -> !east.inspect("job").orElseThrow().queue().isEmpty());
            first.release();
            waiter.get().release();
            assertThat(waiter.get().token().generation())
                    .isEqualTo(first.token().generation() + 1);
            assertThat(east.tryAcquire(JOB).orElseThrow().token().generation())
                    .isEqualTo(first.token().generation() + 2);
        }
    }

    @Test
    void olderClientsShareTheirRegionAndTheirRecordsServeAllRegions() throws Exception {
        long first = generation(ofOneRegion("east"), JOB);
        assertThat(generation(west(), JOB)).isEqualTo(first + 1);
        assertThat(generation(east(), JOB)).isEqualTo(first + 2);
        assertThat(generation(ofOneRegion("east"), JOB)).isEqualTo(first + 3);
    }

    @Test
    void r3_4_aTableThatIsRestoredFromAGlobalOneNeedsAHigherTerm() throws Exception {
        generation(west(), JOB);
        assertThatThrownBy(() -> generation(ofOneRegion("restored"), JOB))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("restored from a copy");
    }

    @ParameterizedTest
    @CsvSource({"us-east-1, leases", "us-west-2, leases-2"})
    void r3_4_itemsThatAreCopiedIntoAGlobalTableNeedAHigherTerm(String region, String name) throws Exception {
        long first = generation(east(), JOB);
        assertThatThrownBy(() -> generation(replica("copy", region, name), JOB))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("restored from a copy");
        assertThat(generation(replica("copy", region, name), JOB.term(2))).isEqualTo(first + 1);
        assertThat(generation(replica("its-replica", "us-east-2", name), JOB.term(2)))
                .isEqualTo(first + 2);
    }
}
