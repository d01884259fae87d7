package io.leasehold.repository.beans;

import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.stereotype.Component;

/** Listens only after {@link PaymentsOnTheLeader} has started it. */
@Component
class PaymentListener {
    private final Shop shop;

    PaymentListener(Shop shop) {
        this.shop = shop;
    }

    @KafkaListener(id = "payments", idIsGroup = false, autoStartup = "false", topics = "payments")
    public void onPayment(String payment) {
        shop.book(payment);
    }
}
