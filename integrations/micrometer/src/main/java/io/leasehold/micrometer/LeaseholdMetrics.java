package io.leasehold.micrometer;

import io.leasehold.Fence;
import io.leasehold.HeldTooLongException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseListener;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.RecipeKey;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Meters for the leases of a client: {@code new LeaseholdMetrics(client).bindTo(registry)}.
 *
 * <table>
 * <caption>Meters</caption>
 * <tr><th>meter</th><th>type</th><th>tags</th></tr>
 * <tr><td>{@code leasehold.acquire}: how long a caller waited for its lease, and how long each refusal took</td><td>timer</td>
 *     <td>{@code lease.key}, {@code outcome}</td></tr>
 * <tr><td>{@code leasehold.lease.active}: leases held now, and for how long</td><td>long task timer</td><td>{@code lease.key}</td></tr>
 * <tr><td>{@code leasehold.lease.duration}: how long leases lasted. The end {@code too_long} means {@code atMostFor}</td><td>timer</td><td>{@code lease.key}, {@code end}</td></tr>
 * <tr><td>{@code leasehold.heartbeat}</td><td>timer</td><td>{@code outcome}: confirmed, missed</td></tr>
 * <tr><td>{@code leasehold.lease.headroom}: how many seconds of the lease were left when a heartbeat was confirmed. It
 * falls before a lease is lost. Percentile 0 is the minimum of the last
 * minutes</td><td>summary</td><td>{@code lease.key}</td></tr>
 * <tr><td>{@code leasehold.calls.queued}: see {@link LeaseClient#queuedCalls}</td><td>gauge</td><td></td></tr>
 * <tr><td>{@code leasehold.leader}: 1 if this process leads, for each election that was {@linkplain #add added}</td><td>gauge</td>
 *     <td>{@code lease.key}</td></tr>
 * <tr><td>{@code leasehold.gate.refused}: writes that would have done damage, for each {@linkplain #count gate}</td><td>counter</td>
 *     <td>{@code lease.key}</td></tr>
 * </table>
 *
 * <p>All keys of a recipe have one value of {@code lease.key}, such as {@code outbox/~partitions}. A function for groups gets that value. The leases that a
 * recipe needs for itself count only in {@code leasehold.acquire}, and when they are lost.
 */
public final class LeaseholdMetrics implements MeterBinder {

    private static final String KEY = "lease.key";

    private static final GaugeSources<LeaseClient> CLIENTS = new GaugeSources<>();
    private static final GaugeSources<LeaderElection> ELECTIONS = new GaugeSources<>();

    private final LeaseClient client;
    private final Function<String, String> group;
    private final List<MeterRegistry> registries = new CopyOnWriteArrayList<>();

    /** An election stays in memory as long as it runs. */
    private final Set<LeaderElection> elections =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /**
     * Meters with the first 50 keys as they are. Further keys share the meters of their folder, such as {@code order/*}, or of their text before the first
     * digit. After 50 such groups, all others share {@code *}. A {@linkplain io.leasehold.LeaseSpec#shortLived short-lived} key always counts in its group.
     *
     * @param client not closed by this object
     */
    public LeaseholdMetrics(LeaseClient client) {
        this(client, new BoundedKeys(true));
    }

    /**
     * Meters for groups of keys. Each value of the tag {@code lease.key} costs memory here and in the monitoring system.
     *
     * @param client not closed by this object
     * @param group gives the tag's value, such as {@code order} for each {@code order/4711}
     */
    public LeaseholdMetrics(LeaseClient client, Function<String, String> group) {
        this.client = client;
        this.group = group;
    }

    /** Counts from now on, until the client is closed. */
    @Override
    public void bindTo(MeterRegistry registry) {
        registries.add(registry);
        List.copyOf(elections).forEach(election -> gauge(election, registry));
        client.listen(new Meters(registry));
        Supplier<List<LeaseClient>> clients = CLIENTS.add(registry, "", client);
        Gauge.builder(
                        "leasehold.calls.queued",
                        () -> clients.get().stream()
                                .mapToLong(LeaseClient::queuedCalls)
                                .sum())
                .description("Calls that wait because the store has as many as it takes")
                .register(registry);
    }

    /**
     * Shows whether this process leads.
     *
     * @param election one of this process
     * @return this object
     */
    public LeaseholdMetrics add(LeaderElection election) {
        elections.add(election);
        registries.forEach(registry -> gauge(election, registry));
        return this;
    }

    private void gauge(LeaderElection election, MeterRegistry registry) {
        String tag =
                group instanceof BoundedKeys ? election.key() : group.apply(election.key()); // gauges do not add up
        Supplier<List<LeaderElection>> candidates = ELECTIONS.add(registry, tag, election);
        Gauge.builder("leasehold.leader", () -> candidates.get().stream().anyMatch(LeaderElection::isLeader) ? 1 : 0)
                .description("1 if this process leads")
                .tag(KEY, tag)
                .register(registry);
    }

    /**
     * Counts what a gate refuses.
     *
     * @param gate any gate
     * @return the same gate, to be used in its place
     */
    public FencingGate count(FencingGate gate) {
        return new FencingGate() {
            @Override
            public <T extends @Nullable Object> T write(Fence fence, Callable<T> write) throws Exception {
                try {
                    return gate.write(fence, write);
                } catch (StaleTokenException e) {
                    refused(fence.key());
                    throw e;
                }
            }

            @Override
            public long prune(LeaseClient leases, String prefix) throws Exception {
                return gate.prune(leases, prefix);
            }
        };
    }

    /**
     * Counts a late write that something else than a {@linkplain #count counted} gate has refused.
     *
     * @param key of the lease that was over
     */
    public void refused(String key) {
        registries.forEach(registry -> Counter.builder("leasehold.gate.refused")
                .description("Late writes that were refused")
                .tag(KEY, KeyTags.of(key, group))
                .register(registry)
                .increment());
    }

    /** The events of the client come one at a time. */
    private final class Meters implements LeaseListener {
        private final MeterRegistry registry;
        private final Map<LeaseId, Long> attempts = new HashMap<>();
        private final Set<LeaseId> heldTooLong = new HashSet<>();
        private final Map<LeaseId, Active> active = new HashMap<>();

        private record Active(LongTaskTimer.Sample sample, String tag, long validUntil) {}

        private Meters(MeterRegistry registry) {
            this.registry = registry;
        }

        @Override
        public void onEvent(LeaseEvent event) {
            switch (event) {
                case LeaseEvent.AttemptSent sent -> {
                    attempts.put(sent.leaseId(), sent.nanoTime());
                    if (sent.isShortLived()) {
                        KeyTags.markShortLived(sent.key(), group);
                    }
                }
                case LeaseEvent.Refused refused -> {
                    Long sent = attempts.remove(refused.leaseId());
                    acquire(
                            refused.key(),
                            refused.outcome(),
                            Duration.ofNanos(sent == null ? 0 : refused.nanoTime() - sent));
                }
                case LeaseEvent.Granted granted -> {
                    attempts.remove(granted.fence().leaseId());
                    acquire(granted.fence().key(), "granted", granted.waited());
                    if (!isInternal(granted.fence())) {
                        begin(granted);
                    }
                }
                case LeaseEvent.Extended extended -> {
                    heartbeat("confirmed", extended.took());
                    extended(extended);
                }
                case LeaseEvent.BeatMissed missed
                when missed.cause().orElse(null) instanceof HeldTooLongException ->
                    heldTooLong.add(missed.fence().leaseId());
                case LeaseEvent.BeatMissed missed -> heartbeat("missed", missed.took());
                // of a caller that was interrupted
                case LeaseEvent.ReleaseAnswered answered -> attempts.remove(answered.leaseId());
                case LeaseEvent.Lost lost ->
                    end(
                            lost.fence(),
                            heldTooLong.remove(lost.fence().leaseId()) ? "too_long" : lost.reason(),
                            lost.held());
                case LeaseEvent.Released released
                when !isInternal(released.fence()) -> end(released.fence(), "released", released.held());
                case LeaseEvent.Released _, LeaseEvent.CapabilityWithdrawn _ -> {}
            }
        }

        private static boolean isInternal(Fence fence) {
            return RecipeKey.parse(fence.key()).filter(RecipeKey::isInternal).isPresent();
        }

        private String tag(String key) {
            return KeyTags.of(key, group);
        }

        private void acquire(String key, Object outcome, Duration took) {
            Timer.builder("leasehold.acquire")
                    .description("How long callers waited for their leases, and how long refusals took")
                    .tags(KEY, tag(key), "outcome", text(outcome))
                    .register(registry)
                    .record(took);
        }

        private void heartbeat(String outcome, Duration took) {
            Timer.builder("leasehold.heartbeat")
                    .description("Round trips of heartbeats")
                    .tag("outcome", outcome)
                    .register(registry)
                    .record(took);
        }

        private void begin(LeaseEvent.Granted granted) {
            String tag = tag(granted.fence().key());
            LongTaskTimer.Sample sample = LongTaskTimer.builder("leasehold.lease.active")
                    .description("Leases that are held now")
                    .tag(KEY, tag)
                    .register(registry)
                    .start();
            active.put(granted.fence().leaseId(), new Active(sample, tag, granted.validUntil()));
        }

        private void extended(LeaseEvent.Extended extended) {
            active.computeIfPresent(extended.fence().leaseId(), (id, before) -> {
                DistributionSummary.builder("leasehold.lease.headroom")
                        .description("What was left of the lease when a heartbeat was confirmed")
                        .baseUnit("seconds")
                        .publishPercentiles(0) // the least: the mean hides a lease that was nearly lost
                        .tag(KEY, before.tag())
                        .register(registry)
                        .record((before.validUntil() - extended.nanoTime()) / 1e9);
                return new Active(before.sample(), before.tag(), extended.validUntil());
            });
        }

        private void end(Fence fence, Object end, Duration held) {
            Active over = active.remove(fence.leaseId());
            if (over != null) {
                over.sample().stop();
            }
            Timer.builder("leasehold.lease.duration")
                    .description("How long leases lasted")
                    .tags(KEY, over == null ? tag(fence.key()) : over.tag(), "end", text(end))
                    .register(registry)
                    .record(held);
        }

        private static String text(Object constant) {
            return constant.toString().toLowerCase(Locale.ROOT);
        }
    }
}
