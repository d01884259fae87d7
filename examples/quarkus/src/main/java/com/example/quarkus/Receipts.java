package com.example.quarkus;

import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import java.io.IOException;

/** Sends the receipts of payments, the oldest first. Only the leader calls it. */
@Singleton
class Receipts {

    private final Mailer mailer;

    Receipts(Mailer mailer) {
        this.mailer = mailer;
    }

    @Transactional
    void sendNext() throws IOException {
        Payment payment = Payment.find("hasReceipt = false order by id").firstResult();
        if (payment != null) {
            mailer.sendReceipt(payment);
            payment.hasReceipt = true;
        }
    }
}
