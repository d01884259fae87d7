package com.example.micronaut;

import io.leasehold.LeaseClient;
import io.micronaut.context.event.ShutdownEvent;
import io.micronaut.runtime.event.annotation.EventListener;
import jakarta.inject.Singleton;
import java.time.Duration;

/** Delays the shutdown until the work under all leases has ended. */
@Singleton
class Shutdown {

    private final LeaseClient leases;
    private final Dispatcher dispatcher;

    Shutdown(LeaseClient leases, Dispatcher dispatcher) {
        this.leases = leases;
        this.dispatcher = dispatcher;
    }

    @EventListener
    void awaitHolders(ShutdownEvent shutdown) throws InterruptedException {
        dispatcher.stop();
        Duration maxWait = Duration.ofSeconds(15); // a request's wait for its key, and its work
        long start = leases.clock().nanoTime();
        while (!leases.held().isEmpty() && leases.clock().nanoTime() - start < maxWait.toNanos()) {
            Thread.sleep(100);
        }
    }
}
