package com.example.micronaut;

import io.leasehold.LeaseClient;
import io.micronaut.context.annotation.Bean;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Factory;
import io.micronaut.context.annotation.Property;
import java.time.Duration;

/** Opens the one client of this application. */
@Factory
class Leases {

    @Context
    @Bean(preDestroy = "close")
    LeaseClient open(@Property(name = "leasehold.uri") String uri) {
        Duration firstAttempt = Duration.ofSeconds(10); // if the server is down, the client goes on trying
        return LeaseClient.builder()
                .uri(uri)
                .connectInBackground(firstAttempt)
                .keepLeasesAtShutdown() // callers get their keys until Micronaut closes the client
                .open();
    }
}
