package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseProvider;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderOpener;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderTraits;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.move.MovingClient;
import io.leasehold.internal.move.Store;
import io.leasehold.internal.move.StoreAddress;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.LockServiceFactory;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects what a client is made of, and opens it. If something fails, nothing is left open. */
public final class EngineBuilder implements LeaseClient.Builder {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private static final String OWN_PROVIDER = "the application's provider";

    final Set<Capability> required = EnumSet.noneOf(Capability.class);
    final List<LeaseListener> listeners = new ArrayList<>();
    String backEnd = OWN_PROVIDER;
    private @Nullable ProviderOpener opener;

    /** Empty without a URI. */
    private String scheme = "";

    /** See {@link StoreAddress}. */
    String address = "";

    /** Runs between a heartbeat that the store has fenced and the loss of its lease. It may block. */
    Runnable beforeFenced = () -> {};

    private @Nullable ProviderOpener newStore;
    private String nameOfNewStore = "the new store";

    /** Whether the client opens the provider, and so closes it. */
    boolean closesProvider = true;

    @Nullable
    HolderId holder;

    @Nullable
    Executor callbackExecutor;

    @Nullable
    Executor requestExecutor;

    private @Nullable LeaseClock clock;

    @Nullable
    Duration retention;

    RandomGenerator random = new SecureRandom();
    Admission.Blocking blocking = Admission.Blocking.REAL;
    boolean stopsWaitingAtShutdown = true;
    private boolean connectsInBackground;
    private Duration firstAttempt = Duration.ZERO;

    /** With fewer leases, the session that keeps them together would cost more than it saves. */
    int shareFrom = 8;

    int localTurns = 1;

    /** For {@link java.util.ServiceLoader}; applications call {@link LeaseClient#builder}. */
    public EngineBuilder() {}

    @Override
    public EngineBuilder uri(String uri) {
        return settings(ProviderSettings.parse(uri));
    }

    @Override
    public EngineBuilder settings(ProviderSettings value) {
        provider(context -> WriteLeaseProviderFactory.open(value, context));
        backEnd = value.toString();
        scheme = value.scheme();
        address = StoreAddress.of(value);
        return this;
    }

    /** Lets a client refuse what a lock service does not offer while its server is still down. */
    boolean namesLockService() {
        return !scheme.isEmpty()
                && WriteLeaseProviderFactory.installed().stream()
                        .anyMatch(factory -> factory instanceof LockServiceFactory
                                && factory.scheme().equals(scheme));
    }

    @Override
    public EngineBuilder provider(ProviderOpener value) {
        if (opener != null) {
            throw new IllegalStateException("the provider is named twice; use one of uri, settings and provider, once");
        }
        opener = value;
        return this;
    }

    @Override
    public EngineBuilder provider(LeaseProvider value) {
        WriteLeaseProvider usable = usable(value);
        closesProvider = false;
        return provider(context -> usable);
    }

    private static WriteLeaseProvider usable(LeaseProvider provider) {
        if (provider instanceof WriteLeaseProvider usable) {
            return usable;
        }
        throw new IllegalArgumentException(provider + " does not implement " + WriteLeaseProvider.class.getName());
    }

    @Override
    public EngineBuilder movingTo(String uri) {
        return movingTo(ProviderSettings.parse(uri));
    }

    @Override
    public EngineBuilder movingTo(ProviderSettings settings) {
        movingTo(context -> WriteLeaseProviderFactory.open(settings, context));
        nameOfNewStore = "the new store " + settings;
        return this;
    }

    @Override
    public EngineBuilder movingTo(ProviderOpener value) {
        newStore = once("movingTo", newStore, value);
        return this;
    }

    @Override
    public EngineBuilder holder(HolderId value) {
        holder = once("holder", holder, value);
        return this;
    }

    @Override
    public EngineBuilder require(Capability... capabilities) {
        required.addAll(List.of(capabilities));
        return this;
    }

    @Override
    public EngineBuilder listener(LeaseListener listener) {
        listeners.add(listener);
        return this;
    }

    @Override
    public EngineBuilder callbackExecutor(Executor executor) {
        callbackExecutor = once("callbackExecutor", callbackExecutor, executor);
        return this;
    }

    @Override
    public EngineBuilder requestExecutor(Executor executor) {
        requestExecutor = once("requestExecutor", requestExecutor, executor);
        return this;
    }

    @Override
    public EngineBuilder clock(LeaseClock value) {
        clock = once("clock", clock, value);
        return this;
    }

    LeaseClock clock() {
        return clock == null ? LeaseClock.system() : clock;
    }

    /** Where lease ids and jitter come from. A simulation draws them from its seed. */
    EngineBuilder random(RandomGenerator value) {
        random = value;
        return this;
    }

    @Override
    public EngineBuilder keepLeasesAtShutdown() {
        stopsWaitingAtShutdown = false;
        return this;
    }

    @Override
    public EngineBuilder connectInBackground() {
        connectsInBackground = true;
        return this;
    }

    @Override
    public EngineBuilder connectInBackground(Duration longest) {
        firstAttempt = longest;
        return connectInBackground();
    }

    @Override
    public EngineBuilder retention(Duration value) {
        if (value.compareTo(CleanupSchedule.SHORTEST_RETENTION) < 0) {
            throw new IllegalArgumentException("retention is " + Durations.text(value) + "; the minimum is "
                    + Durations.text(CleanupSchedule.SHORTEST_RETENTION));
        }
        retention = once("retention", retention, value);
        return this;
    }

    @Override
    public EngineBuilder shareHeartbeatsFrom(int leases) {
        if (leases < 1) {
            throw new IllegalArgumentException(
                    "heartbeats are to be shared from " + leases + " leases on; the minimum is 1");
        }
        shareFrom = leases;
        return this;
    }

    @Override
    public EngineBuilder localTurns(int turns) {
        if (turns < 1) {
            throw new IllegalArgumentException("localTurns is " + turns + "; the minimum is 1");
        }
        localTurns = turns;
        return this;
    }

    private static <T> T once(String name, @Nullable T before, T value) {
        if (before != null) {
            throw new IllegalStateException(name + " is set twice: " + before + " and " + value);
        }
        return value;
    }

    @Override
    public LeaseClient open() {
        if (opener == null) {
            throw new IllegalStateException("no provider is named; use uri, settings or provider");
        }
        return newStore == null ? openEngine(new ClientName(holder)) : openMoving(opener, newStore);
    }

    private LeaseClient openMoving(ProviderOpener old, ProviderOpener next) {
        ClientName shared = new ClientName(holder);
        String nameOfOld = backEnd.equals(OWN_PROVIDER) ? "the old store" : "the old store " + backEnd;
        return MovingClient.open(
                onFenced -> part(nameOfOld, old, closesProvider, shared, onFenced),
                address,
                part(nameOfNewStore, next, true, shared, () -> {}),
                shared,
                Optional.ofNullable(callbackExecutor),
                listeners,
                !connectsInBackground);
    }

    /** Opens a client of one of the two stores, with the options of this builder. */
    private Store part(String name, ProviderOpener store, boolean closes, ClientName shared, Runnable onFenced) {
        EngineBuilder part = new EngineBuilder();
        part.backEnd = name;
        part.opener = store;
        part.beforeFenced = onFenced;
        part.closesProvider = closes;
        part.callbackExecutor = Runnable::run;
        part.required.addAll(required);
        part.requestExecutor = requestExecutor;
        part.clock = clock;
        part.retention = retention;
        part.stopsWaitingAtShutdown = stopsWaitingAtShutdown;
        part.connectsInBackground = connectsInBackground;
        part.firstAttempt = firstAttempt;
        part.shareFrom = shareFrom;
        part.localTurns = localTurns;
        try {
            return new Store(name, part.openEngine(shared));
        } catch (LeaseUnavailableException e) {
            throw new LeaseUnavailableException(name + ": " + e.getMessage(), e);
        }
    }

    private LeaseClient openEngine(ClientName name) {
        ClientThreads threads = newThreads();
        ProviderConnection connection = new ProviderConnection(
                new ProviderConnection.Settings(
                        backEnd,
                        () -> openProvider(threads),
                        closesProvider,
                        this::namesLockService,
                        beforeFenced,
                        clock(),
                        blocking),
                threads);
        try {
            if (connectsInBackground && closesProvider) {
                connection.connectInBackground();
                connection.awaitFirstAttempt(firstAttempt);
            } else {
                connection.connect();
            }
            return new Engine(this, name, threads, connection);
        } catch (RuntimeException | Error e) {
            threads.close();
            connection.close();
            throw e;
        }
    }

    ClientThreads newThreads() {
        return new ClientThreads(clock(), requestExecutor, callbackExecutor, listeners);
    }

    private WriteLeaseProvider openProvider(ClientThreads threads) {
        StoreLimitsLog limits = new StoreLimitsLog();
        WriteLeaseProvider opened = usable(LinkageErrors.whileOpening(
                () -> Objects.requireNonNull(opener).open(new Context(this, threads, limits))));
        try {
            requireCapabilities(opened.traits());
            limits.opened();
            return opened;
        } catch (RuntimeException | Error e) {
            if (closesProvider) {
                opened.close();
            }
            throw e;
        }
    }

    private void requireCapabilities(ProviderTraits traits) {
        for (Capability capability : required) {
            if (!traits.capabilities().contains(capability)) {
                throw new UnsafeBackendException(
                        "capability " + capability,
                        traits.withdrawn().getOrDefault(capability, "that this provider does not offer it"),
                        "it, by the application");
            }
        }
    }

    /** What the client gives to a provider that it opens. */
    record Context(EngineBuilder builder, ClientThreads threads, StoreLimitsLog limits) implements ProviderContext {

        @Override
        public LeaseClock clock() {
            return builder.clock();
        }

        @Override
        public LeaseScheduler scheduler() {
            return threads.scheduler;
        }

        @Override
        public void withdrawn(Capability capability, String reason) {
            if (builder.required.contains(capability)) {
                LOG.warn("capability {} is withdrawn: {}", capability, reason);
            } else {
                limits.withdrawn(capability, reason);
            }
            threads.emit(() -> new LeaseEvent.CapabilityWithdrawn(
                    capability, reason, Instant.ofEpochMilli(clock().wallMillis()), clock().nanoTime()));
        }
    }
}
