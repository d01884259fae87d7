package io.leasehold.repository.beans;

import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.stereotype.Component;

/** Listens only after {@link PaymentsOnTheLeader} has started it. */
@Component
record PaymentListener(Shop shop) {
    @KafkaListener(id = "payments", idIsGroup = false, autoStartup = "false", topics = "payments")
    void onPayment(String payment) {
        shop.book(payment);
    }
}
