package com.example.quarkus;

import io.leasehold.Fence;
import io.leasehold.fencing.JdbcFencingGate;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.NotFoundException;
import java.sql.Connection;
import javax.sql.DataSource;

/** Books a payment in one transaction. The caller holds the order's lease. */
@Singleton
class Till {

    private final DataSource pool;
    private final Bank bank;

    Till(DataSource pool, Bank bank) {
        this.pool = pool;
        this.bank = bank;
    }

    @Transactional(rollbackOn = Exception.class) // by default, JTA commits after a checked exception
    void book(long orderId, long cents, Fence fence) throws Exception {
        try (Connection database = pool.getConnection()) { // the connection of this transaction
            JdbcFencingGate.on(database).enter(fence);
        }
        Order order = Order.<Order>findByIdOptional(orderId).orElseThrow(NotFoundException::new);
        order.paid += cents;
        Payment.of(orderId, cents).persist();
        bank.charge(orderId, cents);
    }
}
