package com.example.quarkus;

import jakarta.inject.Singleton;
import java.io.IOException;

/** Stands for the client of another service, which no transaction can roll back. */
@Singleton
class Bank {

    void charge(long orderId, long cents) throws IOException, InterruptedException {
        System.out.println("charging " + cents + " cents for order " + orderId);
        Thread.sleep(1_000); // the call
    }
}
