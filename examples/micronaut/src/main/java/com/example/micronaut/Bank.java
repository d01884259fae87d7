package com.example.micronaut;

import io.micronaut.http.HttpStatus;
import io.micronaut.http.exceptions.HttpStatusException;
import jakarta.inject.Singleton;

/** Stands for the client of a bank, which declines large payments. */
@Singleton
class Bank {

    private static final long LIMIT_IN_CENTS = 100_000;

    void charge(long orderId, long cents) throws InterruptedException {
        System.out.println("charging " + cents + " cents for order " + orderId);
        Thread.sleep(1_000); // the call
        if (cents > LIMIT_IN_CENTS) {
            throw new HttpStatusException(HttpStatus.PAYMENT_REQUIRED, "the bank has declined the payment");
        }
    }
}
