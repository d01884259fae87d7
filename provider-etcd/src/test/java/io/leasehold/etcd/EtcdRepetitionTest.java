package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.Client;
import io.grpc.Status;
import io.leasehold.LeaseClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which requests are sent again, after errors that a real etcd gives only under great load. The client never connects. */
class EtcdRepetitionTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Client client = Client.builder().target("ip:///127.0.0.1:1").build();
    private final EtcdConnection connection = EtcdConnection.of(client, LeaseClock.system());
    private final AtomicInteger sent = new AtomicInteger();

    @AfterEach
    void close() {
        client.close();
    }

    private Function<EtcdClient, CompletableFuture<Integer>> failing(int times, Status.Code code, String text) {
        return to -> sent.incrementAndGet() <= times
                ? CompletableFuture.failedFuture(
                        code.toStatus().withDescription(text).asRuntimeException())
                : CompletableFuture.completedFuture(sent.get());
    }

    @ParameterizedTest
    @CsvSource({
        "UNAVAILABLE, etcdserver: no leader",
        "UNKNOWN, etcdserver: too many requests",
        "UNAUTHENTICATED, etcdserver: invalid auth token",
        "INVALID_ARGUMENT, etcdserver: revision of auth store is old"
    })
    void aWriteThatWasRefusedForNowIsSentAgain(Status.Code code, String text) throws Exception {
        assertThat(connection.write(failing(3, code, text), TIMEOUT)).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"etcdserver: leader changed", "etcdserver: request timed out", "Network closed for unknown reason"})
    void r1_2_afterAnUnknownOutcomeOnlyAReadIsSentAgain(String text) throws Exception {
        assertThatThrownBy(() -> connection.write(failing(3, Status.Code.UNAVAILABLE, text), TIMEOUT))
                .hasMessageContaining(text);
        assertThat(sent).hasValue(1);
        assertThat(connection.read(failing(3, Status.Code.UNAVAILABLE, text), TIMEOUT))
                .isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({
        "PERMISSION_DENIED, etcdserver: permission denied",
        "RESOURCE_EXHAUSTED, etcdserver: mvcc: database space exceeded"
    })
    void whatDoesNotPassIsReportedAtOnce(Status.Code code, String text) {
        assertThatThrownBy(() -> connection.write(failing(1, code, text), TIMEOUT))
                .hasMessageContaining(text);
        assertThat(sent).hasValue(1);
    }

    @Test
    void aLinkageErrorOnAThreadOfTheDriverIsReportedAtOnce() {
        LinkageError clash = new NoSuchMethodError("io.netty.buffer.ByteBuf.absent()");
        Function<EtcdClient, CompletableFuture<Integer>> request = to -> {
            sent.incrementAndGet();
            return CompletableFuture.failedFuture(
                    Status.UNAVAILABLE.withCause(clash).asRuntimeException());
        };
        assertThatThrownBy(() -> connection.read(request, TIMEOUT)).hasRootCause(clash);
        assertThat(sent).hasValue(1);
    }

    @Test
    void anErrorThatLastsIsReportedAtTheTimeout() {
        assertThatThrownBy(() -> connection.write(
                        failing(Integer.MAX_VALUE, Status.Code.UNKNOWN, "etcdserver: too many requests"),
                        Duration.ofMillis(300)))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("too many requests");
        assertThat(sent).hasValueLessThan(10);
    }
}
