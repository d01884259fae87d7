package io.leasehold.raft;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ContainerThreads;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.spi.WriteLeaseProvider;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.InternalThreadLocalMap;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Leases of a group of members that needs no other server: {@code raft://host1:9701,host2:9701,host3:9701}.
 *
 * @hidden
 */
@Internal
public final class RaftProviderFactory extends RecordStoreFactory {

    private static final Setting<Duration> SMALLEST_TTL = Setting.duration(
            "smallest-ttl", Duration.ofSeconds(2), "The shortest ttl; longer than the members need to elect a leader.");
    private static final Setting<Duration> MEMBER_TIMEOUT = Setting.duration(
            "member-timeout",
            Duration.ofSeconds(1),
            "How long to wait for one member before the others are asked who leads.");
    private static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(Duration.ofSeconds(15));

    private static final List<Setting<?>> SETTINGS = List.of(
            SMALLEST_TTL,
            MEMBER_TIMEOUT,
            CONNECT_TIMEOUT,
            Tls.MODE,
            Tls.CA,
            Tls.CERT,
            Tls.KEY,
            Tls.VERIFY,
            Access.SECRET);

    /** For {@link java.util.ServiceLoader}. */
    public RaftProviderFactory() {
        super("raft", features());
    }

    /**
     * {@return what the stores of a group have, wherever its members run}
     *
     * @hidden
     */
    @Internal
    public static StoreFeatures features() {
        return StoreFeatures.builder()
                .maxConcurrentRequests(512)
                .capabilities(
                        Capability.SURVIVES_RESTART,
                        Capability.SURVIVES_POWER_LOSS,
                        Capability.SURVIVES_FAILOVER,
                        Capability.PUSH_WATCH,
                        Capability.FORGETS_KEYS)
                .createFirst()
                .repeatAfter(
                        LeaseOutcomeUnknownException.class::isInstance) // the group repeats all else, at other members
                .build();
    }

    @Override
    public String description() {
        return "Members of your own, in three processes or in one; needs no other server.";
    }

    @Override
    public List<Setting<?>> settings() {
        return SETTINGS;
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        RaftGroup group = group(settings, context.clock());
        try {
            // the first request of a JVM loads gRPC, and that may take longer than a short lease lasts
            group.awaitLeader(settings.get(CONNECT_TIMEOUT));
        } catch (RuntimeException | Error e) {
            group.close();
            throw e;
        }
        return storeOf(group, settings.get(SMALLEST_TTL), () -> ContainerThreads.awaitEnd("grpc-"));
    }

    @Override
    protected WriteLeaseProvider around(Supplier<WriteLeaseProvider> opening) {
        return ContainerThreads.clean(
                opening, () -> InternalThreadLocalMap.getIfSet() != null, FastThreadLocal::removeAll);
    }

    /**
     * Makes a provider of a group. For applications there is a URI.
     *
     * @param group closed with the provider
     * @param smallestTtl longer than an election takes
     * @param onClose runs when the provider is closed, after the group
     * @return closed by the caller
     */
    public static WriteLeaseProvider over(
            RaftGroup group, Duration smallestTtl, ProviderContext context, Runnable onClose) {
        return new RaftProviderFactory().open(unused -> storeOf(group, smallestTtl, onClose), context);
    }

    /**
     * {@return the store below what {@link #over} returns}
     *
     * @hidden
     */
    @Internal
    public static RecordStore storeOf(RaftGroup group, Duration smallestTtl, Runnable onClose) {
        return new RaftRecordStore(group, smallestTtl, onClose);
    }

    static RaftGroup group(ProviderSettings settings, LeaseClock clock) {
        settings.requireOnly(SETTINGS);
        boolean hasPorts = settings.hosts().stream().allMatch(host -> host.matches(".*:[0-9]+"));
        if (!settings.scheme().equals("raft")
                || settings.hosts().isEmpty()
                || !hasPorts
                || !settings.path().isEmpty()
                || settings.userInfo().isPresent()) {
            throw new IllegalArgumentException(
                    "'" + settings + "' names no member; it needs the form raft://host:port,host:port");
        }
        Duration memberTimeout = settings.get(MEMBER_TIMEOUT);
        boolean setsConnectTimeout = settings.others(List.of()).containsKey(CONNECT_TIMEOUT.name());
        Duration handshake =
                setsConnectTimeout ? Durations.max(memberTimeout, settings.get(CONNECT_TIMEOUT)) : memberTimeout;
        return new RaftGroup(Access.channels(settings, handshake), settings.hosts(), clock, memberTimeout);
    }
}
