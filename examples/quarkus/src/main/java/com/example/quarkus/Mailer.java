package com.example.quarkus;

import jakarta.inject.Singleton;
import java.io.IOException;

/** Stands for the client of a mail server. */
@Singleton
class Mailer {

    void sendReceipt(Payment payment) throws IOException {
        System.out.println("receipt of " + payment.cents + " cents for order " + payment.orderId);
    }
}
