package io.leasehold.recordstore.spi;

import io.leasehold.Capability;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Makes a provider of a {@link RecordStore}. A subclass implements {@link #connect(ProviderSettings, ProviderContext)}. It is public, has a public
 * constructor without parameters, and its name stands in the file {@code META-INF/services/io.leasehold.spi.WriteLeaseProviderFactory}. Then
 * {@code LeaseClient.open("scheme://host")} finds it.
 */
public abstract class RecordStoreFactory implements WriteLeaseProviderFactory {

    private final String scheme;
    private final StoreFeatures declared;

    /** Connects a store that is set up in code, for example over the application's own driver. */
    @FunctionalInterface
    public interface Connector {
        /**
         * Does what {@link RecordStoreFactory#connect(ProviderSettings, ProviderContext)} does for a URI.
         *
         * @throws Exception if the server cannot be reached or used
         */
        RecordStore connect(ProviderContext context) throws Exception;
    }

    /**
     * Describes the provider.
     *
     * @param scheme begins the URIs that this factory serves, such as {@code nats}; in lower case
     * @param declared what the stores have at best. Each can change that in {@link RecordStore#features}
     */
    protected RecordStoreFactory(String scheme, StoreFeatures declared) {
        this.scheme = scheme;
        this.declared = declared;
    }

    /**
     * Describes a provider whose only features are its capabilities.
     *
     * @param scheme begins the URIs that this factory serves, such as {@code nats}; in lower case
     * @param capabilities see {@link StoreFeatures.Builder#capabilities}
     */
    protected RecordStoreFactory(String scheme, Capability... capabilities) {
        this(scheme, StoreFeatures.builder().capabilities(capabilities).build());
    }

    /** {@return the setting {@code connect-timeout}, which every store over a server should have} */
    public static Setting<Duration> connectTimeout(Duration defaultValue) {
        return Setting.duration(
                "connect-timeout", defaultValue, "How long opening waits for a server that can be used.");
    }

    /** {@return the setting {@code max-connections}, for a store with a pool} Pass its value to the {@link RequestRunner}. */
    public static Setting<Integer> maxConnections(int defaultValue) {
        return Setting.count(
                "max-connections",
                defaultValue,
                "The most connections of this client. Calls get three quarters of them.");
    }

    /**
     * Connects to the server. Called once per client. If it fails, it leaves nothing open. The default calls {@link #connect(ProviderSettings)}.
     *
     * @param settings hosts, path and the values of {@link #settings()}, which are checked already
     * @param context has the clock. The store may keep it, and report there on any thread that its server has lost or regained a capability
     * @throws Exception if the server cannot be reached or used; the client reports it as {@link LeaseUnavailableException}, unless it
     *     is a {@link LeaseException} or an {@link IllegalArgumentException}
     */
    public RecordStore connect(ProviderSettings settings, ProviderContext context) throws Exception {
        return connect(settings);
    }

    /**
     * Connects a store that needs no context. A subclass implements this method or the other one. The default calls the other one, with the machine's
     * clock.
     *
     * @throws Exception see {@link #connect(ProviderSettings, ProviderContext)}
     */
    public RecordStore connect(ProviderSettings settings) throws Exception {
        Class<?> implementer = getClass()
                .getMethod("connect", ProviderSettings.class, ProviderContext.class)
                .getDeclaringClass();
        if (implementer == RecordStoreFactory.class) {
            throw new IllegalArgumentException(getClass().getName() + " does not implement connect(settings, context)");
        }
        return connect(settings, ProviderContext.system());
    }

    @Override
    public final WriteLeaseProvider create(ProviderSettings settings, ProviderContext context) {
        settings.requireOnly(settings());
        return around(() -> provider(settings, own -> connect(settings, own), context));
    }

    /**
     * Opens a provider as {@link #create} does, over a store that is set up in code. A {@link io.leasehold.spi.ProviderBuilder} calls this.
     *
     * @return a provider that the caller closes
     */
    public WriteLeaseProvider open(Connector connector, ProviderContext context) {
        return around(() -> provider(ProviderSettings.of(scheme).build(), connector, context));
    }

    /** Runs the opening, and may wrap its result. A factory whose driver leaves thread locals removes them here. */
    protected WriteLeaseProvider around(Supplier<WriteLeaseProvider> opening) {
        return opening.get();
    }

    private WriteLeaseProvider provider(ProviderSettings settings, Connector connector, ProviderContext context) {
        StoreContext reports = new StoreContext(context);
        RecordStore store = connected(settings, connector, reports);
        try {
            if (!scheme.equals("file")) { // which has checked before it made its directory
                settings.checkComment(() -> scheme.equals("local") || hasRecords(store));
            }
            RecordStoreProvider provider = RecordStoreProvider.over(store, context)
                    .features(store.features(declared))
                    .build();
            reports.reportTo(provider);
            return provider;
        } catch (RuntimeException | Error e) {
            store.close();
            throw e;
        }
    }

    /** A store that cannot tell may well have some. */
    private static boolean hasRecords(RecordStore store) {
        try (Stream<String> keys = store.scanKeys("", () -> Duration.ofSeconds(10), nameless -> {})) {
            return keys.findAny().isPresent();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        } catch (Exception e) {
            return true;
        }
    }

    private static RecordStore connected(ProviderSettings settings, Connector connector, ProviderContext context) {
        try {
            return connector.connect(context);
        } catch (LeaseException | IllegalArgumentException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new LeaseUnavailableException("cannot connect to " + settings + ": " + e, e);
        }
    }

    @Override
    public final String scheme() {
        return scheme;
    }

    @Override
    public String description() {
        return "The records of " + getClass().getName() + ".";
    }

    /** None, unless overridden. */
    @Override
    public List<Setting<?>> settings() {
        return List.of();
    }

    @Override
    public final Set<Capability> capabilities() {
        return declared.traits().capabilities();
    }
}
