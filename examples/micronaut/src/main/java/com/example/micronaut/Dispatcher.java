package com.example.micronaut;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.micronaut.context.annotation.Context;

/** Does its work on one instance at a time. */
@Context // nobody injects this bean, so Micronaut would not make it
class Dispatcher {

    private final LeaderElection election;

    Dispatcher(LeaseClient leases) {
        election = LeaderElection.start(leases, LeaseSpec.of("dispatcher"), lease -> {
            System.out.println("dispatching with token " + lease.token());
            while (lease.isHeld()) {
                Thread.sleep(100); // the work; is interrupted when the leadership ends
            }
        });
    }

    void stop() {
        election.close(); // waits for the loop, and then lets the next one lead
    }
}
