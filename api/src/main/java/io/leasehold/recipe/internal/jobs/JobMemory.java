package io.leasehold.recipe.internal.jobs;

import io.leasehold.LeaseClient;
import io.leasehold.internal.Caches;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/** What one client remembers of its calls for scheduled runs. Applications often make a new job object for each call. Thread-safe. */
public final class JobMemory {

    private static final int MAX_ENTRIES = 10_000;

    private static final Map<LeaseClient, JobMemory> OF_CLIENT = Caches.withWeakKeys();

    /** The calls that may have noted a run, but gave no lease to the application. The value is the generation that they had read, or 0. */
    private final Map<String, Long> neverBegun = Caches.bounded(MAX_ENTRIES);

    private final Map<String, Instant> lastCalls = Caches.bounded(MAX_ENTRIES);

    private final AtomicReference<CompletableFuture<Void>> nextStop = new AtomicReference<>(new CompletableFuture<>());

    private JobMemory() {}

    public static JobMemory of(LeaseClient client) {
        return OF_CLIENT.computeIfAbsent(client, _ -> new JobMemory());
    }

    /** Ends the {@link OutageRepeats} that are under way. A framework calls this when it begins to stop, because it waits for its jobs before it closes the client. */
    public void endRepeats() {
        Objects.requireNonNull(nextStop.getAndSet(new CompletableFuture<>())).complete(null);
    }

    CompletableFuture<Void> nextStop() {
        return Objects.requireNonNull(nextStop.get());
    }

    /** Nobody knows whether the call's grant was applied after that read. */
    public void failed(String call, RunNote read) {
        neverBegun.put(call, read.generation());
    }

    /** The call had the run to itself, but no work began. */
    public void failed(String call) {
        neverBegun.put(call, 0L);
    }

    /** Whether this client has noted the run without beginning it. Only one caller gets true, and reports it if it fails too. */
    boolean takeRetry(RunNote note) {
        return note.call()
                .map(neverBegun::remove)
                .filter(read -> !RunNote.hasGrantBetween(read, note.generation()))
                .isPresent();
    }

    /** Whether {@link #takeRetry} may say yes. */
    boolean hasFailed(RunNote note) {
        return note.call().filter(neverBegun::containsKey).isPresent();
    }

    /** Notes the time of a call that got its answer. */
    public void called(String job, Instant time) {
        lastCalls.put(job, time);
    }

    Optional<Instant> lastCall(String job) {
        return Optional.ofNullable(lastCalls.get(job));
    }
}
