package io.leasehold.tck;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import io.leasehold.tck.internal.faults.CallFaults;
import io.leasehold.tck.internal.faults.Ending;
import io.leasehold.tck.internal.faults.Probe;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.Unchecked;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Makes a {@link Probe} of each method of one provider. Their leases need no heartbeats, and are not part of the history. */
final class ProviderCalls {

    private final Kit kit;
    private final KitClient client;
    private final WriteLeaseProvider provider;
    private final AtomicInteger keys = new AtomicInteger();

    /** Opens a client. */
    ProviderCalls(Kit kit, String name) {
        this.kit = kit;
        this.client = kit.client(name);
        this.provider = client.bare();
    }

    WriteLeaseProvider provider() {
        return provider;
    }

    String newKey() {
        return kit.key(client.holder().text() + "-" + keys.incrementAndGet() + "-key");
    }

    AcquireRequest request(String key, long seenGeneration) {
        return client.request(key, seenGeneration).withTtl(kit.longTtl());
    }

    AcquireResult tryAcquire(String key) throws InterruptedException {
        AcquireResult result = provider.acquire(request(key, 0), kit.timeout());
        return result instanceof AcquireResult.Spent spent
                ? provider.acquire(request(key, spent.record().generation()), kit.timeout())
                : result;
    }

    LeaseGuard grant(String key) {
        return assertInstanceOf(Granted.class, Unchecked.call(() -> tryAcquire(key)), "an acquire of a free key")
                .guard();
    }

    HeartbeatResult heartbeat(LeaseGuard guard) throws InterruptedException {
        return provider.heartbeat(new Heartbeat(guard, 1), kit.timeout());
    }

    boolean holds(LeaseGuard guard) {
        return Unchecked.call(() -> heartbeat(guard)) instanceof StillHeld;
    }

    ReleaseResult release(LeaseGuard guard) {
        return Unchecked.call(() -> provider.release(releaseOf(guard), kit.timeout()));
    }

    static ReleaseRequest releaseOf(LeaseGuard guard) {
        return new ReleaseRequest(guard.key(), guard.leaseId());
    }

    /** The methods that every lock needs. */
    List<Probe.Source> verbs() {
        return List.of(
                source("acquire", held -> acquiring(held, request -> timeout -> provider.acquire(request, timeout))),
                source(
                        "acquireFirst",
                        held -> acquiring(held, request -> timeout -> provider.acquireFirst(request, timeout))),
                source("heartbeat", this::extending),
                source("release", held -> releasing(held, timeout -> provider.release(releaseOf(held), timeout))));
    }

    private Probe<AcquireResult> acquiring(
            LeaseGuard held, Function<AcquireRequest, Probe.Call<AcquireResult>> method) {
        release(held);
        AcquireRequest request = request(held.key(), held.token().generation());
        return Probe.writing(
                kit,
                method.apply(request),
                Granted.class::isInstance,
                answer -> !(answer instanceof Granted),
                () -> provider.isLockService()
                        ? !client.isFree(held.key())
                        : client.inspect(held.key()).leaseId().equals(Optional.of(request.leaseId())));
    }

    /** A lock service shows no count of heartbeats, so {@link LockServiceRules} cuts it off instead. */
    private Probe<HeartbeatResult> extending(LeaseGuard held) {
        return new Probe<>(timeout -> provider.heartbeat(new Heartbeat(held, 1), timeout), (ending, story) -> {
            Duty.NAMED_FAILURE.require(
                    ending.answer().stream().allMatch(StillHeld.class::isInstance),
                    story + ", for a live lease, " + ending);
            if (ending.answer().isPresent() && !provider.isLockService()) {
                Duty.TRUE_SUCCESS.require(
                        CallFaults.recovered(
                                kit, () -> client.inspect(held.key()).beat() > 0),
                        story + " is not counted in the record, but " + ending);
            }
        });
    }

    /** Every answer to a release means that it is done. */
    private <T> Probe<T> releasing(LeaseGuard held, Probe.Call<T> call) {
        return Probe.writing(kit, call, answer -> true, answer -> false, () -> !holds(held));
    }

    /** The methods that read records. */
    List<Probe.Source> reads() {
        return List.of(
                source(
                        "inspect",
                        held -> Probe.reading(timeout -> provider.inspect(held.key(), timeout), Optional::isPresent)),
                source(
                        "inspectAll",
                        held -> Probe.reading(
                                timeout -> provider.inspectAll(List.of(held.key()), timeout),
                                found -> !found.isEmpty())));
    }

    /** All methods that take a timeout, and that touch no keys but those of the test. */
    List<Probe.Source> all() {
        List<Probe.Source> all = new ArrayList<>(verbs());
        all.addAll(reads());
        if (provider.canReleaseAndJoin()) {
            all.add(source(
                    "releaseAndJoin",
                    held -> releasing(
                            held, timeout -> provider.releaseAndJoin(releaseOf(held), joinAfter(held), timeout))));
        }
        provider.admin().ifPresent(admin -> {
            RevokeOrder order = new RevokeOrder("tck", "a test", Urgency.AFTER_TTL);
            all.add(source("list", held -> Probe.of(timeout -> admin.list(held.key(), timeout))));
            all.add(source(
                    "scan",
                    held -> Probe.of(timeout -> {
                        admin.scan(held.key(), timeout, (records, unreadable) -> {});
                        return true;
                    })));
            all.add(source("revoke", held -> Probe.of(timeout -> admin.revoke(held.key(), order, timeout))));
            all.add(source("publishTerm", held -> Probe.of(timeout -> admin.publishTerm(held.key(), 2, timeout))));
            all.add(source("serverTime", held -> Probe.of(admin::serverTime)));
            all.add(source("advice", held -> Probe.of(admin::advice)));
        });
        return all;
    }

    /** The methods that also touch records which many keys share. */
    List<Probe.Source> shared() throws InterruptedException {
        List<Probe.Source> shared = new ArrayList<>();
        provider.admin().ifPresent(admin -> {
            shared.add(source(
                    "forget", held -> Probe.of(timeout -> admin.forget(held.key(), Duration.ofDays(1), timeout))));
            shared.add(source(
                    "raiseLowestTerm",
                    held -> Probe.of(timeout -> admin.raiseLowestTerm(1, timeout, unreadable -> {}))));
        });
        share(grant(newKey())).ifPresent(heartbeat -> {
            shared.add(source("SharedHeartbeat.send", held -> Probe.of(heartbeat::send)));
            shared.add(source("SharedHeartbeat.check", held -> Probe.of(heartbeat::check)));
        });
        return shared;
    }

    /** Empty if the provider lets the lease send its own heartbeats. */
    Optional<SharedHeartbeat> share(LeaseGuard guard) throws InterruptedException {
        return assertInstanceOf(
                        StillHeld.class,
                        provider.heartbeat(new Heartbeat(guard, 1, true), kit.timeout()),
                        "the heartbeat of a live lease")
                .sharedBy();
    }

    WriteLeaseProvider.Join joinAfter(LeaseGuard held) {
        return new WriteLeaseProvider.Join(
                request(held.key(), held.token().generation()).withTurn(AcquireRequest.Turn.JOIN), false);
    }

    private Probe.Source source(String method, Function<LeaseGuard, Probe<?>> onHeldKey) {
        return new Probe.Source(method, () -> onHeldKey.apply(grant(newKey())).and(ProviderCalls::requireNamedFailure));
    }

    private static void requireNamedFailure(Ending<?> ending, String story) {
        Duty.NAMED_FAILURE.require(
                ending.failure().isEmpty()
                        || ending.isFailure(LeaseUnavailableException.class)
                        || ending.isFailure(LeaseOutcomeUnknownException.class)
                        || ending.isFailure(InterruptedException.class)
                        || ending.isFailure(UnsupportedOperationException.class),
                story + " " + ending);
    }
}
