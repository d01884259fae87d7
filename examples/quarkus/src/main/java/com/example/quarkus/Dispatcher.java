package com.example.quarkus;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.Startup;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;

/** Every instance is a candidate, and the leader sends the receipts. */
@Startup
@Singleton
class Dispatcher {

    private final LeaderElection election;

    Dispatcher(LeaseClient leases, Receipts receipts) {
        election = LeaderElection.start(leases, LeaseSpec.of("dispatcher"), lease -> {
            while (lease.isHeld()) {
                receipts.sendNext(); // has its own transaction
                Thread.sleep(100); // is interrupted when the leadership ends
            }
        });
    }

    void stop(@Observes ShutdownEvent shutdown) {
        election.close(); // waits for the loop, and then lets the next one lead
    }
}
