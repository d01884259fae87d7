package com.example.quarkus;

import io.leasehold.LeaseClient;
import io.leasehold.jdbc.JdbcLeases;
import io.quarkus.runtime.ShutdownEvent;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.time.Duration;
import javax.sql.DataSource;

/** Opens the one client of this application, and closes it when the work under its leases has ended. */
class Leases {

    @Produces
    @Singleton
    LeaseClient open(DataSource pool) {
        Duration firstAttempt = Duration.ofSeconds(10); // if the server is down, the client goes on trying
        return LeaseClient.builder()
                .provider(JdbcLeases.using(pool))
                .connectInBackground(firstAttempt)
                .keepLeasesAtShutdown() // callers get their keys until Quarkus closes the client
                .open();
    }

    // runs after the observers that close elections, and before Quarkus closes the client and the pool
    void awaitHolders(@Observes @Priority(Integer.MAX_VALUE) ShutdownEvent shutdown, LeaseClient leases)
            throws InterruptedException {
        Duration maxWait = Duration.ofSeconds(15); // a request's wait for its key, and its work
        long start = leases.clock().nanoTime();
        while (!leases.held().isEmpty() && leases.clock().nanoTime() - start < maxWait.toNanos()) {
            Thread.sleep(100);
        }
    }

    void close(@Disposes LeaseClient leases) {
        leases.close();
    }
}
