package com.example.micronaut;

import io.leasehold.Fence;
import io.leasehold.fencing.JdbcFencingGate;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.exceptions.HttpStatusException;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import javax.sql.DataSource;

/** Books a payment in one transaction. The caller holds the order's lease. */
@Singleton
class Till {

    private final DataSource database;
    private final Orders orders;
    private final Bank bank;

    Till(DataSource database, Orders orders, Bank bank) {
        this.database = database;
        this.orders = orders;
        this.bank = bank;
    }

    @Transactional
    void book(long orderId, long cents, Fence fence) throws Exception {
        JdbcFencingGate.on(database.getConnection()).enter(fence); // Micronaut gives this transaction's connection
        Order order =
                orders.findById(orderId).orElseThrow(() -> new HttpStatusException(HttpStatus.NOT_FOUND, "no order"));
        orders.update(new Order(orderId, order.paid() + cents));
        bank.charge(orderId, cents); // if it declines, the update is rolled back
    }
}
