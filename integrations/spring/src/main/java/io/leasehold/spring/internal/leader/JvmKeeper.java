package io.leasehold.spring.internal.leader;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Keeps the JVM of a candidate alive with one idle thread. Without a web server, a standby has only daemon threads. Thread-safe. */
@NullMarked
public final class JvmKeeper {

    @GuardedBy("this")
    private CompletableFuture<?> stopped = CompletableFuture.completedFuture(true);

    public synchronized void start() {
        if (stopped.isDone()) {
            CompletableFuture<?> next = new CompletableFuture<>();
            stopped = next;
            Thread.ofPlatform().name("leasehold-candidate").daemon(false).start(next::join);
        }
    }

    public synchronized void stop() {
        stopped.complete(null);
    }
}
