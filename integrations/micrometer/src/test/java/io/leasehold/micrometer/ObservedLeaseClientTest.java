package io.leasehold.micrometer;

import static io.micrometer.observation.tck.TestObservationRegistryAssert.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.TestLeases;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.tck.TestObservationRegistry;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ObservedLeaseClientTest {

    private final TestLeases leases = TestLeases.open();
    private final LeaseClient ann = leases.another("ann");
    private final TestObservationRegistry observed = TestObservationRegistry.create();
    private final LeaseClient client =
            new ObservedLeaseClient(leases.client(), observed, key -> key.replaceAll("/.*", ""));

    @AfterEach
    void close() {
        leases.close();
    }

    @Test
    void aWaitNamesThoseItWaitedFor() throws Exception {
        Lease first = ann.acquire("order/7");
        CompletableFuture<Lease> second = leases.another("bob").acquireAsync("order/7", Duration.ofHours(1));
        CompletableFuture<Lease> waiting = client.acquireAsync("order/7", Duration.ofHours(1));
        first.release();
        leases.advance(Duration.ofMinutes(1));
        assertThat(observed)
                .hasObservationWithNameEqualTo("leasehold.wait")
                .that()
                .isNotStopped();
        second.join().release();
        leases.advance(Duration.ofMinutes(1));
        assertThat(waiting).isCompleted();
        assertThat(observed)
                .hasSingleObservationThat()
                .hasBeenStopped()
                .hasLowCardinalityKeyValue("lease.key", "order")
                .hasLowCardinalityKeyValue("outcome", "granted")
                .hasHighCardinalityKeyValue("lease.waited.for", "ann, bob");
    }

    @Test
    void theObservationDoesNotKeepACallGoingWhoseStageWasCancelled() throws Exception {
        Lease held = ann.acquire("order/7");
        client.acquireAsync("order/7", Duration.ofHours(1))
                .thenAccept(Lease::close)
                .cancel(false);
        assertThat(observed).hasSingleObservationThat().hasLowCardinalityKeyValue("outcome", "cancelled");
        held.release();
        leases.advance(Duration.ofSeconds(1));
        assertThat(ann.tryAcquire("order/7")).isPresent();
    }

    @Test
    void aFreeKeyHasNobodyToWaitFor() throws Exception {
        client.acquire("order/7").release();
        assertThat(observed)
                .hasSingleObservationThat()
                .hasBeenStopped()
                .hasLowCardinalityKeyValue("outcome", "granted")
                .doesNotHaveHighCardinalityKeyValueWithKey("lease.waited.for");
    }

    @Test
    void aRefusalIsNoError() throws Exception {
        Lease held = ann.acquire("order/7");
        assertThat(client.tryAcquire("order/7")).isEmpty();
        assertThatThrownBy(() -> client.acquire("order/7", Duration.ZERO))
                .isInstanceOf(LeaseHeldByOtherException.class);
        held.release();
        assertThat(observed).hasNumberOfObservationsWithNameEqualTo("leasehold.wait", 2);
        assertThat(observed)
                .forAllObservationsWithNameEqualTo(
                        "leasehold.wait",
                        wait -> wait.doesNotHaveError()
                                .hasLowCardinalityKeyValue("outcome", "held_by_other")
                                .hasHighCardinalityKeyValue("lease.waited.for", "ann"));
    }

    @Test
    void aCallerThatGoesAwayIsNoError() throws Exception {
        try (Lease held = ann.acquire("order/7")) {
            client.acquireAsync("order/7", Duration.ofHours(1)).cancel(false);
        }
        assertThat(observed)
                .hasSingleObservationThat()
                .hasBeenStopped()
                .doesNotHaveError()
                .hasLowCardinalityKeyValue("outcome", "cancelled");
    }

    @Test
    void aServerThatDoesNotAnswerIsAnError() {
        leases.provider().next(Verb.ACQUIRE, Fault.REFUSE);
        assertThatThrownBy(() -> client.tryAcquire("order/7")).isInstanceOf(LeaseUnavailableException.class);
        assertThat(observed)
                .hasSingleObservationThat()
                .hasBeenStopped()
                .hasLowCardinalityKeyValue("outcome", "failed")
                .thenError()
                .isInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void theWaitIsASpanInTheTraceOfTheCaller() throws Exception {
        InMemorySpanExporter spans = InMemorySpanExporter.create();
        SdkTracerProvider provider = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(spans))
                .build();
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(new DefaultTracingObservationHandler(
                        new OtelTracer(provider.get("test"), new OtelCurrentTraceContext(), event -> {})));
        LeaseClient traced = new ObservedLeaseClient(leases.client(), registry);

        Lease held = ann.acquire("report");
        leases.provider().after(Verb.ACQUIRE, held::close); // when the first try was refused
        Observation.start("request", registry)
                .observeChecked(() -> traced.acquire("report").release());

        List<SpanData> finished = spans.getFinishedSpanItems();
        assertThat(finished).extracting(SpanData::getName).containsExactly("acquire report", "request");
        SpanData wait = finished.get(0);
        assertThat(wait.getParentSpanId()).isEqualTo(finished.get(1).getSpanId());
        assertThat(wait.getAttributes().get(AttributeKey.stringKey("lease.waited.for")))
                .isEqualTo("ann");
    }
}
