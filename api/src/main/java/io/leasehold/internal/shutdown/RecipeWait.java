package io.leasehold.internal.shutdown;

import io.leasehold.LeaseClient;
import io.leasehold.internal.Caches;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A recipe's call that holds one key while it waits for another, such as a writer that waits for readers. It releases that key when its wait fails, and
 * the client's shutdown hook gives it the time for that. Thread-safe.
 */
public final class RecipeWait implements AutoCloseable {

    /** Of the whole JVM, because a recipe may know only a wrapper of the client that has the hook. */
    private static final Set<RecipeWait> OPEN = Collections.newSetFromMap(Caches.withWeakKeys());

    private final LeaseClient client;
    private final Runnable wake;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private RecipeWait(LeaseClient client, Runnable wake) {
        this.client = client;
        this.wake = wake;
    }

    /** Notes a call until the result is closed. {@code wake} lets the call see that its client is closed, and must not block. */
    public static RecipeWait begin(LeaseClient client, Runnable wake) {
        RecipeWait wait = new RecipeWait(client, wake);
        OPEN.add(wait);
        return wait;
    }

    /** Wakes the calls whose client serves no waiters any more. Completes when they have released their keys. */
    public static CompletableFuture<Void> endThoseOfClosedClients() {
        List<RecipeWait> ending =
                OPEN.stream().filter(wait -> wait.client.isClosed()).toList();
        ending.forEach(wait -> wait.wake.run());
        return CompletableFuture.allOf(ending.stream().map(wait -> wait.ended).toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public void close() {
        OPEN.remove(this);
        ended.complete(null);
    }
}
