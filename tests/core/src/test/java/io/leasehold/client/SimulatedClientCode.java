package io.leasehold.client;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseProvider;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.simulation.ClientCode;
import java.net.SocketException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Gives the simulation what is private to this package. It is loaded once for each build that takes part. */
public final class SimulatedClientCode implements ClientCode {

    @Override
    public LeaseClient.Builder client(RandomGenerator random) {
        return new EngineBuilder().random(random);
    }

    /** Does for the client of an old store what {@code movingTo} does. */
    public static LeaseClient.Builder beforeFenced(LeaseClient.Builder builder, Runnable task) {
        ((EngineBuilder) builder).beforeFenced = task;
        return builder;
    }

    @Override
    public LeaseProvider provider(
            RecordStore store, ProviderContext context, ProviderTraits traits, boolean createsFirst) {
        return provider(store, context, traits, features(createsFirst));
    }

    @Override
    public void limit(
            LeaseClient.Builder client,
            RecordStore store,
            ProviderTraits traits,
            boolean createsFirst,
            int requests,
            BiConsumer<CompletableFuture<Void>, Duration> await) {
        ((EngineBuilder) client).blocking = await::accept;
        client.provider(context ->
                provider(store, context, traits, features(createsFirst).maxConcurrentRequests(requests)));
    }

    private static LeaseProvider provider(
            RecordStore store, ProviderContext context, ProviderTraits traits, StoreFeatures.Builder features) {
        return RecordStoreProvider.over(store, context)
                .features(features.build())
                .traits(traits)
                .build();
    }

    private static StoreFeatures.Builder features(boolean createsFirst) {
        StoreFeatures.Builder features =
                StoreFeatures.builder().oneServer(true).repeatAfter(SocketException.class::isInstance);
        return createsFirst ? features.createFirst() : features;
    }

    @Override
    public void forget(LeaseId lease) {
        KeyCache.freed(lease);
    }

    @Override
    public void close(LeaseClient client, Consumer<Runnable> lastStep) {
        Engine engine = (Engine) client;
        engine.beginClose().ifPresent(freed -> {
            CompletableFuture<Void> unused = freed.thenRun(() -> lastStep.accept(engine::endClose));
        });
    }
}
