package io.leasehold.recordstore.spi;

import io.leasehold.Capability;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.ProviderTraits;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Makes a provider of a {@link RecordStore}. A subclass says how to connect. It is public, has a public constructor without
 * parameters, and its name stands in the file {@code META-INF/services/io.leasehold.spi.WriteLeaseProviderFactory}. Then
 * {@code LeaseClient.open("scheme://host")} finds it.
 */
public abstract class RecordStoreFactory implements WriteLeaseProviderFactory {

    private static final Duration SMALLEST_TTL = Duration.ofMillis(500);
    private static final int LOOKS_PER_TTL = 4;
    private static final WaitBound UNTIL_NEXT_LOOK = new WaitBound(Duration.ofSeconds(1), 1.25 / LOOKS_PER_TTL);

    private final String scheme;
    private final ProviderTraits traits;

    /**
     * Describes the provider.
     *
     * @param scheme begins the URIs that this factory serves, such as {@code nats}; in lower case
     * @param capabilities what the server keeps. With {@link Capability#PUSH_WATCH}, the store has to implement
     *     {@link RecordStore#watch}; without it, waiters read the record at least four times per ttl
     */
    protected RecordStoreFactory(String scheme, Capability... capabilities) {
        this.scheme = scheme;
        ProviderTraits told = ProviderTraits.of(SMALLEST_TTL, capabilities);
        this.traits = told.capabilities().contains(Capability.PUSH_WATCH)
                ? told
                : told.withWaiting(UNTIL_NEXT_LOOK, UNTIL_NEXT_LOOK, LOOKS_PER_TTL);
    }

    /**
     * Connects to the server. Called once per client. If it fails, it leaves nothing open.
     *
     * @param settings hosts, path and the values of {@link #settings()}, which are checked already
     * @throws Exception if the server cannot be reached or used; the client reports it as {@link LeaseUnavailableException}, unless it
     *     is a {@link LeaseException} or an {@link IllegalArgumentException}
     */
    public abstract RecordStore connect(ProviderSettings settings) throws Exception;

    @Override
    public final WriteLeaseProvider create(ProviderSettings settings, ProviderContext context) {
        settings.requireOnly(settings());
        RecordStore store = connected(settings);
        try {
            RecordStoreProvider.Builder builder =
                    RecordStoreProvider.over(store, context).traits(traits);
            configure(builder, traits, store, settings);
            RecordStoreProvider provider = builder.build();
            opened(provider, store);
            return provider;
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /**
     * Changes the provider before it is built; by default in no way. For example, {@code builder.traits(declared.withdraw(capability, reason))} says
     * that the store lacks the right to watch or to delete.
     *
     * @param declared what the constructor has declared
     * @param store what {@link #connect} has returned
     */
    protected void configure(
            RecordStoreProvider.Builder builder,
            ProviderTraits declared,
            RecordStore store,
            ProviderSettings settings) {}

    /**
     * Is told of the provider before anybody uses it. A store whose rights can change keeps it, to call {@link RecordStoreProvider#withdraw} and
     * {@link RecordStoreProvider#restore}, now or later. The default does nothing.
     *
     * @param store what {@link #connect} has returned
     */
    protected void opened(RecordStoreProvider provider, RecordStore store) {}

    private RecordStore connected(ProviderSettings settings) {
        try {
            return connect(settings);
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
        Set<Capability> all = new TreeSet<>(traits.capabilities());
        all.add(Capability.CLOCK_FREE_EXPIRY); // which every provider over a store has
        return all;
    }
}
