package com.example.micronaut;

import io.micronaut.http.HttpStatus;
import io.micronaut.http.exceptions.HttpStatusException;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;

/** Books a payment in one transaction. The caller holds the order's lease. */
@Singleton
class Till {

    private final Orders orders;
    private final Bank bank;

    Till(Orders orders, Bank bank) {
        this.orders = orders;
        this.bank = bank;
    }

    @Transactional
    void book(long orderId, long cents) throws InterruptedException {
        Order order =
                orders.findById(orderId).orElseThrow(() -> new HttpStatusException(HttpStatus.NOT_FOUND, "no order"));
        orders.update(new Order(orderId, order.paid() + cents));
        bank.charge(orderId, cents); // if it declines, the update is rolled back
    }
}
