package com.example.micronaut;

import io.micronaut.http.HttpStatus;
import io.micronaut.http.exceptions.HttpStatusException;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;

/** Books a payment in one transaction. The caller holds the order's lease. */
@Singleton
class Till {

    private final Orders orders;

    Till(Orders orders) {
        this.orders = orders;
    }

    @Transactional
    void book(long orderId, long cents) throws InterruptedException {
        Order order =
                orders.findById(orderId).orElseThrow(() -> new HttpStatusException(HttpStatus.NOT_FOUND, "no order"));
        System.out.println("charging " + cents + " cents for order " + orderId);
        Thread.sleep(1_000); // stands for the call of a bank
        orders.update(new Order(orderId, order.paid() + cents));
    }
}
