package io.leasehold.simulation;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseProvider;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordStore;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** The production code that a process runs: today's, a mutant of it, or that of the previous release. {@link Builds} loads the last two. */
public interface ClientCode {

    /** A builder of a client that draws its lease ids and its jitter from {@code random}. */
    LeaseClient.Builder client(RandomGenerator random);

    LeaseProvider provider(RecordStore store, ProviderContext context, ProviderTraits traits, boolean createsFirst);

    /** Gives the client a provider that declares so many requests at once, and lets its calls wait in virtual time. */
    void limit(
            LeaseClient.Builder client,
            RecordStore store,
            ProviderTraits traits,
            boolean createsFirst,
            int requests,
            BiConsumer<CompletableFuture<Void>, Duration> await);

    /** The process of this lease has crashed. All processes share one JVM here, and no client would reclaim a lease that its JVM knows. */
    void forget(LeaseId lease);

    /** Closes a client without blocking. {@code lastStep} gets the last step as soon as that may run. */
    void close(LeaseClient client, Consumer<Runnable> lastStep);
}
