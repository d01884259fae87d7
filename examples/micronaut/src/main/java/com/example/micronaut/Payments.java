package com.example.micronaut;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.time.Duration;

/** Takes the payments of an order one at a time, whichever instance they reach. */
@Controller("/orders/{orderId}")
class Payments {

    private final LeaseClient leases;
    private final Till till;

    Payments(LeaseClient leases, Till till) {
        this.leases = leases;
        this.till = till;
    }

    @Post("/payments")
    @ExecuteOn(TaskExecutors.BLOCKING)
    void pay(long orderId, @QueryValue long cents) throws Exception {
        LeaseSpec order = LeaseSpec.of("order/" + orderId).shortLived();
        Duration maxWait = Duration.ofSeconds(10);
        try (Lease lease = leases.acquire(order, maxWait)) {
            till.book(orderId, cents, lease.fence()); // is @Transactional, and makes the first read
        }
    }
}
