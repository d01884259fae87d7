package com.example.quarkus;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.Startup;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.spi.ObserverMethod;
import jakarta.inject.Singleton;

/** Observers of one priority run in any order. This election is closed after all of them, so the wait for holders must come later still. */
@Startup
@Singleton
class LateElection {

    private final LeaderElection election;

    LateElection(LeaseClient leases) {
        election = LeaderElection.start(leases, LeaseSpec.of("late"), lease -> Thread.sleep(Long.MAX_VALUE));
    }

    void stop(@Observes @Priority(ObserverMethod.DEFAULT_PRIORITY + 1) ShutdownEvent shutdown) {
        election.close();
    }
}
