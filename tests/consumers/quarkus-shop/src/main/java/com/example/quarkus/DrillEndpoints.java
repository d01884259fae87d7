package com.example.quarkus;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.time.Duration;
import org.jboss.resteasy.reactive.RestQuery;

/** Callers that the example has to cope with, and what the drill asks about an instance. */
@Path("drill")
public class DrillEndpoints {

    private final LeaseClient leases;
    private final Payments payments;
    private final Till till;

    DrillEndpoints(LeaseClient leases, Payments payments, Till till) {
        this.leases = leases;
        this.payments = payments;
        this.till = till;
    }

    @POST
    @Path("in-transaction/{orderId}")
    @Transactional
    public void payInTransaction(long orderId, @RestQuery long cents) throws Exception {
        Order.findById(orderId);
        payments.pay(orderId, cents);
    }

    @POST
    @Path("after-lookup/{orderId}")
    public void payAfterLookup(long orderId, @RestQuery long cents) throws Exception {
        Order.findById(orderId);
        payments.pay(orderId, cents);
    }

    /** Writes as a holder that was paused until its successor had paid. */
    @POST
    @Path("late/{orderId}")
    public void payLate(long orderId, @RestQuery long cents) throws Exception {
        Lease former = leases.acquire(LeaseSpec.of("order/" + orderId).shortLived(), Duration.ofSeconds(10));
        former.close();
        payments.pay(orderId, cents);
        till.book(orderId, cents, former.fence());
    }

    @POST
    @Path("holds")
    public boolean holds(@RestQuery String key) {
        return leases.held().stream().anyMatch(lease -> lease.key().equals(key));
    }

    @POST
    @Path("waiters")
    public int waiters(@RestQuery String key) throws InterruptedException {
        return leases.inspect(key).map(record -> record.queue().size()).orElse(0);
    }
}
