package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** Clients of one scripted back end in virtual time; their requests and callbacks run where they are made. */
final class RecipeBench implements AutoCloseable {

    static final Duration TTL = Duration.ofSeconds(10);
    static final LeaseSpec SPEC = LeaseSpec.of("job").ttl(TTL);

    final ManualClock clock = new ManualClock();
    final ScriptedProvider provider;
    private final List<LeaseClient> clients = new ArrayList<>();

    RecipeBench() {
        provider = new ScriptedProvider(clock);
    }

    RecipeBench(ProviderTraits traits) {
        provider = new ScriptedProvider(clock, traits);
    }

    LeaseClient client(String holder, LeaseListener... listeners) {
        LeaseClient.Builder builder = builder(provider).holder(HolderId.of(holder));
        List.of(listeners).forEach(builder::listener);
        return opened(builder);
    }

    LeaseClient client(WriteLeaseProvider other) {
        return opened(builder(other));
    }

    private LeaseClient.Builder builder(WriteLeaseProvider behind) {
        return LeaseClient.builder()
                .provider(behind)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .keepLeasesAtShutdown();
    }

    private LeaseClient opened(LeaseClient.Builder builder) {
        LeaseClient client = builder.open();
        clients.add(client);
        return client;
    }

    LeaderElection election(LeaseClient client, LeaderElection.Listener listener) {
        return election(client, SPEC, listener);
    }

    LeaderElection election(LeaseClient client, LeaseSpec spec, LeaderElection.Listener listener) {
        return LeaderElection.start(client, spec, listener);
    }

    /** Every lease of every client ends here, and at the back end. */
    void expire() {
        clock.freeze(TTL.plusMillis(1));
        clock.advance(Duration.ZERO);
    }

    boolean isFree() {
        return !provider.record("job").namesLease();
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().pollInterval(Duration.ofMillis(2)).untilAsserted(assertion);
    }

    /** Waits: a thread has done its last deed an instant before it is gone. */
    static void requireNoThreadLeft() {
        eventually(() -> assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("leasehold-election-")));
    }

    @Override
    public void close() {
        clients.forEach(LeaseClient::close);
    }
}
