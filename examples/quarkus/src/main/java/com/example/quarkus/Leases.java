package com.example.quarkus;

import io.leasehold.LeaseClient;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.time.Duration;
import org.eclipse.microprofile.config.inject.ConfigProperty;

/** Opens the one client of this application. */
class Leases {

    @Produces
    @Singleton
    LeaseClient open(@ConfigProperty(name = "leasehold.uri") String uri) {
        Duration firstAttempt = Duration.ofSeconds(10); // if the server is down, the client goes on trying
        return LeaseClient.builder()
                .uri(uri)
                .connectInBackground(firstAttempt)
                .keepLeasesAtShutdown() // callers get their keys until Quarkus closes the client
                .open();
    }

    void close(@Disposes LeaseClient leases) {
        leases.close();
    }
}
