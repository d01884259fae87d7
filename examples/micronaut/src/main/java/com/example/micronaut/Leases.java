package com.example.micronaut;

import io.leasehold.LeaseClient;
import io.leasehold.jdbc.JdbcLeases;
import io.micronaut.context.annotation.Bean;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Factory;
import io.micronaut.data.connection.jdbc.advice.DelegatingDataSource;
import java.time.Duration;
import javax.sql.DataSource;

/** Opens the one client of this application. */
@Factory
class Leases {

    @Context
    @Bean(preDestroy = "close")
    LeaseClient open(DataSource migrated) {
        DataSource pool = DelegatingDataSource.unwrapDataSource(migrated);
        Duration firstAttempt = Duration.ofSeconds(10); // if the server is down, the client goes on trying
        return LeaseClient.builder()
                .provider(JdbcLeases.using(pool))
                .connectInBackground(firstAttempt)
                .keepLeasesAtShutdown() // callers get their keys until Micronaut closes the client
                .open();
    }
}
