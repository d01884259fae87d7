package com.example.quarkus;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.smallrye.common.annotation.Blocking;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jboss.resteasy.reactive.RestQuery;

/** Takes the payments of an order one at a time, whichever instance they reach. */
@Path("orders/{orderId}")
public class Payments {

    private final LeaseClient leases;
    private final Till till;

    Payments(LeaseClient leases, Till till) {
        this.leases = leases;
        this.till = till;
    }

    @POST
    @Path("payments")
    @Transactional(TxType.NEVER) // a caller's transaction would commit after the release
    public void pay(long orderId, @RestQuery long cents) throws Exception {
        LeaseSpec order = LeaseSpec.of("order/" + orderId).shortLived();
        Duration maxWait = Duration.ofSeconds(10);
        try (Lease lease = leases.acquire(order, maxWait)) {
            till.book(orderId, cents, lease.fence());
        }
    }

    @POST
    @Path("async-payments")
    @Blocking // if the lease is there at once, this thread runs the block
    public CompletionStage<Void> payAsync(long orderId, @RestQuery long cents) {
        LeaseSpec order = LeaseSpec.of("order/" + orderId).shortLived();
        Duration maxWait = Duration.ofSeconds(10);
        return leases.acquireAsync(order, maxWait)
                .thenAccept(lease -> {
                    try (lease) {
                        till.book(orderId, cents, lease.fence());
                    } catch (Exception e) {
                        throw new CompletionException(e);
                    }
                })
                .copy(); // Quarkus cancels this stage if the customer hangs up
    }
}
